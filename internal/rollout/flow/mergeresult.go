package flow

import (
	"cmp"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// This file decides which merge of a pull request is planned, and in which order merges are applied.

// MayKeepMerge reports whether the rollout's merge of the head and the base may still hold.
func (st *State) MayKeepMerge() bool {
	r := st.LastRollout()
	if r == nil || r.Stale || r.Error != "" {
		return false
	}
	// Any commit can give a stack a new dependent, which forbids its destroy.
	destroys := slices.ContainsFunc(r.Members, func(m *remote.Member) bool { return m.Destroys() && !m.Is(api.StackApplied, api.StackUnchanged) })
	return !destroys || r.Status == v1.RolloutApplying
}

// NeedsNewMerge reports whether the base has changed a stack of next, and its new plan could be used.
// The end of an apply, or the release of a lock, would outdate it again.
func (st *State) NeedsNewMerge(next *remote.Rollout) bool {
	aliases := st.indexAliases()
	isDue := func(m *remote.Member) bool { return m.Behind && st.findHolder(aliases, m) == 0 }
	return st.Rollout.Status != v1.RolloutApplying && slices.ContainsFunc(next.Members, isDue)
}

// NoteNewMerge records that the next plans have other commits' changes to the pull request's stacks.
func (rv *Reviews) NoteNewMerge() { rv.Consent.Mixed = true }

// isMergeOutdated reports whether an open pull request must be merged again, although no branch may have moved.
func (st *State) isMergeOutdated() bool {
	r := st.Rollout
	pr := st.PullRequest
	retargeted := r.Target != "" && r.Target != pr.Base
	overdue := !r.HeadOnly && isBehind(r) && st.NeedsNewMerge(r)
	return pr.Open && (retargeted || overdue)
}

// findHolder returns the other subject that holds a stack, or whose earlier merge is to be applied first, or 0.
func (st *State) findHolder(aliases aliasIndex, m *remote.Member) int {
	return cmp.Or(aliases.findHolder(m, st.LockHolder()), st.EarlierMerges[m.Key])
}

// AssumeRead updates this pass's copy of another pull request's record, whose own subject has not yet read
// that the pull request has ended. A merged pull request is assumed to wait for the apply of its merge.
func (c Contributor) AssumeRead(pr forge.PullRequest) {
	c.PullRequest = pr
	c.Gate.setMergeApply(pr.Merged)
}

// SelectOtherMerges keeps the merges into the same branch that wait for their apply, or are among the later commits.
func (st *State) SelectOtherMerges(all []Contributor, later []string) []Contributor {
	return slices.DeleteFunc(all, func(c Contributor) bool {
		pr := c.PullRequest
		isOther := pr.Merged && pr.Number != st.PullRequest.Number && pr.Base == st.PullRequest.Base
		waits := c.MergeApply && c.Failures < attemptsMax
		return !isOther || !(waits || slices.Contains(later, pr.MergeCommit))
	})
}

// turnPoll is the interval at which a merge looks whether the earlier ones have ended. A refusal sends no event.
const turnPoll = 10 * time.Second

// ObserveOtherMerges queues the merge behind the earlier ones that share a stack with it.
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
				st.overtaken = st.overtaken || !c.MergeApply || key != other.Key // a rename takes the server's stack along
			} else {
				st.EarlierMerges[key] = max(st.EarlierMerges[key], c.PullRequest.Number)
				st.ScheduleAfter(turnPoll)
			}
		}
	}
}

// IsInTurn reports whether the merge is next to be applied: later commits follow it, but none has applied one of its stacks.
func (st *State) IsInTurn() bool {
	merge := st.PullRequest.MergeCommit
	followed := merge != "" && merge != st.PushedTip()
	plain := st.LastRollout() != nil && len(st.Operations) == 0
	return st.MergeApply && followed && plain && !st.overtaken
}

// waitsForTurn reports whether new plans of a merge would be outdated before it can apply them.
func (st *State) waitsForTurn() bool {
	return st.MergeApply && isLocked(st.Rollout.Members.Needed(nil))
}
