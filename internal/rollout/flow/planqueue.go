package flow

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// When a merge outdates several pull requests that change the same stack, planning them all
// again wastes runs: the next apply will outdate all but one of them again. This file lets the
// oldest approved pull request plan first (docs/reference/pull-requests.md#what-is-planned).

// yieldMax is the longest time that an automatic replan waits for other pull requests, so
// that a forgotten pull request does not block the others.
const yieldMax = 2 * time.Minute

// IsAutomaticReplan reports whether the next rollout plans the same head commit again only because of other pull
// requests or branches, and not because of a push or a command.
func (st *State) IsAutomaticReplan() bool {
	last := st.Rollout
	takesApply := st.PullRequest.Open || (st.PullRequest.Merged && !st.MergeApply)
	if last == nil || st.commanded || !takesApply {
		return false
	}
	return last.Head == st.PullRequest.Head && last.Error == "" && !st.Ledger.Shown.Unfinished
}

// QueuePlans marks the next rollout as an automatic replan, and makes it wait for the merged or older pull requests
// that are about to apply one of its stacks. It does not wait if the pull request is merged or holds locks, or a command awaits its plans.
func (st *State) QueuePlans(next *hosted.Rollout, others []Contributor) {
	var ahead []int
	mayWait := st.PullRequest.Open && len(st.HeldStacks()) == 0 && st.Waiting == nil && !st.Published.Asked
	for _, c := range others {
		pr := c.PullRequest
		isEarlier := pr.Merged || pr.Number < st.PullRequest.Number
		if mayWait && isEarlier && c.intendsToApply(next) {
			ahead = append(ahead, pr.Number)
		}
	}
	next.QueueReplan(ahead)
}

func (r *Record) intendsToApply(other *hosted.Rollout) bool {
	return slices.ContainsFunc(r.Intends, func(key string) bool { return other.Member(key) != nil })
}

// ObserveFirstInLine takes the record of the first pull request that the rollout's plans wait for, and
// reports whether they must go on waiting for it. If not, it removes that pull request from the queue.
func (st *State) ObserveFirstInLine(first *Record) (waits bool) {
	r := st.Rollout
	holds := slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return m.LockedBy == r.YieldsTo[0] })
	switch {
	case st.Now.Sub(r.Created) >= yieldMax:
		r.StopYielding()
	case holds || first.intendsToApply(r):
		st.ScheduleAfter(turnPoll)
		return true
	default:
		r.AdvanceQueue()
		st.Hinted = true // read the forge again, because the awaited pull request may have been merged
	}
	return false
}

// stopYielding ends the rollout's wait for other pull requests, because a user now needs its plans.
func (st *State) stopYielding() {
	if st.Rollout != nil {
		st.Rollout.StopYielding()
	}
}

// noteIntent updates the list of approved stacks that the pull request is about to apply, for which other pull
// requests delay their automatic replans. The list stays as it is while the pull request plans or applies.
func (st *State) noteIntent() {
	r := st.Rollout
	switch {
	case !st.mayApply() && !r.Busy():
		st.Intends = nil
	case st.counted == nil || r.Busy() || r.Stale:
	case len(r.Reviews) > 0:
		st.Intends = nil
	default:
		isUnapproved := func(key string) bool {
			return len(st.counted.approvers.Of(key)) == 0 && st.counted.approvers.Rule == nil
		}
		st.Intends = slices.DeleteFunc(rollout.Union(r.Unapplied(), st.HeldStacks()), isUnapproved)
	}
}
