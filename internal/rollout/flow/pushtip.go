package flow

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
)

// SelectChanges selects the stacks of the subject's branch that commit has changed since an ancestor.
func (st *State) SelectChanges(from, commit string) remote.Selection {
	s := remote.Selection{Commit: commit, Trusted: from, Diff: true, States: st.ListStates()}
	if st.EnvBranch.Name != "" {
		s.Trusted = st.FetchedTip
		s.EnvBranch = remote.EnvBranch{Name: st.EnvBranch.Name, Tip: commit, Base: from}
	}
	return s
}

// ObserveTips reports whether the fetched tip must be compared with the last one, or whether only an
// environment branch's settings and policies may have changed.
func (b *Branch) ObserveTips(r *remote.Rollout, f Facts) (newTip, newSettings bool) {
	newSettings = r != nil && f.EnvBranch.Name != "" && r.Tip != f.FetchedTip
	if newSettings { // the default branch may have been the reason that the tip could not be read
		b.Tip = b.Scanned
	}
	b.Due = b.Due || f.Hinted
	if newTip = f.PushedTip() != b.Tip; newTip {
		b.withdrawRequests(r)
	}
	return newTip, newSettings
}

// TipChanges are the differences between the last readable tip and the fetched one.
type TipChanges struct {
	Unknown bool     // the comparison failed, so every stack counts as changed
	Commits []string // newest first
	Members []*remote.Member
	Renamed map[string]string // former keys
	Removed []api.RemovedStack
}

// AddTipChanges makes the changed stacks pending.
func (b *Branch) AddTipChanges(r *remote.Rollout, tip string, found TipChanges) {
	if found.Unknown {
		b.Warning = fmt.Sprintf("every stack is planned, because the changes since commit %.8s could not be determined", b.Scanned)
		found.Members = []*remote.Member{{RolloutStack: v1.RolloutStack{Key: allStacks}}}
	}
	if len(b.Pending) == 0 && !b.Due {
		b.Commits = nil
		b.Merges = nil
	}
	b.Commits, _ = rollout.Limit(append(found.Commits, b.Commits...), CommitsMax)

	for _, m := range found.Members {
		pending := b.addPending(r, m.Key)
		pending.After = rollout.Union(pending.After, m.After)
		pending.FormerDependencies = rollout.Union(pending.FormerDependencies, m.FormerDependencies)
		pending.Set = pending.Strictest(keptRequirements(m))
		pending.FormerState = cmp.Or(pending.FormerState, m.Ties.StateChange.Was)
		if m.Locations.Left.ID == pending.FormerState.ID {
			pending.FormerBackend = m.Locations.Left
		}
		if from := found.Renamed[m.Key]; from != "" {
			pending.RenamedFrom = from
		}
		if former := b.Pending[cmp.Or(pending.RenamedFrom, formerKey(m, found.Removed))]; former != nil {
			pending.Edits = mergeStateEdits(pending.Edits, former.Edits)
			pending.FormerDependencies = rollout.Union(pending.FormerDependencies, former.FormerDependencies)
			pending.Set = former.Strictest(pending.Set)
			pending.FormerState = cmp.Or(former.FormerState, pending.FormerState)
		}
		outdateStack(r, m.Key, baseChanged)
	}
	for _, gone := range found.Removed { // the older commit's plan of a removed stack must not be applied
		for key := range b.Pending {
			if stack.Selects(gone.Key, key) {
				outdateStack(r, key, baseChanged)
			}
		}
	}
	b.Tip = tip
	b.Scanned = tip
	b.Due = true
	b.Removed = append(b.Removed, found.Removed...)
}

// keptRequirements returns the requirements that stay with a branch's change of a stack until it is applied.
func keptRequirements(m *remote.Member) require.Set {
	kept := m.Lowers
	if slices.Equal(m.Reasons, []api.Reason{api.ReasonSettings}) { // keep only the approvals: a retired check or team would block older changes for ever
		kept = require.Set{Approvals: kept.Approvals}
	}
	kept.Owners = m.Requires.Owners
	return kept
}

// AddUnreadChanges completes a pull request's copy of its base branch's record with commits that the branch's own subject has
// not read yet. It does so only if those commits have lowered a requirement or removed a dependency.
func (b *Branch) AddUnreadChanges(found TipChanges) {
	if slices.ContainsFunc(found.Members, func(m *remote.Member) bool { return !m.Lowers.IsZero() || len(m.FormerDependencies) > 0 }) {
		updated := *b
		updated.AddTipChanges(nil, "", found)
		b.Pending = updated.Pending
	}
}

// ObserveUnreadableTip notes that a failed rollout reports why the tip cannot be scanned, so that later passes do not scan the same tip.
func (b *Branch) ObserveUnreadableTip(tip string) { b.Tip = tip }

// PostponeTip makes a later pass read the tip again, because the current rollout cannot be replaced yet.
func (b *Branch) PostponeTip() { b.Due = true }

// NeedsRebase reports whether the rollout has plans and approvals that may survive a new tip.
func (st *State) NeedsRebase() bool {
	r := st.Rollout
	if r != nil && r.Error != "" {
		outdate(st.Rollout, baseChanged)
	}
	return r != nil && !r.Stale && len(r.Unfinished()) > 0
}

// RebasePush takes next, the rollout's own stacks and commit under the new settings.
func (st *State) RebasePush(next *remote.Rollout) {
	for _, m := range next.Members {
		m.Behind = false // the comparison of the tips has found no change to the stack
	}
	st.rebase(next)
}
