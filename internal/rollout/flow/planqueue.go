package flow

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// When a merge outdates several pull requests of one stack, the next apply will outdate all but one again.
// This file lets the oldest approved one plan first (docs/reference/pull-requests.md#what-is-planned).

// yieldMax is how long a replan waits for other pull requests, so that a forgotten one holds up nobody.
const yieldMax = 2 * time.Minute

// IsAutomaticReplan reports whether a new rollout follows only from the work of others.
func (st *State) IsAutomaticReplan() bool {
	last := st.Rollout
	if last == nil || st.commanded || !st.PullRequest.Open {
		return false
	}
	return last.Head == st.PullRequest.Head && last.Error == "" && !st.Ledger.Shown.Unfinished
}

// QueuePlans makes an automatic replan yield to the merged and the older pull requests that are about to apply one of its stacks.
func (st *State) QueuePlans(next *remote.Rollout, others []Contributor) {
	next.Automatic = true
	if len(st.HeldStacks()) > 0 || st.Waiting != nil {
		return
	}
	for _, c := range others {
		pr := c.PullRequest
		isEarlier := pr.Merged || pr.Number < st.PullRequest.Number
		if isEarlier && c.intendsToApply(next) {
			next.YieldsTo = append(next.YieldsTo, pr.Number)
		}
	}
	slices.Sort(next.YieldsTo)
}

func (r *Record) intendsToApply(other *remote.Rollout) bool {
	return slices.ContainsFunc(r.Intends, func(key string) bool { return other.Member(key) != nil })
}

// ObserveFirstInLine takes the record of the first pull request that the rollout yields to, and reports whether the wait goes on.
func (st *State) ObserveFirstInLine(first *Record) (waits bool) {
	r := st.Rollout
	holds := slices.ContainsFunc(r.Members, func(m *remote.Member) bool { return m.LockedBy == r.YieldsTo[0] })
	switch {
	case st.Now.Sub(r.Created) >= yieldMax:
		r.YieldsTo = nil
	case holds || first.intendsToApply(r):
		st.ScheduleAfter(turnPoll)
		return true
	default:
		r.YieldsTo = r.YieldsTo[1:]
		st.Hinted = true // the awaited pull request may have been merged
	}
	return false
}

// stopYielding starts the plans, because a user waits for them.
func (st *State) stopYielding() {
	if st.Rollout != nil {
		st.Rollout.YieldsTo = nil
	}
}

// noteIntent updates the stacks that the pull request is about to apply. They stay while it plans or applies.
func (st *State) noteIntent() {
	r := st.Rollout
	switch {
	case !st.mayApply() && !r.Busy():
		st.Intends = nil
	case st.counted == nil || r.Busy() || r.Stale:
	case len(r.Reviews) > 0:
		st.Intends = nil
	default:
		isUnapproved := func(key string) bool { return len(st.counted.approvers.Of(key)) == 0 }
		st.Intends = slices.DeleteFunc(rollout.Union(r.Unapplied(), st.HeldStacks()), isUnapproved)
	}
}
