package hosted

import (
	"reflect"
	"slices"
)

// A planBasis holds everything from a rollout's commits that its plans and policy results depend on.
type planBasis struct {
	commit, mergedWith, branch, hooks, failure string
	repair                                     bool
	stacks                                     []stackBasis
}

// A stackBasis is a stack's [Basis], with the fields of its other parts that count too.
type stackBasis struct {
	Basis
	key, linkedStack, environment string
}

func (r *Rollout) basisOf(members []*Member) planBasis {
	b := planBasis{commit: r.Commit, mergedWith: r.MergedWith, branch: r.EnvBranch.Name, hooks: r.Hooks, failure: r.Error, repair: r.Repair}
	for _, m := range members {
		s := stackBasis{Basis: m.Basis, key: m.Key, environment: m.Environment}
		if m.Linked {
			s.linkedStack = m.Stack
		}
		b.stacks = append(b.stacks, s)
	}
	return b
}

// hasOtherTarget reports whether the pull request has got another base branch, with which the causes of its changes
// must be found again. A rollout of an older release may have no target.
func (r *Rollout) hasOtherTarget(next *Rollout) bool {
	return r.Target != "" && next.Target != "" && r.Target != next.Target
}

// Rebase copies the gate settings from next, a newer resolution of the same change, into r. If the plans or
// policy results of r do not hold for next, Rebase changes nothing and reports false.
func (r *Rollout) Rebase(next *Rollout) bool {
	members := r.Members
	// After the merge, compare only the repository's own stacks. next then lacks the linked stacks, whose plans were
	// only speculative.
	if r.isMerged() {
		members = r.Members.ownMembers()
	}
	// If the base branch gets an earlier commit of the pull request, the later ones may now delete a stack.
	removesOthers := r.PullRequest != nil && !r.isMerged() && !slices.Equal(r.Removed, next.Removed)
	if r.hasOtherTarget(next) || removesOthers || !reflect.DeepEqual(r.basisOf(members), next.basisOf(next.Members)) {
		return false
	}

	r.Baseline = next.Baseline
	r.BaseCommit = next.BaseCommit
	for i, m := range next.Members {
		members[i].rebase(m)
	}
	// The linked stacks have changed, so take the new warnings, which describe the merge's effect on those stacks.
	if r.Links != next.Links {
		r.Links = next.Links
		r.Warnings = next.Warnings
		r.Notices = next.Notices
	}
	return true
}

// rebase takes the requirements of next, and the other facts that follow the base branch.
func (m *Member) rebase(next *Member) {
	m.Requirements = next.Requirements
	m.Behind = next.Behind
	m.Ties.SharesWith = next.Ties.SharesWith
	m.Ties.StateSharers = next.Ties.StateSharers
	m.SharesState = m.SharesState || next.SharesState
	m.Added = m.Added || next.Added
}
