package flow

import (
	"cmp"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file decides with which base commit a pull request is merged for its plans, and in which order merged pull requests are applied.

// MayKeepMerge reports whether an open pull request may keep the merge result that its
// rollout has planned, instead of being merged with the base branch's new tip.
func (st *State) MayKeepMerge() bool {
	r := st.LastRollout()
	if r == nil || r.Stale || r.Error != "" {
		return false
	}
	// A planned destroy always needs the new tip, because any new commit can give the stack a dependent, which forbids the destroy.
	destroys := slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return m.Destroys() && !m.Is(api.StackApplied, api.StackUnchanged) })
	return !destroys || r.Status == v1.RolloutApplying
}

// NeedsNewMerge reports whether the pull request should now be merged with the base branch's tip and planned again,
// because the base has changed one of its stacks. It is false during an apply, and for a stack that another pull
// request or branch holds, because the new plan would soon be outdated again.
func (st *State) NeedsNewMerge(next *hosted.Rollout) bool {
	aliases := st.indexAliases()
	isDue := func(m *hosted.Member) bool { return m.Behind && st.findHolder(aliases, m) == 0 }
	return st.Rollout.Status != v1.RolloutApplying && slices.ContainsFunc(next.Members, isDue)
}

// NoteNewMerge records that the next plans include changes that other commits have made to the pull request's stacks.
func (rv *Reviews) NoteNewMerge() { rv.Consent.Mixed = true }

// isMergeOutdated reports whether an open pull request needs a new merge result even if no branch has a new commit.
// That is so if its base branch was changed, or if a new merge result had been postponed and is now possible.
func (st *State) isMergeOutdated() bool {
	r := st.Rollout
	pr := st.PullRequest
	retargeted := r.Target != "" && r.Target != pr.Base
	overdue := !r.HeadOnly && isBehind(r) && st.NeedsNewMerge(r)
	return pr.Open && (retargeted || overdue)
}

// findHolder returns the number of the other pull request or branch that a stack must wait for, or 0. That holder
// either has locked the stack, or was merged earlier and must apply the stack first.
func (st *State) findHolder(aliases aliasIndex, m *hosted.Member) int {
	return cmp.Or(aliases.findHolder(m, st.LockHolder()), st.EarlierMerges[m.Key])
}

// AssumeRead updates the in-memory copy of another pull request's record, if that pull request was merged or closed and
// its stored record does not say so yet. A merged pull request is assumed to be waiting for the apply that follows its
// merge.
func (c Contributor) AssumeRead(pr forge.PullRequest) {
	c.PullRequest = pr
	c.Gate.setMergeApply(pr.Merged)
}

// SelectOtherMerges returns the other pull requests that were merged into the same base branch and that matter to the order of
// applies. They either still wait for their apply, or their merge commit is among later, the commits after this pull request's merge.
func (st *State) SelectOtherMerges(all []Contributor, later []string) []Contributor {
	return slices.DeleteFunc(all, func(c Contributor) bool {
		pr := c.PullRequest
		isOther := pr.Merged && pr.Number != st.PullRequest.Number && pr.Base == st.PullRequest.Base
		waits := c.MergeApply && c.Failures < attemptsMax
		return !isOther || !(waits || slices.Contains(later, pr.MergeCommit))
	})
}

// HoldsTurn reports whether later merges may wait for this pull request: its merge is unread, or its apply has not started.
func (st *State) HoldsTurn() bool {
	r := st.Rollout
	return r != nil && r.Kind == v1.RolloutPullRequest && r.Rules.OnMerge && (!st.MergeSeen || st.MergeApply)
}

// turnPoll is the interval at which a pull request checks whether the pull requests ahead of
// it have finished. It must poll, because one that keeps failing sends no event.
const turnPoll = 10 * time.Second

// turnInterval returns the time until a merged pull request checks its turn again. It grows with the wait, because each
// check reads the forge, and a pause can hold up an earlier merge for days.
func (st *State) turnInterval() time.Duration {
	waited := st.Now.Sub(st.PullRequest.MergedAt)
	return max(turnPoll, min(waited/10, st.Poll))
}

// ObserveOtherMerges makes a merged pull request wait for the earlier merges that share a stack with it. It also notes
// whether a later merge may already have applied one of its stacks. later are the commits after this pull request's merge.
func (st *State) ObserveOtherMerges(others []Contributor, later []string) {
	st.EarlierMerges = map[string]int{}
	st.overtaken = len(later) >= CommitsMax
	for _, c := range others {
		for _, other := range c.Rollout.Members {
			i := slices.IndexFunc(st.Rollout.Members, other.IsSameStack)
			if i < 0 || other.Linked {
				continue
			}
			if key := st.Rollout.Members[i].Key; slices.Contains(later, c.PullRequest.MergeCommit) {
				// A later merge that renames the stack also supersedes this pull request's apply, because the rename
				// moves the server's stack to the new key.
				st.overtaken = st.overtaken || !c.MergeApply || key != other.Key
			} else {
				st.EarlierMerges[key] = max(st.EarlierMerges[key], c.PullRequest.Number)
				st.ScheduleAfter(st.turnInterval())
			}
		}
	}
}

// IsInTurn reports whether a merged pull request may be planned at its own merge commit instead of the branch's
// tip. That requires that later commits follow the merge, and that none of them has applied one of its stacks.
func (st *State) IsInTurn() bool {
	merge := st.PullRequest.MergeCommit
	followed := merge != "" && merge != st.PushedTip()
	plain := st.LastRollout() != nil && len(st.Operations) == 0
	return st.MergeApply && followed && plain && !st.overtaken
}

// waitsForTurn reports whether the apply of a merged pull request waits for another pull request or branch, whose apply
// would outdate any new plans.
func (st *State) waitsForTurn() bool {
	return st.MergeApply && isLocked(st.Rollout.Members.Needed(nil))
}
