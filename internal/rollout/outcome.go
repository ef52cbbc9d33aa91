package rollout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// Exit codes of a whole rollout (docs/reference/exit-codes.md).
const (
	exitError   = 1
	exitRefused = 3
	exitPolicy  = 5
)

// exitCodePriority lists exit codes by urgency. An error comes first, since only it can have unknown
// effects. Next is a policy failure, which needs a person, and last a refusal, which replanning
// usually fixes.
func exitCodePriority() []int { return []int{exitError, exitPolicy, exitRefused} }

// Exit returns a rollout's exit code: the worst of its stacks
// (docs/reference/exit-codes.md#several-stacks). It ignores --detailed-exitcode.
func Exit(results []api.StackResult) int {
	found := map[int]bool{}
	for _, r := range results {
		found[stackExitCode(r)] = true
	}
	for _, code := range exitCodePriority() {
		if found[code] {
			return code
		}
	}
	return 0
}

// stackExitCode returns one stack's exit code, which is 0 only for a successful status. A blocked stack gets
// the mildest code, so that it does not hide its blocker.
func stackExitCode(r api.StackResult) int {
	switch {
	case r.Status.Good():
		return 0
	case slices.Contains(exitCodePriority(), r.Exit):
		return r.Exit
	case r.Status == api.StackRefused, r.Status == api.StackBlocked:
		return exitRefused
	}
	return exitError
}

// Count counts results by status. An invalid status counts as failed.
func Count(results []api.StackResult) api.RolloutCounts {
	c := api.RolloutCounts{Stacks: len(results)}
	for _, r := range results {
		n := counterFor(&c, r.Status)
		if n == nil {
			n = &c.Failed
		}
		*n++
	}
	return c
}

// Validated returns r, or a failure if its status is missing or unknown.
func Validated(r api.StackResult) api.StackResult {
	if counterFor(new(api.RolloutCounts), r.Status) != nil {
		return r
	}
	return api.StackResult{
		Status: api.StackFailed, Exit: exitError,
		Error: "internal error while running this stack; its outcome is unknown",
		Hint:  "this is a bug in assize; please report it with the command that you ran",
	}
}

// counterFor returns the field of c that counts the stacks with the status s, or nil if the status is unknown.
func counterFor(c *api.RolloutCounts, s api.StackStatus) *int {
	switch s {
	case api.StackUnchanged:
		return &c.Unchanged
	case api.StackPlanned:
		return &c.Planned
	case api.StackConditional:
		return &c.Conditional
	case api.StackDeferred:
		return &c.Deferred
	case api.StackApplying:
		return &c.Applying
	case api.StackApplied:
		return &c.Applied
	case api.StackDrifted:
		return &c.Drifted
	case api.StackRefused:
		return &c.Refused
	case api.StackFailed:
		return &c.Failed
	case api.StackBlocked:
		return &c.Blocked
	case api.StackSkipped:
		return &c.Skipped
	}
	return nil
}

// CountOutputChanges counts the outputs that a plan adds, changes or removes.
func CountOutputChanges(p *plan.Plan) (n int) {
	for _, o := range p.Outputs {
		if o.Action != plan.NoOp {
			n++
		}
	}
	return n
}
