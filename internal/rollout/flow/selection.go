package flow

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/stack"
)

const forkHint = "review it and push it to a branch of this repository; if it affects no stack, comment: assize plan"

// RefuseFork returns the failed rollout of a fork that no maintainer has asked to scan.
func (st *State) RefuseFork() *remote.Rollout {
	return &remote.Rollout{Tip: st.FetchedTip, EnvBranch: st.EnvBranch, Rollout: v1.Rollout{Commit: st.PullRequest.Head, BaseCommit: st.FetchedTip, Error: remote.ForkMessage + "; " + forkHint}}
}

// IsMergedIntoApplyBase reports whether the pull request's stacks are now those of its base branch.
func (st *State) IsMergedIntoApplyBase() bool { return st.PullRequest.Merged && st.HasApplyBase() }

// LastRollout returns the pull request's rollout, or nil if that has planned the wrong stacks.
func (st *State) LastRollout() *remote.Rollout {
	if r := st.Rollout; r != nil && r.EnvBranch.Name == st.EnvBranch.Name && !st.comparedWithOwnMerge() {
		return r
	}
	return nil
}

// SelectHead selects the stacks of a pull request before its merge.
func (st *State) SelectHead() remote.Selection {
	pr := st.PullRequest
	// A stack that an earlier commit applied is planned even if the change was reverted.
	return remote.Selection{Commit: pr.Head, Trusted: st.FetchedTip, Diff: true, Named: st.Requested, Tracked: st.ownApplies(), Fork: pr.Fork && !pr.Merged, EnvBranch: st.EnvBranch}
}

// SelectMerged selects the stacks of a merged pull request. parent is the base branch's commit before the merge.
func (st *State) SelectMerged(parent string) remote.Selection {
	s := st.SelectHead()
	switch r := st.LastRollout(); {
	case r == nil && s.EnvBranch.Name != "":
		s.EnvBranch.Base = parent
	case r == nil:
		s.Trusted = parent
	case r.Head != s.Commit || r.Error != "" || r.Repair:
		s.Trusted = r.BaseCommit
		s.EnvBranch.Base = r.EnvBranch.Base
	default:
		s = remote.Selection{Commit: r.Commit, MergeWith: r.MergedWith, Trusted: r.BaseCommit, Named: append(r.Members.OwnKeys(), st.Requested...), EnvBranch: st.EnvBranch}
		s.EnvBranch.Base = r.EnvBranch.Base
	}
	return s
}

// NoteMergeRequirements records what the merge has to meet. next has been resolved from s. If the default
// branch may have raised the requirements since the pull request was last read, it selects those too.
func (st *State) NoteMergeRequirements(s remote.Selection, next *remote.Rollout, parent string) (raised remote.Selection, needed bool) {
	last := st.LastRollout()
	if last != nil && last.Head == st.PullRequest.Head && st.Consent.Stacks == nil {
		st.Reviews.requireAtMerge(last)
	}
	if s.Diff { // no earlier rollout had the pull request's changed files
		st.Reviews.requireAtMerge(next)
	}

	raised = remote.Selection{Commit: s.Commit, MergeWith: s.MergeWith, Trusted: st.FetchedTip, Named: next.Keys(), EnvBranch: s.EnvBranch}
	if parent != "" && s.EnvBranch.Name == "" {
		raised.Trusted = parent
	} else if parent != "" {
		raised.EnvBranch.Base = parent
	}
	return raised, st.MergeApply && (raised.Trusted != s.Trusted || raised.EnvBranch != s.EnvBranch)
}

// ObserveMergeParent takes raised, the resolved selection of [State.NoteMergeRequirements]. Its policies do not replace those
// of next: after a rebase, the merge's parent is one of the pull request's own commits.
func (st *State) ObserveMergeParent(next, raised *remote.Rollout) {
	st.Reviews.requireAtMerge(raised)
	for _, m := range raised.Members {
		planned := next.Member(m.Key)
		hasOtherPolicies := planned != nil && len(m.Policies) > 0 && !reflect.DeepEqual(planned.Policies, m.Policies)
		if st.MergeApply && hasOtherPolicies {
			st.Gate.setMergeApply(false)
			st.refuseApply([]problem.Notice{{What: remote.LayerCheck, Message: "the policies changed between the plans and the merge",
				Hint: "review the new plans, then comment `assize apply`"}})
			return
		}
	}
}

// MayHideRevert reports whether a commit after the merge can have undone a change of next without
// making it behind. After a squash or a rebase, the branch then looks as if it had never been merged.
func (st *State) MayHideRevert(next *remote.Rollout) bool {
	pr := st.PullRequest
	overtaken := pr.MergeCommit != "" && pr.MergeCommit != st.PushedTip()
	if !st.MergeApply || !overtaken {
		return false
	}
	return next.Commit == pr.Head && len(next.Members) > 0 && !isBehind(next)
}

// MarkBehind marks the members of next whose own files later commits have changed or removed.
func MarkBehind(next *remote.Rollout, affected []*remote.Member, removed []api.RemovedStack) {
	for _, m := range next.Members {
		changed := slices.ContainsFunc(affected, func(later *remote.Member) bool {
			return later.Key == m.Key && later.HasEditedInput()
		})
		m.Behind = changed || slices.ContainsFunc(removed, func(gone api.RemovedStack) bool { return stack.Selects(gone.Key, m.Key) })
	}
}

// MayKeepCommit reports whether a merged pull request keeps its plans if their stacks are the same at the tip.
func (st *State) MayKeepCommit(next *remote.Rollout) bool {
	last := st.LastRollout()
	if last == nil || last.Stale {
		return false
	}
	return last.Commit == next.Commit && !isBehind(next)
}

func isBehind(r *remote.Rollout) bool {
	return slices.ContainsFunc(r.Members, func(m *remote.Member) bool { return m.Behind })
}

// SelectBaseBranch selects the stacks of next at the tip, unless the merged commit's own plans hold.
// A merged branch cannot catch up, and may have been reverted.
func (st *State) SelectBaseBranch(s remote.Selection, next *remote.Rollout) (_ remote.Selection, needed bool) {
	if next.Error != "" {
		return s, false
	}
	last := st.LastRollout()
	current := last != nil && last.Head == st.PullRequest.Head && !last.Stale
	if current && st.waitsForTurn() {
		return s, false
	}
	behind := isBehind(next)
	if behind {
		st.Reviews.noteOtherCommits()
	}
	if !st.MergeApply || last == nil {
		s.Trusted = st.FetchedTip
	} else if !behind {
		return s, false
	}
	named := append(next.Keys(), st.operationKeys()...) // a deleted stack that is back must not be destroyed
	return remote.Selection{Commit: st.PushedTip(), Trusted: s.Trusted, Named: named, EnvBranch: s.EnvBranch}, true
}

// otherBranchOf returns the branch that a stack is applied from, or "" if that is the rollout's.
func (st *State) otherBranchOf(r *remote.Rollout, key string) string {
	if r == nil || len(r.Rules.BranchStacks) == 0 { // rollouts of older releases lack the patterns
		return ""
	}
	if branch := r.Rules.BranchOf(key, st.DefaultBranch); branch != r.EnvBranch.Name {
		return cmp.Or(branch, st.DefaultBranch)
	}
	return ""
}
