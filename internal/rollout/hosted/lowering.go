package hosted

import (
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

// LoweringRefusals refuses to merge a change that lowers a stack's requirements until the change is reviewed.
// Otherwise an author could remove a requirement without any review, and apply in the next pull request.
func (r *Rollout) LoweringRefusals(people require.People, approvers Approvers) []problem.Notice {
	var lackApprovals, lackOwner, lackTeam, owners []string
	var needed, have int
	for _, key := range slices.Sorted(maps.Keys(r.Lowered)) {
		need := r.Lowered[key]
		logins := approvers.Of(key)
		// For a stack that is in the rollout, ReviewRefusals already checks the code owners and the approvals that the
		// stack now requires.
		if m := r.Member(key); m != nil {
			need.CodeOwner = false
			need.Approvals = need.LoweredBy(m.Requires).Approvals
		}

		unmet := need.Unmet(require.Evidence{People: people, Approvers: logins})
		if unmet.Approvals > 0 {
			lackApprovals = append(lackApprovals, key)
			needed = max(needed, need.Approvals)
			have = len(logins)
		}
		for _, list := range unmet.Owners {
			lackOwner = slices.Compact(append(lackOwner, key))
			owners = append(owners, describeOwners(forge.SplitQuorum(list)))
		}
		mayApply := func(login string) bool { return !need.Unmet(require.Evidence{People: people, Requester: login}).Team }
		if !mayApply(r.PullRequest.Author) && !slices.ContainsFunc(logins, mayApply) {
			lackTeam = append(lackTeam, key)
		}
	}

	var out refusals
	message := fmt.Sprintf("the merge needs %s and has %d, because it lowers the requirements of", problem.Count(needed, "approval", "approvals"), have)
	out.addForStacks(lackApprovals, LayerReview, message, r.ReviewHint())
	out.addForStacks(lackOwner, LayerReview, "a code owner must approve the lower requirements or other owners of", r.ownerReviewHint(joinOwners(owners)))
	out.addForStacks(lackTeam, LayerReview, "the merge widens apply.allowed_teams of", "request a review from a member of the present teams")
	return out
}
