package flow

import (
	"slices"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// LockHolder returns the number that identifies this pull request or branch as the holder of stack locks: a pull
// request's own number, or the one number that all branches share.
func (st *State) LockHolder() int {
	if st.Kind == v1.RolloutPush {
		return v1.HeldByDefaultBranch
	}
	return st.PullRequest.Number
}

// mayApply reports whether the pull request or branch can still start an apply, and so may still lock stacks.
func (st *State) mayApply() bool {
	return st.PullRequest.Open || st.MergeApply || len(st.Push.Pending) > 0
}

// HeldStacks returns the sorted keys of the stacks that this pull request or branch has locked.
func (st *State) HeldStacks() (keys []string) {
	for key, s := range st.Stacks {
		// Match by stack ID too, because a lock stays with a stack whose key is renamed.
		isMember := func(m *hosted.Member) bool { return m.Key == key || m.Stack == s.Stack }
		if s.LockedBy == 0 || s.LockedBy != st.LockHolder() {
			continue
		}
		if st.Kind == v1.RolloutPush && (st.Rollout == nil || !slices.ContainsFunc(st.Rollout.Members, isMember)) {
			continue // all branches lock under one number, so a stack outside this rollout is another branch's
		}
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

// appliedStacks returns the keys of the stacks that this pull request or branch has locked, and whose infrastructure it
// may have changed.
func (st *State) appliedStacks() []string {
	return slices.DeleteFunc(st.HeldStacks(), func(key string) bool { return !st.Stacks[key].Applied })
}

// UnappliedLocks returns the keys of the stacks that this pull request or branch has locked but not applied. The caller
// releases these locks when a new rollout begins.
func (st *State) UnappliedLocks() []string {
	return slices.DeleteFunc(st.HeldStacks(), func(key string) bool { return st.Stacks[key].Applied })
}

// FinishedLocks returns the keys of the locked stacks that can be released because the rollout
// has finished. A pull request that is not merged keeps its locks, so for it the result is nil.
func (st *State) FinishedLocks() []string {
	if st.Rollout.Busy() || (!st.PullRequest.Merged && st.Kind != v1.RolloutPush) {
		return nil
	}
	return st.HeldStacks()
}

// SelectLateLocks returns the apply in progress if one of the stacks that are due to be applied is not locked by this
// pull request or branch yet, so that the caller can lock that stack. Otherwise it returns nil.
func (st *State) SelectLateLocks(due []*hosted.Member) *Apply {
	if !slices.ContainsFunc(due, func(m *hosted.Member) bool { return st.serverStackOf(m).LockedBy != st.LockHolder() }) {
		return nil
	}
	return &Apply{Selected: st.Rollout.Selected}
}

// HaltWithoutLocks stops the apply in progress, because another pull request or branch has locked its stacks first.
func (st *State) HaltWithoutLocks() {
	st.haltApply([]problem.Notice{justLocked()})
	st.ScheduleAfter(time.Second)
}

func justLocked() problem.Notice {
	return problem.Notice{What: hosted.LayerLock, Message: "another pull request has just locked these stacks", Hint: "they are planned again on release"}
}

func isLocked(members []*hosted.Member) bool {
	return slices.ContainsFunc(members, func(m *hosted.Member) bool { return m.LockedBy != 0 })
}

// ObserveUnlock updates the in-memory copy of the server's stacks after this pull request or branch has released its
// locks on the stacks in keys.
func (st *State) ObserveUnlock(keys []string) {
	for _, key := range keys {
		s := st.Stacks[key]
		s.LockedBy = 0
		s.Applied = false
		s.Unlocks = s.Unlocks + 1
		st.Stacks[key] = s
		if st.Rollout != nil {
			st.Rollout.ObserveOwnUnlock(key, s)
		}
	}
}
