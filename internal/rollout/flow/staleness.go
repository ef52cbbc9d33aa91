package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file decides when plans are stale: either something that they were made from has changed, or a user has asked for new plans.

// A cause says why plans are stale. It completes the sentence "the plans are out of date, because".
type cause string

const (
	requested      cause = "new ones were requested"
	replaced       cause = "the pull request or its branch has changed"
	released       cause = "another pull request or branch has held one of the stacks"
	editsLeft      cause = "a merge has left imports or state removals unapplied"
	takenOver      cause = "a takeover was allowed"
	baseChanged    cause = "the base branch has changed their stacks, settings or policies"
	restored       cause = "the server was restored from a backup"
	trialEnded     cause = "applies were turned on"
	targetsApplied cause = "only the targets were applied"
)

// outdate marks the rollout r as stale, so that a new rollout replaces it. r may be nil.
func outdate(r *hosted.Rollout, why cause) {
	if r == nil {
		return
	}
	if why != replaced {
		r.ReleasePlans()
	}
	r.Outdate(string(why))
}

// outdateStack marks the rollout r as stale if it has a stack with the key, or if the key is allStacks. r may be nil.
func outdateStack(r *hosted.Rollout, key string, why cause) {
	if r != nil && (key == allStacks || r.Member(key) != nil) {
		outdate(r, why)
	}
}

// checkBasis outdates the rollout if the server's facts have changed since its plans were made, for example because
// another pull request has held the lock of one of its stacks. During an apply, such a lock matters only for the stacks
// that the apply needs, so that the apply can finish first.
func (st *State) checkBasis() {
	r := st.Rollout
	if r == nil {
		return
	}
	if r.PlanOnly != st.Repository.PlanOnly {
		outdate(st.Rollout, trialEnded)
	}

	aliases := st.indexAliases()
	settled := r.ListSettledReaders()
	for _, m := range r.Members {
		if m.Linked || slices.Contains(settled, m) {
			m.ObserveHolder(0)
			continue
		}
		s := st.Stacks[m.Key]
		unlocks := m.Unlocks
		// Until the merge, other pull requests and branches lock a renamed stack under its former key.
		if m.MovedFrom != "" && st.PullRequest.Open {
			s = st.Stacks[m.MovedFrom]
			unlocks = m.FormerUnlocks
		}
		unlocked := m.LockedBy != 0 || s.Unlocks != unlocks || aliases.countUnlocks(m) != m.AliasUnlocks
		m.ObserveHolder(st.findHolder(aliases, m))
		if r.SpareReader(m) {
			continue
		}
		free := m.LockedBy == 0 && !m.Unreadable
		wasHeld := free && (unlocked || st.isRelinked(m))
		_, edits := st.editsToInherit(m)
		lacksEdits := edits != "" && edits != m.InheritedEdits
		switch {
		case wasHeld && (r.Selected == nil || slices.Contains(r.Members.Needed(r.Selected), m)):
			outdate(st.Rollout, released)
		case lacksEdits && !m.Is(api.StackApplied) && r.Status != v1.RolloutApplying:
			outdate(st.Rollout, editsLeft)
		}
	}
	st.checkEmptyPreviews(aliases)
}

// checkEmptyPreviews notices when another pull request or branch may give resources to a deleted stack that had none.
// The merge would abandon them.
func (st *State) checkEmptyPreviews(aliases aliasIndex) {
	r := st.Rollout
	for _, m := range r.DestroyPreview.Members {
		wasHeld := m.LockedBy != 0 || st.Stacks[m.Key].Unlocks != m.Unlocks
		m.ObserveHolder(st.findHolder(aliases, m))
		if m.Is(api.StackUnchanged) && wasHeld && m.LockedBy == 0 && r.Selected == nil {
			outdate(r, released)
		}
	}
}

// isRelinked reports whether the key under which a member is locked now refers to a different
// server stack than when the member was planned, as happens when a rename is merged.
func (st *State) isRelinked(m *hosted.Member) bool {
	hasFormerStack := m.MovedFrom != "" && m.Stack == st.Stacks[m.MovedFrom].Stack
	if hasFormerStack && (m.LocksFormer || !m.Renames) {
		return false
	}
	return m.Stack != st.Stacks[m.Key].Stack || (m.LocksFormer && st.PullRequest.Open)
}

// rebase compares the rollout with next, a newer scan of the same change, and reports whether the rollout's plans
// still hold. If they do, the rollout takes over the requirements of next. If not, the rollout becomes stale.
func (st *State) rebase(next *hosted.Rollout) (holds bool) {
	if holds = st.Rollout.Rebase(next); !holds {
		outdate(st.Rollout, baseChanged)
	}
	return holds
}

// Freshness says whether a pull request's rollout still matches the fetched commits.
type Freshness int

// A rollout is current, outdated, or unconfirmed until its commit has been scanned again.
const (
	Current     Freshness = iota
	Unconfirmed           // the base branch has changed, so a new scan must show whether the plans still hold
	Outdated
)

// CheckFreshness reports whether the pull request's rollout still matches the fetched commits and the server's locks.
func (st *State) CheckFreshness() Freshness {
	st.checkBasis()
	st.reservePlans()
	pr := st.PullRequest
	r := st.Rollout
	if r == nil || r.Stale || r.Head != pr.Head {
		return Outdated
	}

	followsTip := pr.Merged && !st.MergeApply && st.PushedTip() != pr.MergeCommit
	plansTip := st.PushedTip() == r.Commit && st.FetchedTip == r.BaseCommit
	sameSources := st.HasCurrentTips(r) && r.Links == st.Links
	switch {
	case st.isMergeOutdated():
		return Unconfirmed
	case followsTip && !plansTip:
		// The apply that follows a merge uses the settings from before the merge. Once that apply is over, the rollout
		// must be checked against the branch's tip.
		return Unconfirmed
	case pr.Open && st.hasEndedRequirements():
		return Unconfirmed
	case sameSources && (pr.Open || st.HasApplyBase()):
		return Current
	}
	return Unconfirmed
}

// HasCurrentTips reports whether a rollout was last checked against the newest fetched
// commits of the default branch and of its environment branch.
func (f Facts) HasCurrentTips(r *hosted.Rollout) bool {
	return r.Tip == f.FetchedTip && r.EnvBranch.Name == f.EnvBranch.Name && r.EnvBranch.Tip == f.EnvBranch.Tip
}

// comparedWithOwnMerge reports whether the rollout used the pull request's own merge commit as its base, and so found
// no changed stacks. That can happen because a forge updates the branch before it marks the pull request as merged.
func (st *State) comparedWithOwnMerge() bool {
	r := st.Rollout
	merge := st.PullRequest.MergeCommit
	if !st.MergeApply || r == nil || merge == "" {
		return false
	}
	return len(r.Members) == 0 && cmp.Or(r.EnvBranch.Base, r.BaseCommit) == merge
}
