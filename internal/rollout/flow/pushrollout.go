package flow

import (
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// IsTipReadable reports whether the branch's fetched tip has been scanned successfully, and updates whether a new
// rollout is due. A tip that could not be scanned is not tried again before the next push or request to plan.
func (b *Branch) IsTipReadable(r *hosted.Rollout, tip string) bool {
	if b.Scanned != tip {
		b.Due = b.Tip != tip
		return false
	}
	b.Due = b.Due || (r != nil && r.Stale)
	return true
}

// IsPushDue reports whether the pass must work out the pending stacks again and check that
// the rollout has them. While the rollout is applying, newly pending stacks wait.
func (b *Branch) IsPushDue(r *hosted.Rollout) bool {
	return b.Due && (r == nil || r.Status != v1.RolloutApplying)
}

// isQuiet reports whether the branch can do without a new rollout if it has no pending stacks. It cannot if it
// must report deleted stacks, answer a user's request, or replace an unfinished rollout or commit status.
func (b *Branch) isQuiet(r *hosted.Rollout) bool {
	hasNews := len(b.Removed) > 0 || b.Requested || b.Unsettled
	showsWork := r != nil && !r.Retired() && len(r.Unfinished()) > 0
	return !hasNews && !showsWork
}

// SelectPending returns the sorted keys of the pending stacks, and whether the branch needs a new rollout for them.
func (b *Branch) SelectPending(r *hosted.Rollout, f Facts) (keys []string, needed bool) {
	keys = slices.Sorted(maps.Keys(b.Pending))
	if b.Promotion != nil {
		keys = b.Promotion.Keys
	}
	alreadyPlanned := len(b.Removed) == 0 && plansExactly(r, f, keys)
	nothingToShow := len(keys) == 0 && b.isQuiet(r)
	if alreadyPlanned || nothingToShow {
		b.Due = false
	}
	return keys, b.Due
}

// plansExactly reports whether the rollout r is current for the fetched commits, and its
// unfinished stacks are exactly the stacks with the given sorted keys.
func plansExactly(r *hosted.Rollout, f Facts, keys []string) bool {
	if r == nil || r.Stale || !f.HasCurrentTips(r) {
		return false
	}
	if r.Error != "" {
		return len(keys) > 0
	}
	return slices.Equal(keys, slices.Sorted(slices.Values(r.Unfinished())))
}

// AcceptsPush reports whether the rollout next should replace the branch's current rollout r. It need
// not if none of the pending stacks exists any more, and the branch has nothing else to report.
func (b *Branch) AcceptsPush(r, next *hosted.Rollout) bool {
	if b.Promotion == nil && b.isQuiet(r) && next.Error == "" && len(next.Members) == 0 {
		b.Pending = nil
		b.Due = false
	}
	return b.Due
}

// CompletePush prepares next to become the branch's rollout for the pending stacks.
func (st *State) CompletePush(next *hosted.Rollout) {
	st.Push.handOver(st.indexAliases(), next)
	st.Reviews.SettleApprovals()
}

// handOver keeps as pending only the stacks that the new rollout has, and moves the branch's warning and removed stacks to that rollout.
func (b *Branch) handOver(aliases aliasIndex, next *hosted.Rollout) {
	if next.Error == "" { // keep only the pending stacks that the scan has found, because the others no longer exist
		pending := map[string]*pendingStack{}
		for _, m := range next.Members {
			kept := b.pendingOf(m.Key)
			kept.Set = combinePending(b.pendingOf, aliases, next, m)
			kept.Environment, kept.EnvironmentOrder, kept.Promoted = m.Environment, m.EnvironmentOrder, m.Promoted
			m.ObservePushes(kept.listPushes(m.Key))
			pending[m.Key] = kept
		}
		if b.Promotion == nil {
			b.Pending = pending
		}
	}
	if b.Warning != "" {
		next.AddWarnings(b.Warning)
	}
	next.InheritRemovals(b.Removed)
	b.Requested = false
	b.Removed = nil
	b.Warning = ""
	b.Within = nil
	b.Due = false
}
