package flow

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
)

// SelectChanges returns the selection of the branch's stacks that differ between commit and its ancestor from.
func (st *State) SelectChanges(from, commit string) hosted.Selection {
	s := hosted.Selection{Commit: commit, Trusted: from, Diff: true, States: st.ListStates()}
	if st.EnvBranch.Name != "" {
		s.Trusted = st.FetchedTip
		s.EnvBranch = hosted.EnvBranch{Name: st.EnvBranch.Name, Tip: commit, Base: from}
	}
	return s
}

// ObserveTips reports whether the branch has a new commit that must be compared with the last scanned commit (newTip). For an
// environment branch, it also reports whether the default branch has changed, from which its settings and policies come (newSettings).
func (b *Branch) ObserveTips(r *hosted.Rollout, f Facts, issues *Issues) (newTip, newSettings bool) {
	newSettings = r != nil && f.EnvBranch.Name != "" && r.Tip != f.FetchedTip
	// If the branch's newest commit could not be scanned, scan it again, because the default branch's earlier settings
	// may have been the cause.
	if newSettings {
		b.Tip = b.Scanned
	}
	b.Due = b.Due || f.Hinted
	if newTip = f.PushedTip() != b.Tip; newTip {
		b.withdrawRequests(r, issues)
	}
	return newTip, newSettings
}

// TipChanges are the differences between a branch's last scanned commit and its newly fetched tip.
type TipChanges struct {
	Unknown bool     // the comparison failed, so every stack counts as changed
	Commits []string // the new commits, newest first
	Members []*hosted.Member
	Renamed map[string]string // the former key of each renamed stack, by its new key
	Removed []api.RemovedStack
}

// AddTipChanges makes the stacks pending that have changed up to the branch's new tip, and
// outdates the rollout r if it has planned one of them. r may be nil.
func (b *Branch) AddTipChanges(r *hosted.Rollout, tip string, found TipChanges) {
	if found.Unknown {
		b.Warning = fmt.Sprintf("every stack is planned, because the changes since commit %.8s could not be determined", b.Scanned)
		found.Members = []*hosted.Member{{RolloutStack: v1.RolloutStack{Key: allStacks}}}
	}
	if len(b.Pending) == 0 && !b.Due {
		b.Commits = nil
		b.Merges = nil
	}
	b.Commits, _ = rollout.Limit(append(found.Commits, b.Commits...), CommitsMax)

	for _, m := range found.Members {
		pending := b.addPending(r, m.Key)
		pending.Commits, _ = rollout.Limit(slices.Concat(found.Commits, pending.Commits), stackCommitsMax)
		pending.Pushes, _ = rollout.Limit(append([]string{tip}, pending.Pushes...), stackCommitsMax)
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
			pending.Bypassed = pending.Bypassed || former.Bypassed
			for _, h := range former.Holds {
				h.Commit = "" // that commit has the stack under its former key
				b.addHold(r, m.Key, h)
			}
			pending.FormerDependencies = rollout.Union(pending.FormerDependencies, former.FormerDependencies)
			pending.Objectors = rollout.Union(pending.Objectors, former.Objectors)
			pending.Authors = rollout.Union(pending.Authors, former.Authors)
			older := slices.DeleteFunc(slices.Clone(former.Commits), func(commit string) bool { return slices.Contains(pending.Commits, commit) })
			pending.Commits, _ = rollout.Limit(append(pending.Commits, older...), stackCommitsMax)
			pending.Set = former.Strictest(pending.Set)
			pending.FormerState = cmp.Or(former.FormerState, pending.FormerState)
		}
		outdateStack(r, m.Key, baseChanged)
	}
	for _, gone := range found.Removed { // a stack that the new commits delete must not be applied from its plan of an older commit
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

// keptRequirements returns the requirements that hold for a stack until its change on the branch is
// applied: the code owners of the changed files, and any requirements that the change itself has lowered.
func keptRequirements(m *hosted.Member) require.Set {
	kept := m.Lowers
	// If only the stack's settings changed, keep only the number of approvals from the requirements that the change
	// lowered. Requiring a check or team that no longer exists would block the stack for ever.
	if slices.Equal(m.Reasons, []api.Reason{api.ReasonSettings}) {
		kept = require.Set{Approvals: kept.Approvals}
	}
	kept.Owners = m.Requires.Owners
	return kept
}

// AddUnreadChanges completes a pull request's copy of its base branch's record with the commits that the server has not
// processed for that branch yet. The stacks that those commits change become pending only if the commits have lowered a
// requirement or removed a dependency.
func (b *Branch) AddUnreadChanges(found TipChanges) {
	b.unread = found
	if slices.ContainsFunc(found.Members, func(m *hosted.Member) bool { return !m.Lowers.IsZero() || len(m.FormerDependencies) > 0 }) {
		updated := *b
		updated.AddTipChanges(nil, "", found)
		b.Pending = updated.Pending
	}
}

// mayBeUnapplied reports whether the branch may have unapplied changes to a stack, including changes in commits that
// the server has not processed for the branch yet.
func (b *Branch) mayBeUnapplied(key string) bool {
	isPending := b.Pending[key] != nil || b.Pending[allStacks] != nil
	return isPending || b.unread.Unknown || slices.ContainsFunc(b.unread.Members, func(m *hosted.Member) bool { return m.Key == key })
}

// ObserveUnreadableTip notes that a failed rollout reports why the tip cannot be scanned, so that later passes do not scan the same tip.
func (b *Branch) ObserveUnreadableTip(tip string) { b.Tip = tip }

// PostponeTip makes a later pass read the tip again, because the current rollout cannot be replaced yet.
func (b *Branch) PostponeTip() { b.Due = true }

// NeedsRebase reports whether the branch's rollout has unfinished plans that may stay valid,
// with their approvals, under the new tip's settings. It outdates a rollout that has failed.
func (st *State) NeedsRebase() bool {
	r := st.Rollout
	if r != nil && r.Error != "" {
		outdate(st.Rollout, baseChanged)
	}
	return r != nil && !r.Stale && len(r.Unfinished()) > 0
}

// RebasePush keeps the branch's plans if they still hold under the new settings and policies, and outdates
// them otherwise. next has the current rollout's stacks and commit, resolved under the new settings.
func (st *State) RebasePush(next *hosted.Rollout) {
	next.MarkBehind(nil, nil) // comparing the old and the new tip has already shown that the stacks are unchanged
	st.rebase(next)
}
