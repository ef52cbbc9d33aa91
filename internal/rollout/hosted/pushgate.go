package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A MergedReview holds the reviews and checks that a merged pull request contributes to the gate of the
// default branch. They count only for the stacks that no other change has touched since the merge.
type MergedReview struct {
	// PullRequest is empty after a direct push. Its field Merged is left unset, because the hints for a merged
	// pull request do not help on a branch.
	PullRequest v1.PullRequest

	Pushers   []string
	Approvers Approvers
	Voided    []string // the users whose approval does not cover a plan
	Objectors []string // the users whose request for changes stood at the merge
	Checks    []v1.NamedCheck
	Status    *forge.MergeStatus // the pull request's checks; nil if unknown
	Keys      []string
}

// CatchUpHint is the way to apply a stack without a change of its files.
const CatchUpHint = "open a pull request, comment `assize plan STACK` and apply that"

// issueHint names both ways that need only the forge. A plan that was requested on the server has no issue.
const issueHint = "comment on the branch's issue about unapplied changes, or " + CatchUpHint

// A reviewedPart is a branch's rollout with only the stacks that one review counts for.
type reviewedPart struct {
	*Rollout
	review MergedReview
}

// ObserveObjectors records who has objected to a pending change of the stack on its branch. Unlike an approval, an objection
// outlasts later changes of the stack.
func (m *Member) ObserveObjectors(logins []string) { m.objectors = logins }

// splitByReview divides the selected stacks that have work left among the merged pull requests. The last part has the
// stacks that none of them has reviewed.
func (r *Rollout) splitByReview(selected []string, merged []MergedReview) (parts []reviewedPart) {
	left := r.Members.matchingKeys(func(m *Member) bool {
		return slices.Contains(selected, m.Key) && !m.Is(api.StackUnchanged, api.StackApplied)
	})
	for _, review := range append(slices.Clone(merged), MergedReview{Keys: slices.Clone(left)}) {
		part := *r
		// apply.four_eyes covers the whole rollout, even if only a stack outside this part of the rollout requires it.
		part.Rules.Root.FourEyes = r.NeedsFourEyes()
		part.Pushers = review.Pushers
		part.Voided = review.Voided
		part.PullRequest = new(review.PullRequest)
		part.Checks = review.Checks
		part.Members = slices.DeleteFunc(slices.Clone(r.Members), func(m *Member) bool {
			return !slices.Contains(left, m.Key) || !slices.Contains(review.Keys, m.Key)
		})
		for _, m := range part.Members {
			review.Objectors = rollout.Union(review.Objectors, m.objectors)
		}
		if len(part.Members) > 0 {
			left = slices.DeleteFunc(left, func(key string) bool { return part.Member(key) != nil })
			parts = append(parts, reviewedPart{&part, review})
		}
	}
	return parts
}

// PushRefusals returns the refusals of the gate's requester and review layers for an apply of the default branch that is
// requested on the server or on a merged pull request. If requester is nil, it returns the refusals that apply to every requester.
func (r *Rollout) PushRefusals(people require.People, requester *PushRequest, selected []string, merged []MergedReview) []problem.Notice {
	var out refusals
	isPromotion := requester != nil && requester.PullRequest != 0 && len(r.Releases) > 0
	for _, part := range r.splitByReview(selected, merged) {
		status := part.review.Status
		found := slices.Concat(part.pushRequesterRefusals(people, requester), part.pushReviewRefusals(people, requester, part.review), part.pushStatusRefusals(status))
		if objectors := part.review.Objectors; len(objectors) > 0 && len(r.serverApprovers(requester)) == 0 {
			found = append(found, describeObjections(objectors).WithAction(r.approveAction()))
		}
		needsForge := status == nil && len(part.Members.listNeedingStatus()) == len(part.Members)
		for i, refusal := range found {
			if needsForge && refusal.Action.Verb == problem.ApproveRollout {
				found[i] = refusal.WithHint(issueHint)
			} else if isPromotion && refusal.Action.Verb == problem.ApproveRollout {
				found[i] = refusal.WithHint("have a reviewer comment `assize approve` on the branch's issue about unapplied changes, then promote the release there")
			}
		}
		out.addNew(found)
		out = append(out, part.failedCheckRefusals()...)
	}
	return out
}

// addNew adds the refusals that are not listed yet.
func (all *refusals) addNew(found []problem.Notice) {
	for _, refusal := range found {
		if !slices.Contains(problem.Refusals(*all), refusal.Refusal()) {
			*all = append(*all, refusal)
		}
	}
}

func (part reviewedPart) failedCheckRefusals() (out refusals) {
	for _, c := range part.review.Checks {
		if c.Status == "fail" && part.Member(c.Key) != nil {
			out = append(out, failedCheck(c).WithHint("report it again for the merged pull request"))
		}
	}
	return out
}

