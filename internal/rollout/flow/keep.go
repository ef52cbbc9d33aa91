package flow

import (
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

// This file decides which plans outlast a push (docs/reference/large-stacks.md#keep-plans-after-a-push).

// reservePlans keeps the runs of finished plans from being stopped when only a push has
// outdated the rollout, so that the next rollout can reuse those plans.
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
	r.ReservePlans()
}

// OfferPlans offers each stack of the next rollout the plan that the current rollout has
// reserved for it, unless the stack is among those that the push affects.
func (st *State) OfferPlans(next *hosted.Rollout, affected []*hosted.Member) {
	// If the pull request changes settings or policies, the list of affected stacks cannot be trusted.
	if st.PullRequest.Open && next.PolicyChange == nil {
		st.Rollout.OfferPlans(next, affected)
	}
}

// WantsOffered reports whether a stack should reuse the plan from before a push: the plan must be recent, and the stack
// must not have drifted. The caller must still check that the plan's states and variables are unchanged.
func (st *State) WantsOffered(m *hosted.Member) bool {
	if m.Offered == nil || !m.Is(v1.StackPending) {
		return false
	}
	recent := st.Now.Sub(m.Offered.Started) < m.KeepFor
	return recent && !st.Stacks[m.Key].Drifted
}

// MayRefreshMinimally reports whether a stack's plan may use a minimal refresh. It may not if the plan's purpose is
// to find changes made outside Assize: in a drift check, for a drifted stack, or when a user has named the stack.
func (st *State) MayRefreshMinimally(m *hosted.Member) bool {
	named := slices.ContainsFunc(st.Requested, func(pattern string) bool { return stack.Selects(pattern, m.Key) }) || st.pendingOf(m.Key).Requested
	looksForDrift := st.Kind == v1.RolloutDrift || named || st.Stacks[m.Key].Drifted
	return m.MinimalRefresh && !looksForDrift
}
