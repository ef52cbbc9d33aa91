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
	r.Reserved = nil
	for _, m := range r.Members {
		if r.MayKeep(m) {
			r.Reserved = append(r.Reserved, m.Run)
		}
	}
}

// ReleasePlans gives up the plans that a rollout has reserved for reuse after a push, and reports whether it had any. r may be nil.
func ReleasePlans(r *hosted.Rollout) bool {
	if r == nil || len(r.Reserved) == 0 {
		return false
	}
	r.Reserved = nil
	return true
}

// OfferPlans offers each stack of the next rollout the plan that the current rollout has
// reserved for it, unless the stack is among those that the push affects.
func (st *State) OfferPlans(next *hosted.Rollout, affected []*hosted.Member) {
	last := st.Rollout
	push := hosted.Rollout{Members: affected}
	// If the pull request changes settings or policies, the list of affected stacks cannot be trusted.
	if !st.PullRequest.Open || next.PolicyChange != nil {
		return
	}
	for _, m := range next.Members {
		was := last.Member(m.Key)
		if was == nil || !slices.Contains(last.Reserved, was.Run) || push.Member(m.Key) != nil {
			continue
		}
		if m.Is(v1.StackPending) && m.Operation == nil && last.HasSameBasis(was, next, m) {
			m.Offered = &hosted.OfferedPlan{Run: was.Run, Started: was.PlanStarted, Commit: last.Commit}
			if was.Kept != nil {
				m.Offered.Commit = was.Kept.Commit
			}
		}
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
