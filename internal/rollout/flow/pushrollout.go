package flow

import (
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// IsTipReadable reports whether the fetched tip has been compared. If not, it stays unreadable until the next push.
func (b *Branch) IsTipReadable(r *remote.Rollout, tip string) bool {
	if b.Scanned != tip {
		b.Due = b.Tip != tip
		return false
	}
	b.Due = b.Due || (r != nil && r.Stale)
	return true
}

// IsPushDue reports whether the pending stacks must be worked out again. Further ones wait for an apply.
func (b *Branch) IsPushDue(r *remote.Rollout) bool {
	return b.Due && (r == nil || r.Status != v1.RolloutApplying)
}

// isQuiet reports whether nobody would miss a rollout without stacks.
func (b *Branch) isQuiet(r *remote.Rollout) bool {
	hasNews := len(b.Removed) > 0 || b.Requested || b.Unsettled
	showsWork := r != nil && !r.Retired() && len(r.Unfinished()) > 0
	return !hasNews && !showsWork
}

// SelectPending returns the pending stacks, and whether they need a new rollout.
func (b *Branch) SelectPending(r *remote.Rollout, f Facts) (keys []string, needed bool) {
	keys = slices.Sorted(maps.Keys(b.Pending))
	alreadyPlanned := len(b.Removed) == 0 && plansExactly(r, f, keys)
	nothingToShow := len(keys) == 0 && b.isQuiet(r)
	if alreadyPlanned || nothingToShow {
		b.Due = false
	}
	return keys, b.Due
}

// plansExactly reports whether the current rollout is that of the tip and of these stacks.
func plansExactly(r *remote.Rollout, f Facts, keys []string) bool {
	if r == nil || r.Stale || !f.HasCurrentTips(r) {
		return false
	}
	if r.Error != "" {
		return len(keys) > 0
	}
	return slices.Equal(keys, slices.Sorted(slices.Values(r.Unfinished())))
}

// AcceptsPush reports whether next should replace the rollout. It need not if the pending stacks no longer exist.
func (b *Branch) AcceptsPush(r, next *remote.Rollout) bool {
	if b.isQuiet(r) && next.Error == "" && len(next.Members) == 0 {
		b.Pending = nil
		b.Due = false
	}
	return b.Due
}

// CompletePush hands the pending stacks to their new rollout.
func (st *State) CompletePush(next *remote.Rollout) {
	st.Push.handOver(st.indexAliases(), next)
	st.Reviews.SettleApprovals()
}

// handOver keeps as pending only the stacks that the new rollout has, and moves the branch's warning and removed stacks to that rollout.
func (b *Branch) handOver(aliases aliasIndex, next *remote.Rollout) {
	if next.Error == "" { // some pending stacks may no longer exist
		pending := map[string]*pendingStack{}
		for _, m := range next.Members {
			kept := b.pendingOf(m.Key)
			kept.Set = combinePending(b.pendingOf, aliases, next, m)
			pending[m.Key] = kept
		}
		b.Pending = pending
	}
	if b.Warning != "" {
		next.Warnings = append(next.Warnings, b.Warning)
	}
	next.Removed = b.Removed
	b.Requested = false
	b.Removed = nil
	b.Warning = ""
	b.Within = nil
	b.Due = false
}