func (r *Rollout) pushRequesterRefusals(people require.People, requester *PushRequest) []problem.Notice {
	var out refusals
	switch {
	case requester == nil:
	case requester.Login != "":
		out = r.RequesterRefusals(people, requester.Login, r.Keys())
		if r.NeedsFourEyes() && r.PullRequest.Author == "" {
			unknown := problem.Notice{What: LayerRequester, Summary: "apply.four_eyes cannot tell who changed"}
			out = append(out, listStacks(unknown, r.Keys()).WithAction(r.approveAction()))
		}
	// The request came from a user of the server. Such a user has no login on the forge, so cannot be found in a team,
	// and may be the change's author.
	default:
		out.addForStacks(r.Members.matchingKeys(func(m *Member) bool { return m.Requires.Unmet(require.Evidence{}).Team }), LayerRequester, "apply.allowed_teams names teams on the forge for",
			"comment `assize apply` on the merged pull request, "+issueHint)
		if r.NeedsFourEyes() && len(r.serverApprovers(requester)) == 0 {
			out = append(out, problem.Notice{What: LayerRequester, Message: "apply.four_eyes needs the approval of another user"}.WithAction(r.approveAction()))
		}
	}
	return out
}

// pushReviewRefusals checks the reviews for an apply of the default branch. There must be enough approvals on the
// forge, or enough on the server. The two counts are not added up, because one person can have both accounts.
func (r *Rollout) pushReviewRefusals(people require.People, requester *PushRequest, review MergedReview) []problem.Notice {
	onForge := r.ReviewRefusals(people, review.Approvers, nil)
	approvers := r.serverApprovers(requester)
	onServer := r.ReviewRefusals(nil, Approvers{OfHead: approvers}, nil)
	if len(onForge) == 0 || len(onServer) == 0 {
		return nil
	}
	out := onForge
	if len(approvers) > len(review.Approvers.Of(r.Members[0].Key)) {
		out = onServer
	}
	// Approvals on the server can make up for missing approvals, but not for a code owner's review or any other requirement.
	needsForge := r.Members.combineRequirements(nil).CodeOwner ||
		slices.ContainsFunc(out, func(n problem.Notice) bool { return n.Code != ApprovalsMissing })
	for i := range out {
		if needsForge {
			out[i] = out[i].WithHint(issueHint)
		} else {
			out[i] = out[i].WithAction(r.approveAction())
		}
	}
	return out
}

// pushStatusRefusals applies require_checks and require_all_checks, which only a pull request can meet.
func (r *Rollout) pushStatusRefusals(status *forge.MergeStatus) (out refusals) {
	if status == nil {
		out.addForStacks(r.Members.listNeedingStatus(), LayerReview,
			"no pull request shows the required checks of", issueHint)
		return out
	}
	out = r.MergeStatusRefusals(*status, nil)
	for i := range out {
		out[i].Hint += ", " + issueHint
	}
	return out
}

// listNeedingStatus returns the keys of the stacks whose requirements only a pull request can meet.
func (members Members) listNeedingStatus() []string {
	return members.matchingKeys(func(m *Member) bool { return m.Requires.NeedsChecks() })
}

// AnswerRequest counts a user's request to approve or apply a branch's rollout, and records why it was refused, if it was.
func (r *Rollout) AnswerRequest(refusals []problem.Notice) {
	r.Requests++
	r.Refusals = refusals
}

// RecheckRequest records why the apply that the last request has asked for can no longer go on. nil means that it can.
func (r *Rollout) RecheckRequest(refusals []problem.Notice) { r.Refusals = refusals }

// ApproversMax is the number of users of the server who can approve one rollout.
const ApproversMax = 100

// Approve answers the request of a user of the server to approve the current plans of a branch.
func (r *Rollout) Approve(user v1.Approver) {
	var out refusals
	switch {
	case slices.ContainsFunc(r.Approvers, func(a v1.Approver) bool { return a.ID == user.ID }):
	case len(r.Approvers) >= ApproversMax:
		out.add(LayerReview, "", "a rollout can have at most %d approvals", ApproversMax)
	default:
		r.Approvers = append(r.Approvers, user)
	}
	r.AnswerRequest(out)
}

// VoidApprovals drops the approvals that users of the server have given, because a plan has changed since.
func (r *Rollout) VoidApprovals() { r.Approvers = nil }

// serverApprovers returns the server's users who have approved the rollout, without the requester. The author
// of a push is unknown, so one more person than the required approvals must take part. If a comment or a
// shared token made the request, no approval counts, because the requester could be any of the approvers.
func (r *Rollout) serverApprovers(requester *PushRequest) (names []string) {
	for _, a := range r.Approvers {
		if requester == nil || (requester.User.ID != "" && requester.User.ID != a.ID) {
			names = append(names, "user "+a.ID) // no forge login has a space, so these names cannot match one
		}
	}
	return names
}

func (r *Rollout) approveAction() problem.Action {
	return problem.ApproveRollout.For(r.ID).Between("have other users run `", "`, then run `assize rollout apply` with a user token")
}
