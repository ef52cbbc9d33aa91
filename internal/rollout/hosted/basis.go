package hosted

import (
	"reflect"

	"github.com/assize-iac/assize/internal/run"
)

// A planBasis holds everything from a rollout's commits that its plans and policy results depend on.
type planBasis struct {
	commit, mergedWith, branch, hooks, failure string
	repair                                     bool
	stacks                                     []stackBasis
}

type stackBasis struct {
	key, linkedStack, takeover, movedFrom, environment string
	unreadable, summaryOnly, renames                   bool
	policies                                           []run.Policy
}

func (r *Rollout) basisOf(members []*Member) planBasis {
	b := planBasis{commit: r.Commit, mergedWith: r.MergedWith, branch: r.EnvBranch.Name, hooks: r.Hooks, failure: r.Error, repair: r.Repair}
	for _, m := range members {
		s := stackBasis{key: m.Key, takeover: m.Takeover, movedFrom: m.MovedFrom, environment: m.Environment,
			unreadable: m.Unreadable, summaryOnly: m.SummaryOnly, renames: m.Renames, policies: m.Policies}
		if m.Linked {
			s.linkedStack = m.Stack
		}
		b.stacks = append(b.stacks, s)
	}
	return b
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
	if !reflect.DeepEqual(r.basisOf(members), next.basisOf(next.Members)) {
		return false
	}

	r.Tip = next.Tip
	r.BaseCommit = next.BaseCommit
	r.Rules = next.Rules
	r.EnvBranch = next.EnvBranch
	r.Lowered = next.Lowered
	r.Footprint = next.Footprint
	r.HeadOnly = next.HeadOnly
	r.Target = next.Target
	for i, m := range next.Members {
		members[i].Behind = m.Behind
		members[i].Requires = m.Requires
		members[i].Inherits = m.Inherits
		members[i].Uninherited = m.Uninherited
		members[i].HasHistory = m.HasHistory
		members[i].AppliedFrom = m.AppliedFrom
		members[i].NeedsSecrets = m.NeedsSecrets
		members[i].KeepFor = m.KeepFor
		members[i].Ties.SharesWith = m.Ties.SharesWith
		members[i].Ties.StateSharers = m.Ties.StateSharers
		members[i].SharesState = members[i].SharesState || m.SharesState
		members[i].Added = members[i].Added || m.Added
	}
	// The linked stacks have changed, so take the new warnings, which describe the merge's effect on those stacks.
	if r.Links != next.Links {
		r.Links = next.Links
		r.Warnings = next.Warnings
		r.Notices = next.Notices
	}
	return true
}
