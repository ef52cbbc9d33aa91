package flow

import (
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/stack"
)

// This file decides which plans outlast a push (docs/reference/large-stacks.md#keep-plans-after-a-push).

// reservePlans spares the finished plans when nothing but a push outdates the rollout.
func (st *State) reservePlans() {
	pr := st.PullRequest
	r := st.Rollout
	if r == nil || r.Stale {
		return
	}
	pushed := pr.Open && r.Head != pr.Head
	applying := r.Selected != nil
	if !pushed || applying || r.PolicyChange != nil {
		return
	}
	r.Reserved = nil
	for _, m := range r.Members {
		if r.MayKeep(m) {
			r.Reserved = append(r.Reserved, m.Run)
		}
	}
}

// ReleasePlans gives up the reserved plans, and reports whether there were any.
func ReleasePlans(r *remote.Rollout) bool {
	if r == nil || len(r.Reserved) == 0 {
		return false
	}
	r.Reserved = nil
	return true
}

// OfferPlans lets the stacks of next take the reserved plans, unless the push affects them.
func (st *State) OfferPlans(next *remote.Rollout, affected []*remote.Member) {
	last := st.Rollout
	push := remote.Rollout{Members: affected}
	if !st.PullRequest.Open || next.PolicyChange != nil { // changed settings could hide a change from the comparison
		return
	}
	for _, m := range next.Members {
		was := last.Member(m.Key)
		if was == nil || !slices.Contains(last.Reserved, was.Run) || push.Member(m.Key) != nil {
			continue
		}
		if m.Is(v1.StackPending) && m.Operation == nil && last.HasSameBasis(was, next, m) {
			m.Offered = &remote.OfferedPlan{Run: was.Run, Started: was.PlanStarted, Commit: last.Commit}
			if was.Kept != nil {
				m.Offered.Commit = was.Kept.Commit
			}
		}
	}
}

// WantsOffered reports whether a stack should keep its offered plan, provided that its states and
// variables are unchanged.
func (st *State) WantsOffered(m *remote.Member) bool {
	if m.Offered == nil || !m.Is(v1.StackPending) {
		return false
	}
	recent := st.Now.Sub(m.Offered.Started) < m.KeepFor
	return recent && !st.Stacks[m.Key].Drifted
}

// MayRefreshMinimally is false for a stack that is planned in order to see outside changes.
func (st *State) MayRefreshMinimally(m *remote.Member) bool {
	named := slices.ContainsFunc(st.Requested, func(pattern string) bool { return stack.Selects(pattern, m.Key) }) || st.pendingOf(m.Key).Requested
	looksForDrift := st.Kind == v1.RolloutDrift || named || st.Stacks[m.Key].Drifted
	return m.MinimalRefresh && !looksForDrift
}
