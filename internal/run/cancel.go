package run

import (
	"cmp"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// Discard ends a run that is waiting in the queue or for review.
func (r *Remote) Discard(by Actor, comment string) error {
	if err := cmp.Or(r.require("discard", StageQueued, StageNeedsOverride, StageNeedsApproval), ValidateText("comment", comment)); err != nil {
		return err
	}
	r.end(StageDiscarded, by, "")
	r.Events[len(r.Events)-1].Comment = comment
	return nil
}

// CancelRequested reports whether [Remote.Cancel] has been called.
func (r *Remote) CancelRequested() bool { return !r.Time("cancel_requested").IsZero() }

// Cancel ends the run at once, unless it is applying: then the tool is interrupted and
// gets time to save its state.
func (r *Remote) Cancel(by Actor, comment string) error {
	if r.Stage.Final() || r.Stage == StageUncertain {
		return r.require("cancel")
	}
	if err := ValidateText("comment", comment); err != nil || r.CancelRequested() {
		return err
	}
	r.note("cancel_requested", by, comment)
	if r.Stage != StageApplying {
		r.end(StageCanceled, by, "")
	}
	return nil
}

// ForceCancel gives up on an apply that ignores [Remote.Cancel]. The driver kills it.
func (r *Remote) ForceCancel(by Actor, comment string) error {
	if !r.CancelRequested() {
		return problem.New(api.Conflict, "cannot force-cancel run %s before it is canceled", r.ID).WithHint("assize run cancel %s", r.ID)
	}
	if err := cmp.Or(r.require("force-cancel", StageApplying), ValidateText("comment", comment)); err != nil {
		return err
	}
	r.note("force_canceled", by, comment)
	r.endApply(by, OutcomeUncertain, "it was force-canceled")
	return nil
}

// Recover ends an uncertain run as failed. It never counts as applied.
func (r *Remote) Recover(by Actor, reason string) error {
	if err := cmp.Or(r.require("recover", StageUncertain), ValidateText("reason", reason)); err != nil {
		return err
	}
	if strings.TrimSpace(reason) == "" {
		return problem.New(api.Invalid, "a recovery needs a reason").WithHint("say how you checked the infrastructure against the state")
	}
	r.note("recovered", by, reason)
	r.Status = Failed
	r.end(StageFailed, by, "the apply was interrupted and has been recovered; plan again to see what is left")
	return nil
}
