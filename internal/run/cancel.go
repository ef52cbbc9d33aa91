package run

import (
	"cmp"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Discard ends a run that is waiting in the queue or for review.
func (r *Remote) Discard(by Actor, comment string) error {
	if err := cmp.Or(r.requireStage("discard", StageQueued, StageNeedsOverride, StageNeedsApproval), ValidateText("comment", comment)); err != nil {
		return err
	}
	r.endRun(StageDiscarded, by, problem.Notice{})
	r.Events[len(r.Events)-1].Comment = comment
	return nil
}

// CancelRequested reports whether [Remote.Cancel] has been called.
func (r *Remote) CancelRequested() bool { return !r.Time("cancel_requested").IsZero() }

// Stopping reports whether a canceled run is waiting for its tool to exit.
func (r *Remote) Stopping() bool {
	return r.CancelRequested() && r.Stage.In(StagePlanning, StageApplying)
}

// Cancel ends the run at once, unless it is planning or applying: then the tool is
// interrupted and gets time to save its state and release its lock.
func (r *Remote) Cancel(by Actor, comment string) error {
	if r.Stage.Final() || r.Stage == StageUncertain {
		return r.requireStage("cancel")
	}
	if err := ValidateText("comment", comment); err != nil || r.CancelRequested() {
		return err
	}
	r.recordEvent("cancel_requested", by, comment)
	if r.Stage != StageApplying && !r.PlanRunning {
		r.endStopped(by, problem.Notice{})
	}
	return nil
}

// endStopped ends a run that was canceled or abandoned before its apply.
func (r *Remote) endStopped(by Actor, reason problem.Notice) {
	r.PlanRunning = false
	if r.Abandoned == "" {
		r.endRun(StageCanceled, by, reason)
		return
	}
	r.endRun(StageDiscarded, by, reason)
	r.Events[len(r.Events)-1].Comment = r.Abandoned
}

// backendLockAdvice returns advice on releasing a leftover state lock. It is appended to the error of a tool that ended
// without cleaning up.
func (r *Remote) backendLockAdvice() string {
	return ". If the stack has its own backend, its state may still be locked; release a lock that the next run reports with: " +
		cmp.Or(r.Tool.Name, "tofu") + " force-unlock LOCK_ID"
}

// ForceCancel gives up on a plan or apply that ignores [Remote.Cancel]. The caller must kill the process.
func (r *Remote) ForceCancel(by Actor, comment string) error {
	if !r.CancelRequested() {
		return problem.New(api.Conflict, "cannot force-cancel run %s before it is canceled", r.ID).WithAction(problem.CancelRun.For(r.ID))
	}
	if err := cmp.Or(r.requireStage("force-cancel", StagePlanning, StageApplying), ValidateText("comment", comment)); err != nil {
		return err
	}
	r.recordEvent("force_canceled", by, comment)
	r.LoseAttempt(by, OutcomeUncertain, "it was force-canceled")
	return nil
}

// Recover marks a run whose apply has an uncertain result as failed, once a user has checked the infrastructure. Such a
// run never counts as applied.
func (r *Remote) Recover(by Actor, reason string) error {
	if err := cmp.Or(r.requireStage("recover", StageUncertain), ValidateText("reason", reason)); err != nil {
		return err
	}
	if strings.TrimSpace(reason) == "" {
		return problem.New(api.Invalid, "a recovery needs a reason").WithHint("say how you checked the infrastructure against the state")
	}
	r.recordEvent("recovered", by, reason)
	r.Status = Failed
	r.endRun(StageFailed, by, problem.Notice{Message: "the apply was interrupted and has been recovered", Hint: "plan again to see what is left"})
	return nil
}
