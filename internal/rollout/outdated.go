package rollout

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// MarkOutdated marks the finished dependents of the stack k as needing a new plan, because k has just been applied
// (docs/reference/rollouts.md#resuming). reopened means that k had already finished once. Only then are the dependents
// without changes marked too; otherwise their plans already took the changes of k into account.
func MarkOutdated(g stack.Graph, r *api.Rollout, k stack.Key, reopened bool) {
	if r.Kind == api.RolloutDestroy {
		return
	}
	for _, dependent := range g.Dependents(k) {
		last := Find(r, dependent)
		hasEmptyPlan := last.Status == api.StackUnchanged && last.Run != ""
		finished := last.Status == api.StackApplied || (reopened && hasEmptyPlan)
		if dependent != k && finished {
			Put(r, api.StackResult{Stack: last.Stack, Wave: last.Wave, At: last.At, Run: last.Run, Status: api.StackRefused, Exit: exitRefused,
				Error: "it may be out of date, because " + k.String() + " was applied after it"})
		}
	}
}
