package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// This file adds the stacks that a pull request deletes to its rollout, from a rollout of a commit that still has them.

// AddDestroyPreview gives a new rollout at most limit deleted stacks to preview, which it takes from base. If base
// has failed, there are none, and assize destroy would report the error.
func (r *Rollout) AddDestroyPreview(base *Rollout, limit int) {
	abandoned := r.ListAbandoned()
	var previews Members
	for _, m := range base.Members {
		deleted := slices.ContainsFunc(abandoned, func(gone api.RemovedStack) bool { return r.CoversRemoved(gone, m.Key) })
		planned := slices.ContainsFunc(r.Members, func(other *Member) bool { return other.Key == m.Key || other.MovedFrom == m.Key })
		if !deleted || planned || len(previews) == limit {
			continue
		}
		m.Operation = &api.Operation{Destroy: true, BaseCommit: base.Commit}
		m.Archive = base.Archive
		m.After = nil
		m.Reads = nil
		// Refresh fully, as the real destroy plan does, or that plan could differ from its preview.
		m.MinimalRefresh = false
		previews = append(previews, m)
	}
	if len(previews) > 0 {
		r.DestroyPreview = DestroyPreview{Members: previews, Diffs: map[string]v1.Diff{}}
	}
}

// AddDeletedStacks takes the deleted stacks that are to be destroyed from base. It fails the rollout if base cannot supply them.
func (r *Rollout) AddDeletedStacks(base *Rollout, deleted []string) {
	if base.Error != "" {
		r.Fail("cannot plan the destroy of " + deleted[0] + " from the base commit: " + base.Error + "; to withdraw it, comment: assize reset " + deleted[0])
		return
	}
	changed := slices.Clone(r.Members)
	for _, key := range deleted {
		m := base.Member(key)
		if m == nil {
			r.Fail("the base commit has no stack " + key + "; comment: assize reset " + key)
			return
		}
		updateSharers(m, changed)
		m.Archive = base.Archive
		m.Behind = false // after the merge, the deletion itself is a newer change on the default branch, which must not count as being behind
		for _, kept := range r.Members {
			if was := base.Member(kept.Key); was != nil && was != kept && slices.Contains(was.After, key) {
				kept.After = append(kept.After, key)
			}
		}
		r.Members = append(r.Members, m)
	}
	r.Dropped = slices.DeleteFunc(r.Dropped, func(key string) bool { return slices.Contains(deleted, key) })
}

// updateSharers corrects the list of stacks that share a deleted stack's state. That list comes from the base
// commit, so it is wrong for the stacks that the pull request has added or given another state address.
func updateSharers(deleted *Member, changed []*Member) {
	deleted.Ties.StateSharers = slices.Concat(deleted.Ties.StateSharers, deleted.Ties.PossibleSharers)
	deleted.Ties.PossibleSharers = nil
	for _, other := range changed {
		sharers := slices.DeleteFunc(deleted.Ties.StateSharers, func(key string) bool { return key == other.Key })
		if deleted.State.ID != "" && other.State.Address() == deleted.State.Address() {
			sharers = append(sharers, other.Key)
		}
		deleted.Ties.StateSharers = sharers
	}
}
