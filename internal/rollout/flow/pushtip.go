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
func (br Branch) SelectChanges(from, commit string) remote.Selection {
	st := br.state
	s := remote.Selection{Commit: commit, Trusted: from, Diff: true, States: st.ListStates()}
	if st.EnvBranch.Name != "" {
		s.Trusted = st.FetchedTip
		s.EnvBranch = remote.EnvBranch{Name: st.EnvBranch.Name, Tip: commit, Base: from}
	}
	return s
}

// ObserveTips reports whether the fetched tip must be compared with the last one, or whether only an
// environment branch's settings and policies may have changed.
func (br Branch) ObserveTips() (newTip, newSettings bool) {
	st := br.state
	s := &st.Push
	r := st.Rollout
	newSettings = r != nil && st.EnvBranch.Name != "" && r.Tip != st.FetchedTip
	if newSettings { // the default branch may have been the reason that the tip could not be read
		s.Tip = s.Scanned
	}
	s.Due = s.Due || st.Hinted
	if newTip = st.PushedTip() != s.Tip; newTip {
		br.withdrawRequests()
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
func (br Branch) AddTipChanges(found TipChanges) {
	st := br.state
	s := &st.Push
	if found.Unknown {
		s.Warning = fmt.Sprintf("every stack is planned, because the changes since commit %.8s could not be determined", s.Scanned)
		found.Members = []*remote.Member{{RolloutStack: v1.RolloutStack{Key: allStacks}}}
	}
	if len(s.Pending) == 0 && !s.Due {
		s.Commits = nil
		s.Merges = nil
	}
	s.Commits, _ = rollout.Limit(append(found.Commits, s.Commits...), CommitsMax)

	for _, m := range found.Members {
		pending := br.addPending(m.Key)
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
		if former := s.Pending[cmp.Or(pending.RenamedFrom, formerKey(m, found.Removed))]; former != nil {
			pending.Edits = mergeStateEdits(pending.Edits, former.Edits)
			pending.FormerDependencies = rollout.Union(pending.FormerDependencies, former.FormerDependencies)
			pending.Set = former.Strictest(pending.Set)
			pending.FormerState = cmp.Or(former.FormerState, pending.FormerState)
		}
		st.outdateStack(m.Key, baseChanged)
	}
	for _, gone := range found.Removed { // the older commit's plan of a removed stack must not be applied
		for key := range s.Pending {
			if stack.Selects(gone.Key, key) {
				st.outdateStack(key, baseChanged)
			}
		}
	}
	s.Tip = st.PushedTip()
	s.Scanned = st.PushedTip()
	s.Due = true
	s.Removed = append(s.Removed, found.Removed...)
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

// AddUnreadChanges completes a pull request's copy of its base branch's record, if the changes that
// the branch's subject has yet to read have lowered a requirement or removed a dependency.
func (r *Record) AddUnreadChanges(found TipChanges) {
	if slices.ContainsFunc(found.Members, func(m *remote.Member) bool { return !m.Lowers.IsZero() || len(m.FormerDependencies) > 0 }) {
		branch := State{Record: *r}
		branch.Branch().AddTipChanges(found)
		r.Push.Pending = branch.Push.Pending
	}
}

// NeedsRebase reports whether the rollout has plans and approvals that may survive a new tip.
func (br Branch) NeedsRebase() bool {
	r := br.state.Rollout
	if r != nil && r.Error != "" {
		br.state.outdate(baseChanged)
	}
	return r != nil && !r.Stale && len(r.Unfinished()) > 0
}

// RebasePush takes next, the rollout's own stacks and commit under the new settings.
func (br Branch) RebasePush(next *remote.Rollout) {
	for _, m := range next.Members {
		m.Behind = false // the comparison of the tips has found no change to the stack
	}
	br.state.Refresh().rebase(next)
}
