package flow

import (
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// IsTipReadable reports whether the fetched tip has been compared. If not, it stays unreadable until the next push.
func (br Branch) IsTipReadable() bool {
	st := br.state
	s := &st.Push
	if s.Scanned != st.PushedTip() {
		s.Due = s.Tip != st.PushedTip()
		return false
	}
	s.Due = s.Due || (st.Rollout != nil && st.Rollout.Stale)
	return true
}

// IsPushDue reports whether the pending stacks must be worked out again. Further ones wait for an apply.
func (br Branch) IsPushDue() bool {
	st := br.state
	return st.Push.Due && (st.Rollout == nil || st.Rollout.Status != v1.RolloutApplying)
}

// isQuiet reports whether nobody would miss a rollout without stacks.
func (br Branch) isQuiet() bool {
	s := &br.state.Push
	r := br.state.Rollout
	hasNews := len(s.Removed) > 0 || s.Requested || s.Unsettled
	showsWork := r != nil && !r.Retired() && len(r.Unfinished()) > 0
	return !hasNews && !showsWork
}

// SelectPending returns the pending stacks, and whether they need a new rollout.
func (br Branch) SelectPending() (keys []string, needed bool) {
	s := &br.state.Push
	keys = slices.Sorted(maps.Keys(s.Pending))
	alreadyPlanned := len(s.Removed) == 0 && br.plansExactly(keys)
	nothingToShow := len(keys) == 0 && br.isQuiet()
	if alreadyPlanned || nothingToShow {
		s.Due = false
	}
	return keys, s.Due
}

// plansExactly reports whether the current rollout is that of the tip and of these stacks.
func (br Branch) plansExactly(keys []string) bool {
	r := br.state.Rollout
	if r == nil || r.Stale || !br.state.Refresh().HasCurrentTips() {
		return false
	}
	if r.Error != "" {
		return len(keys) > 0
	}
	return slices.Equal(keys, slices.Sorted(slices.Values(r.Unfinished())))
}

// AcceptsPush reports whether next should replace the rollout. It need not if the pending stacks no longer exist.
func (br Branch) AcceptsPush(next *remote.Rollout) bool {
	st := br.state
	if br.isQuiet() && next.Error == "" && len(next.Members) == 0 {
		st.Push.Pending = nil
		st.Push.Due = false
	}
	return st.Push.Due
}

// CompletePush hands the pending stacks to their new rollout.
func (br Branch) CompletePush(next *remote.Rollout) {
	st := br.state
	s := &st.Push
	if next.Error == "" { // some pending stacks may no longer exist
		pending := map[string]*pendingStack{}
		aliases := st.indexAliases()
		for _, m := range next.Members {
			kept := st.pendingOf(m.Key)
			kept.Set = st.combinePending(aliases, next, m)
			pending[m.Key] = kept
		}
		s.Pending = pending
	}
	if s.Warning != "" {
		next.Warnings = append(next.Warnings, s.Warning)
	}
	next.Removed = s.Removed
	s.Requested = false
	s.Removed = nil
	s.Warning = ""
	s.Within = nil
	s.Due = false
	st.Reviews().SettleApprovals()
}
