package hosted

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

const approveMergeHint = "have a reviewer comment `assize approve` here, then comment `assize apply`"

// A MergeConsent stays with a pull request that is applied on merge, for all its rollouts after the merge
// (docs/reference/pull-requests.md#applying-on-merge). Those rollouts no longer see which files the pull request
// changed, and may read settings that it wrote. So the MergeConsent keeps the requirements that held at the merge.
type MergeConsent struct {
	Stacks map[string]require.Set `json:"stacks,omitzero"` // the requirements by stack key; nil until a merge is recorded

	// Approvers are the users whose comment assize approve was stored by a release without a ledger of approvals.
	Approvers []string `json:"approvers,omitempty"`
	// Mixed means that the plans may include changes from other commits, whose authors are unknown.
	Mixed bool `json:"mixed,omitempty"`
}

// Require adds the review requirements of a rollout's stacks to the requirements that are kept from the merge.
// It leaves out what the stacks inherit from the branch's unapplied changes, because those requirements end when the changes are applied.
func (c *MergeConsent) Require(r *Rollout) {
	if c.Stacks == nil {
		c.Stacks = map[string]require.Set{}
	}
	for _, m := range r.Members.ownMembers() {
		own := cmp.Or(m.Uninherited, &m.Requires)
		c.Stacks[m.Key] = c.Stacks[m.Key].Strictest(*own)
	}
}

// Enforce raises the requirements of a later rollout to at least the requirements that held at the merge.
func (c *MergeConsent) Enforce(r *Rollout) {
	for _, m := range r.Members.ownMembers() {
		m.Requires = c.Stacks[m.Key].Strictest(m.Requires)
	}
}

func (r *Rollout) isMerged() bool { return r.PullRequest != nil && r.PullRequest.Merged }

// ReviewHint tells the user how to get an approval for the pull request.
func (r *Rollout) ReviewHint() string {
	if r.isMerged() {
		return approveMergeHint
	}
	return "request a review" + r.explainPushers()
}

// ownerReviewHint is [Rollout.ReviewHint] for the approval of code owners.
func (r *Rollout) ownerReviewHint(owners string) string {
	if r.isMerged() {
		return "have " + owners + " comment `assize approve` here, then comment `assize apply`"
	}
	return "request a review from " + owners + r.explainPushers()
}

// ApproveRefusals returns the reason why a user with write access cannot approve r by comment, if any.
func (r *Rollout) ApproveRefusals(login string) []problem.Notice {
	const askOthers = "ask someone else to approve"
	isLogin := func(other string) bool { return strings.EqualFold(other, login) }

	var out refusals
	switch {
	case !r.isMerged():
		out.add(LayerReview, "approve it with a review on the forge", "the pull request is not merged")
	case isLogin(r.PullRequest.Author):
		out.add(LayerReview, askOthers, "you cannot approve your own pull request")
	case r.NeedsFourEyes() && slices.ContainsFunc(r.Pushers, isLogin):
		out.add(LayerReview, askOthers, "apply.four_eyes ignores the approvals of those who pushed")
	case slices.ContainsFunc(r.Members, func(m *Member) bool { return m.Operation != nil && m.Operation.HasRequester(login) }):
		out.add(LayerReview, askOthers, "you cannot approve your own operation")
	case r.Stale || r.Busy():
		out.add(LayerPlan, "review them when they are, then comment again", "the plans are not ready")
	case len(r.Unapplied()) == 0:
		out.add(LayerPlan, "", "no plan is waiting to be applied")
	}
	return out
}

// SelfApprovalRefusals refuses an apply that depends on the requester's own approval, if the plans may include changes by
// unknown authors. Otherwise a user could approve their own push by commenting on another user's merged pull request.
func (r *Rollout) SelfApprovalRefusals(people require.People, c MergeConsent, login string, approvers Approvers, selected []string) []problem.Notice {
	namedLater := slices.ContainsFunc(selected, func(key string) bool { _, merged := c.Stacks[key]; return !merged })
	if !slices.Contains(c.Approvers, login) || (!c.Mixed && !namedLater) {
		return nil
	}

	suffice := func(a Approvers) bool { return len(r.ReviewRefusals(people, a, selected)) == 0 }
	others := approvers.filter(func(other string) bool { return other != login })

	var out refusals
	if suffice(approvers) && !suffice(others) {
		out.add(LayerRequester, "ask someone else to apply or approve, or "+CatchUpHint,
			"these plans may include changes from other commits, so one user cannot both approve and apply them")
	}
	return out
}

// hasApprovalByComment reports whether each selected stack has been approved after the merge.
func (members Members) hasApprovalByComment(c MergeConsent, approvers Approvers, selected []string) bool {
	return members.HasApproval(approvers.filter(func(login string) bool { return slices.Contains(c.Approvers, login) }), selected)
}

// ChecksBypass reports whether apply.require_mergeable applies to the merge of the selected stacks.
func (r *Rollout) ChecksBypass(selected []string) bool {
	return r.isMerged() && r.Members.combineRequirements(selected).Mergeable
}

// BypassRefusals enforces apply.require_mergeable after a merge that bypassed branch protection. The forge's
// rules can no longer be met after the merge, so an approval by comment takes their place.
func (r *Rollout) BypassRefusals(status forge.MergeStatus, c MergeConsent, approvers Approvers, selected []string) []problem.Notice {
	if !r.ChecksBypass(selected) || r.Members.hasApprovalByComment(c, approvers, selected) {
		return nil
	}

	var out refusals
	for _, rule := range status.Unmet {
		out.add(LayerReview, approveMergeHint, "branch protection requires %s", rule)
	}
	var unmet []string
	for _, check := range status.Checks {
		// Ignore Assize's own checks. After the merge, those on the commit may have been written for a push or for
		// another pull request.
		if check.Required && check.State != forge.Success && !strings.HasPrefix(check.Name, require.CheckPrefix) {
			unmet = append(unmet, check.Name)
		}
	}
	out.addForChecks(unmet, unmetChecks{}, problem.Notice{Summary: "branch protection requires checks that have not passed", Hint: approveMergeHint})
	return out
}
