package report

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// These statuses are only for display. Each is a special case of another status, which JSON output shows instead.
const (
	StackDestroyed api.StackStatus = "destroyed" // applied by a destroy
	StackGated     api.StackStatus = "gated"     // refused by the gate, and not by a policy
	StackCancelled api.StackStatus = "cancelled" // failed because a user cancelled its run
	StackWaiting   api.StackStatus = "waiting"   // being planned or applied, but its run cannot go on
)

// StatusName returns the word for a stack's status in the terminal, in comments and in the web UI
// (docs/reference/rollouts.md#order-and-status).
func StatusName(s api.StackStatus) string {
	switch s {
	case api.StackConditional:
		return "previewed"
	case api.StackRefused:
		return "denied" // the same word as for a run that a policy has denied
	case StackGated:
		return "refused"
	}
	return string(s)
}

// StackStatusName is [StatusName] for a stack of a rollout, whose other fields can call for a more exact word.
func StackStatusName(s v1.RolloutStack) string {
	switch {
	case s.Skip != nil && s.Skip.Release != 0:
		return "held"
	case s.Status == api.StackUnchanged && s.SkipReason != "" || s.Skip != nil:
		return StatusName(api.StackSkipped)
	case s.RunCancelled:
		return StatusName(StackCancelled)
	case s.GateRefused:
		return StatusName(StackGated)
	case s.Status == api.StackApplied && s.Operation != nil && s.Operation.DestroysAll():
		return StatusName(StackDestroyed)
	}
	return cmp.Or(FailureAfterApply(s.Status, s.Apply, s.Diagnostics), StatusName(s.Status))
}

// FailureAfterApply returns the status of a stack that failed after its plan was applied, or "".
func FailureAfterApply(s api.StackStatus, apply *api.ApplyResult, diagnostics []api.Diagnostic) string {
	switch {
	case s != api.StackFailed || apply == nil || !apply.Complete:
		return ""
	case slices.ContainsFunc(diagnostics, func(d api.Diagnostic) bool { return d.Severity == api.SeverityError && d.Step == "post-apply" }):
		return "applied, hook failed"
	}
	return "applied, then failed"
}
