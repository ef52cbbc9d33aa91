package flow

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/stack"
)

// This file gives the approvals that came before their plans the first plans of the announced stacks.

func plannedCode(r *remote.Rollout) approval.Code {
	return approval.Code{Commit: r.Commit, MergedWith: r.MergedWith}
}

// plansHead reports whether the rollout is the current one of the pull request's head.
func (st *State) plansHead() bool {
	r := st.Rollout
	return r != nil && !r.Retired() && r.Head == st.PullRequest.Head
}

func (rv Reviews) addFirstPlans() {
	st := rv.state
	if !st.plansHead() {
		return
	}
	v, progress := describeView(st.Rollout)
	v.Unfinished = len(progress.Planning) > 0
	affected := approval.Announcement{Code: progress.Code}
	for _, m := range st.Rollout.Members {
		if !st.isOnlyNamed(m) {
			affected.Stacks = append(affected.Stacks, m.Key)
		}
	}
	if st.Ledger.AddFirstPlans(v, affected) {
		rv.markApproved()
	}
}

// isOnlyNamed reports whether a stack is planned only because a comment has named it.
func (st *State) isOnlyNamed(m *remote.Member) bool {
	isNamed := slices.ContainsFunc(st.Requested, func(pattern string) bool { return stack.Selects(pattern, m.Key) })
	return isNamed && !slices.ContainsFunc(m.Reasons, func(why api.Reason) bool { return why != api.ReasonRequested })
}

// ListAnnouncedCode returns the earlier merges that the driver must compare with the rollout's, for [Reviews.ObserveAnnouncedCode].
func (rv Reviews) ListAnnouncedCode() []approval.Code {
	st := rv.state
	if !st.plansHead() {
		return nil
	}
	return st.Ledger.ListAnnouncedCode(st.Rollout.Head, plannedCode(st.Rollout))
}

// ObserveAnnouncedCode takes the stacks whose inputs have changed from the approvals that await their plans.
func (rv Reviews) ObserveAnnouncedCode(earlier approval.Code, change CodeChange) {
	st := rv.state
	same := change.listUnchanged(st.Rollout.Members)
	st.Ledger.FollowCode(earlier, plannedCode(st.Rollout), func(key string) bool { return change.None || slices.Contains(same, key) })
	rv.addFirstPlans()
}
