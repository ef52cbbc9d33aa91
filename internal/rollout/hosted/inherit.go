package hosted

import (
	"cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file gives a rollout what follows from earlier work on its pull request or branch.

// A PendingChange is what a branch's unapplied changes mean for one stack.
type PendingChange struct {
	Requires      require.Set
	RenamedFrom   string
	FormerState   stack.State
	FormerBackend statemove.Backend
}

// InheritPending adds the requirements, former key and former state of a branch's unapplied changes to the stack.
func (m *Member) InheritPending(pending PendingChange) {
	m.Inherit(pending.Requires)
	m.RenamedFrom = cmp.Or(pending.RenamedFrom, m.RenamedFrom)
	m.Ties.StateChange.Was = cmp.Or(pending.FormerState, m.Ties.StateChange.Was)
	if pending.FormerBackend.ID != "" {
		m.Locations.Left = pending.FormerBackend
	}
}

// ObserveFinishedRename notes that the base branch has nothing left to apply of the change that renamed the stack.
func (m *Member) ObserveFinishedRename() { m.RenamedFrom = "" }

// InheritCutovers records the dependencies that the branch's unapplied changes remove, by the stack that used to read them.
func (r *Rollout) InheritCutovers(cutovers map[string][]string) {
	r.PendingCutovers = nil
	if len(cutovers) > 0 {
		r.PendingCutovers = cutovers
	}
}

// InheritFromMerged copies each stack's former dependencies, state address and own changes from an earlier rollout of a merged
// pull request. Its later rollouts are not compared with the base branch, and so cannot find them.
func (r *Rollout) InheritFromMerged(earlier *Rollout) {
	for _, m := range r.Members {
		was := earlier.Member(m.Key)
		if was == nil {
			continue
		}
		m.Passing = was.Passing
		m.FormerDependencies = rollout.Union(m.FormerDependencies, was.FormerDependencies)
		if was.Ties.StateChange.Was.ID != "" {
			m.Ties.StateChange.Was = was.Ties.StateChange.Was
			m.Locations.Left = was.Locations.Left
		}
	}
}

// InheritEdits gives a stack an operation that includes the imports and state removals that merged pull requests
// have left unapplied, with a warning. digest identifies those edits.
func (r *Rollout) InheritEdits(m *Member, combined api.Operation, digest string) {
	m.Operation = &combined
	m.InheritedEdits = digest
	r.Warn(problem.Notice{Stacks: []string{m.Key}, Message: "the plan of " + m.Key + " includes the imports and state removals that a merged pull request left unapplied; " +
		"to plan without them, comment: assize reset " + m.Key})
}

// InheritRemovals makes a branch's rollout report the stacks that its pushes have deleted.
func (r *Rollout) InheritRemovals(removed []api.RemovedStack) { r.Removed = removed }

// ObserveEarlierApplies lists in a new rollout the stacks that its pull request has already applied. It also warns
// the reviewers, because the new plans no longer show those changes.
func (r *Rollout) ObserveEarlierApplies(keys []string) {
	r.AppliedBefore = keys
	if len(keys) > 0 {
		r.AddWarnings("this pull request has already applied changes to " + stack.Abbreviate(keys, 10) + "; these plans show only what is left")
	}
	for _, key := range keys {
		r.Retract(rollout.NoMatch, key)
	}
}
