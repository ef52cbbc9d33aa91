package flow

import (
	"cmp"
	"reflect"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

const forkHint = "review it and push it to a branch of this repository; if it affects no stack, comment: assize plan"

// RefuseFork returns a failed rollout for a pull request from a fork, which is not scanned until a maintainer asks for that.
func (st *State) RefuseFork() *hosted.Rollout {
	return &hosted.Rollout{Baseline: hosted.Baseline{Tip: st.FetchedTip, EnvBranch: st.EnvBranch}, Rollout: v1.Rollout{Commit: st.PullRequest.Head, BaseCommit: st.FetchedTip, Error: hosted.ForkMessage + "; " + forkHint}}
}

// IsMergedIntoApplyBase reports whether the pull request has been merged into a branch from which stacks are applied.
func (st *State) IsMergedIntoApplyBase() bool { return st.PullRequest.Merged && st.HasApplyBase() }

// LastRollout returns the pull request's current rollout as a basis for the next rollout. It returns nil if that rollout selected
// the wrong stacks, because it was made for another base branch or was compared with the pull request's own merge commit.
func (st *State) LastRollout() *hosted.Rollout {
	if r := st.Rollout; r != nil && r.EnvBranch.Name == st.EnvBranch.Name && !st.comparedWithOwnMerge() {
		return r
	}
	return nil
}

// SelectHead returns which stacks to plan for a pull request that is not merged: the stacks that it changes, names or has applied.
func (st *State) SelectHead() hosted.Selection {
	pr := st.PullRequest
	// Tracked lists the stacks that earlier commits of the pull request have applied. They are planned even if a later
	// commit has reverted the change.
	return hosted.Selection{Commit: pr.Head, Trusted: st.FetchedTip, Diff: true, Named: st.Requested, Tracked: st.ownApplies(), Fork: pr.Fork && !pr.Merged, EnvBranch: st.EnvBranch}
}

// SelectMerged returns which stacks to plan for a merged pull request. parent is the base branch's commit just before the merge.
func (st *State) SelectMerged(parent string) hosted.Selection {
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
		s = hosted.Selection{Commit: r.Commit, MergeWith: r.MergedWith, Trusted: r.BaseCommit, Named: append(r.Members.OwnKeys(), st.Requested...), EnvBranch: st.EnvBranch}
		s.EnvBranch.Base = r.EnvBranch.Base
	}
	return s
}

// NoteMergeRequirements records the requirements that the apply of a merged pull request must meet. next is the rollout that was
// resolved from the selection s. The base branch may have raised the requirements since the pull request was last read. In that
// case it also returns a selection of the same stacks under the settings just before the merge, for [State.ObserveMergeParent].
func (st *State) NoteMergeRequirements(s hosted.Selection, next *hosted.Rollout, parent string) (raised hosted.Selection, needed bool) {
	last := st.LastRollout()
	if last != nil && last.Head == st.PullRequest.Head && st.Consent.Stacks == nil {
		st.Reviews.requireAtMerge(last)
	}
	if s.Diff { // no earlier rollout has scanned the merged commit's changed files, so take their requirements from next
		st.Reviews.requireAtMerge(next)
	}

	raised = hosted.Selection{Commit: s.Commit, MergeWith: s.MergeWith, Trusted: st.FetchedTip, Named: next.Keys(), EnvBranch: s.EnvBranch}
	if parent != "" && s.EnvBranch.Name == "" {
		raised.Trusted = parent
	} else if parent != "" {
		raised.EnvBranch.Base = parent
	}
	return raised, st.MergeApply && (raised.Trusted != s.Trusted || raised.EnvBranch != s.EnvBranch)
}

// ObserveMergeParent adds the requirements of raised, a rollout resolved under the settings just before the merge.
// If the policies of raised differ from the policies of next, it refuses the merge's apply. It does not adopt those
// policies, because after a rebase merge, the merge's parent is one of the pull request's own commits.
func (st *State) ObserveMergeParent(next, raised *hosted.Rollout) {
	st.Reviews.requireAtMerge(raised)
	for _, m := range raised.Members {
		planned := next.Member(m.Key)
		hasOtherPolicies := planned != nil && len(m.Policies) > 0 && !reflect.DeepEqual(planned.Policies, m.Policies)
		if st.MergeApply && hasOtherPolicies {
			st.Gate.setMergeApply(false)
			st.refuseApply([]problem.Notice{{What: hosted.LayerCheck, Message: "the policies changed between the plans and the merge",
				Hint: "review the new plans, then comment `assize apply`"}})
			return
		}
	}
}

// MayHideRevert reports whether a commit after the merge may have reverted one of the pull
// request's changes, although no stack of next counts as behind. That can happen after a squash
// or a rebase, when a reverted branch looks as if the pull request had never been merged.
func (st *State) MayHideRevert(next *hosted.Rollout) bool {
	pr := st.PullRequest
	overtaken := pr.MergeCommit != "" && pr.MergeCommit != st.PushedTip()
	if !st.MergeApply || !overtaken {
		return false
	}
	return next.Commit == pr.Head && len(next.Members) > 0 && !isBehind(next)
}

// MayKeepCommit reports whether a merged pull request may keep the plans of its own commit, provided that the caller
// finds their stacks unchanged at the branch's tip.
func (st *State) MayKeepCommit(next *hosted.Rollout) bool {
	last := st.LastRollout()
	if last == nil || last.Stale {
		return false
	}
	return last.Commit == next.Commit && !isBehind(next)
}

func isBehind(r *hosted.Rollout) bool {
	return slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return m.Behind })
}

// SelectBaseBranch returns a selection that plans a merged pull request's stacks at the base branch's tip, and
// reports false if the plans of the merged commit are to be used instead. The tip may be needed because a
// merged pull request can no longer be updated, and later commits may have changed or reverted its stacks.
func (st *State) SelectBaseBranch(s hosted.Selection, next *hosted.Rollout) (_ hosted.Selection, needed bool) {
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
	// Also select the stacks that have an operation, to notice if the branch's tip has restored a deleted stack. Such a
	// stack must not be destroyed.
	named := append(next.Keys(), st.operationKeys()...)
	return hosted.Selection{Commit: st.PushedTip(), Trusted: s.Trusted, Named: named, EnvBranch: s.EnvBranch}, true
}

// otherBranchOf returns the branch from which a stack is applied, or "" if that is the rollout's own branch.
func (st *State) otherBranchOf(r *hosted.Rollout, key string) string {
	if r == nil || len(r.Rules.BranchStacks) == 0 { // a rollout stored by an older release lacks the patterns that assign stacks to branches
		return ""
	}
	if branch := r.Rules.BranchOf(key, st.DefaultBranch); branch != r.EnvBranch.Name {
		return cmp.Or(branch, st.DefaultBranch)
	}
	return ""
}
