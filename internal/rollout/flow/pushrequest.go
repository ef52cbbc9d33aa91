package flow

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// AddRequestedStacks makes the stacks pending that users have asked to plan on the branch,
// and returns the remaining requests. A new request replaces the stack's earlier operation.
func (b *Branch) AddRequestedStacks(r *hosted.Rollout, requests []hosted.Command) (others []hosted.Command) {
	for _, c := range requests {
		switch {
		case c.Push.Operation == nil:
			others = append(others, c)
		case r != nil && r.Status == v1.RolloutApplying:
			r.AddWarnings(c.Stacks[0] + " was not planned as requested, because this apply had started")
		default:
			pending := b.addPending(r, c.Stacks[0])
			pending.Requested = true
			pending.Operation = *c.Push.Operation
			pending.Source = nil
			pending.By = c.By
			pending.Unknown = nil
			b.Due = true
			b.Requested = true
			outdate(r, requested)
		}
	}
	return others
}

// completeRequests forgets the requested replacements (-replace) that the branch's rollout
// has applied, so that no later plan repeats them.
func (b *Branch) completeRequests(r *hosted.Rollout) {
	if r == nil {
		return
	}
	for _, m := range r.Members {
		tookEffect := m.Is(api.StackApplied) || m.Partial != nil
		if m.Operation == nil || m.OperationDone || !tookEffect {
			continue
		}
		m.CompleteOperation()
		switch pending := b.Pending[m.Key]; {
		case pending == nil:
		case m.Partial != nil:
			pending.Operation = m.Partial.Deduct(pending.Operation)
			pending.Unknown = rollout.Union(pending.Unknown, m.Partial.Unknown)
		default:
			pending.Operation.Replace = nil
		}
	}
}

// withdrawRequests withdraws the replacements and destroys that users have requested, because the branch has a
// new commit. Otherwise they would become part of the rollout of that push, whose author does not expect them.
func (b *Branch) withdrawRequests(r *hosted.Rollout, issues *Issues) {
	for key, pending := range b.Pending {
		pending.Requested = issues.isRepairing(key)
		if !pending.Operation.HasOptions() {
			continue
		}
		pending.Operation = api.Operation{}
		b.Warning = "a push has withdrawn the request to replace or destroy resources of " + key
		outdate(r, baseChanged)
	}
}

// AddRequestedOperations gives each stack of a branch's new rollout the operation that a user has
// requested for it, and the imports and state removals that merged pull requests have left unapplied.
func (b *Branch) AddRequestedOperations(r *hosted.Rollout) {
	for _, m := range r.Members {
		pending := b.Pending[m.Key]
		if pending == nil {
			continue
		}
		o := pending.Operation
		if !o.Destroy {
			o = mergeStateEdits(o, pending.Edits)
		}
		m.RequestOperation(o)
		warnOfRepeats(r, m, pending.Unknown, "start a new plan of the stack")
	}
}

// hasOperation reports whether any of the stacks with the given keys is planned with an option such as -replace or -destroy.
func hasOperation(r *hosted.Rollout, keys []string) bool {
	return slices.ContainsFunc(r.Members, func(m *hosted.Member) bool {
		return m.Operation != nil && m.Operation.HasOptions() && slices.Contains(keys, m.Key)
	})
}
