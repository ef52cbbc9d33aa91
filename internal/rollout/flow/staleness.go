package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// This file decides when plans are stale: if what they were made from has changed, or new ones are requested.

// A cause completes "the plans are out of date, because".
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
	targetsApplied cause = "the targets were applied"
)

func outdate(r *remote.Rollout, why cause) {
	if why != replaced {
		ReleasePlans(r)
	}
	if r != nil && !r.Stale {
		r.Stale = true
		r.StaleCause = string(why)
	}
}

// outdateStack is [State.outdate] if the rollout has that stack.
func outdateStack(r *remote.Rollout, key string, why cause) {
	if r != nil && (key == allStacks || r.Member(key) != nil) {
		outdate(r, why)
	}
}

// checkBasis compares each plan with the server's facts. An apply in progress holds the stacks
// that it needs, so it may finish first.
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
			m.LockedBy = 0
			continue
		}
		s := st.Stacks[m.Key]
		unlocks := m.Unlocks
		if m.MovedFrom != "" && st.PullRequest.Open { // until the merge, other subjects lock a renamed stack under its former key
			s = st.Stacks[m.MovedFrom]
			unlocks = m.FormerUnlocks
		}
		unlocked := m.LockedBy != 0 || s.Unlocks != unlocks || aliases.countUnlocks(m) != m.AliasUnlocks
		m.LockedBy = st.findHolder(aliases, m)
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
}

// isRelinked reports whether the key that a member locks has got another stack, as by the merge of a rename.
func (st *State) isRelinked(m *remote.Member) bool {
	hasFormerStack := m.MovedFrom != "" && m.Stack == st.Stacks[m.MovedFrom].Stack
	if hasFormerStack && (m.LocksFormer || !m.Renames) {
		return false
	}
	return m.Stack != st.Stacks[m.Key].Stack || (m.LocksFormer && st.PullRequest.Open)
}

// rebase compares the plans with a newer resolution of the same change. If they still hold, the
// rollout takes over its requirements.
func (st *State) rebase(next *remote.Rollout) (holds bool) {
	if holds = st.Rollout.Rebase(next); !holds {
		outdate(st.Rollout, baseChanged)
	}
	return holds
}

// Freshness says how far a pull request's rollout can be trusted.
type Freshness int

// The degrees of freshness.
const (
	Current     Freshness = iota
	Unconfirmed           // its base has changed, so the commit must be resolved again
	Outdated
)

// CheckFreshness compares the rollout with the fetched commits.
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
		return Unconfirmed // the merge's own apply keeps the settings from before the merge
	case pr.Open && st.hasEndedRequirements():
		return Unconfirmed
	case sameSources && (pr.Open || st.HasApplyBase()):
		return Current
	}
	return Unconfirmed
}

// HasCurrentTips reports whether the rollout has seen the fetched base and default branches.
func (f Facts) HasCurrentTips(r *remote.Rollout) bool {
	return r.Tip == f.FetchedTip && r.EnvBranch.Name == f.EnvBranch.Name && r.EnvBranch.Tip == f.EnvBranch.Tip
}

// comparedWithOwnMerge reports whether the rollout took the pull request's merge for its base, and so
// found no change. A forge updates the branch before it marks the pull request as merged.
func (st *State) comparedWithOwnMerge() bool {
	r := st.Rollout
	merge := st.PullRequest.MergeCommit
	if !st.MergeApply || r == nil || merge == "" {
		return false
	}
	return len(r.Members) == 0 && cmp.Or(r.EnvBranch.Base, r.BaseCommit) == merge
}
