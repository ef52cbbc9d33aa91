package flow

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// ReviewFacts are the forge's facts for the gate's review layer.
type ReviewFacts struct {
	Reviews      []forge.Review
	Pushers      []string           // only with apply.four_eyes
	PushersError error              // why Pushers could not be read
	Status       *forge.MergeStatus // nil if the gate does not depend on it now
	StatusError  error              // why Status could not be read
}

type reviewFacts struct {
	ReviewFacts
	standing  []approval.Entry
	approvers remote.Approvers
}

// ObserveObjections notes the standing requests for changes. listed are the reviews as the forge has them.
func (rv Reviews) ObserveObjections(listed []forge.Review, users People) error {
	rv.state.Rollout.ChangesRequestedBy = remote.Objectors(users, listed)
	return users.Err()
}

// NeedsMergeStatus reports whether the gate depends on [ReviewFacts].Status now.
func (rv Reviews) NeedsMergeStatus(applies []Command) bool {
	r := rv.state.Rollout
	if !r.NeedsMergeStatus() && !r.ChecksBypass(nil) {
		return false
	}
	applying := r.Selected != nil
	hasWork := len(r.Unapplied())+len(r.Members.SkippedKeys()) > 0
	needsVerdict := len(applies) > 0 || !r.Busy()
	return applying || (hasWork && needsVerdict)
}

func (rv Reviews) observeReviewFacts(facts ReviewFacts, users People) {
	st := rv.state
	r := st.Rollout
	pr := st.PullRequest
	r.Pushers = rv.listPushers(pr.Author, st.Pushers, facts.Pushers)
	st.Pushers = rollout.Union(st.Pushers, r.Pushers)
	st.review = &reviewFacts{ReviewFacts: facts}
	st.review.standing = listStanding(st.Ledger, facts.Reviews, users, slices.Concat(st.listRequesters(), r.Pushers, []string{pr.Author})...)
	st.review.approvers, r.Voided = rv.countApprovals(st.review.standing)
	st.ChecksBlock = facts.Status != nil && len(r.MergeStatusRefusals(*facts.Status, nil)) > 0 && st.Now.Sub(pr.Updated) < checksPollTime
}

// checksPollTime is how long after a pull request's last change its other checks are read
// at every poll. No webhook reports them.
const checksPollTime = time.Hour

// reviewRefusals is the review layer for the selected stacks, or for all if selected is nil.
func (rv Reviews) reviewRefusals(users People, selected []string) []problem.Notice {
	st := rv.state
	r := st.Rollout
	facts := st.review
	refusals := r.PullRequestRefusals(st.PullRequest, st.DefaultBranch)
	refusals = append(refusals, rv.approvalRefusals(users, selected)...)
	if facts.Status != nil {
		refusals = append(refusals, r.MergeStatusRefusals(*facts.Status, selected)...)
		refusals = append(refusals, r.BypassRefusals(*facts.Status, rv.mergeConsent(), facts.approvers, selected)...)
	}
	if facts.PushersError != nil {
		refusals = append(refusals, problem.Notice{What: remote.LayerReview,
			Message: "apply.four_eyes cannot tell who pushed: " + facts.PushersError.Error(), Hint: "check that the forge lets Assize read the repository's activity"})
	}
	if facts.StatusError != nil {
		refusals = append(refusals, problem.Notice{What: remote.LayerReview,
			Message: "cannot read the checks and branch protection: " + facts.StatusError.Error(), Hint: problem.Hint(facts.StatusError)})
	}
	return refusals
}

// approvalRefusals returns the refusals about approvals. The last one says why an earlier approval does not count.
func (rv Reviews) approvalRefusals(users People, selected []string) []problem.Notice {
	st := rv.state
	refusals := st.Rollout.ReviewRefusals(users, st.review.approvers, selected)
	if selected == nil && st.PullRequest.Open {
		refusals = append(refusals, st.Rollout.LoweringRefusals(users, st.review.approvers)...)
	}
	refusals = rv.requireSecretsApproval(refusals, selected)
	if last := len(refusals) - 1; last >= 0 {
		refusals[last].Hint += rv.explainStanding() + rv.suggestKeeping()
	}
	return refusals
}

// releasePlans lets the plans start that wait for an approval or a comment. Merged code
// needs neither.
func (rv Reviews) releasePlans() {
	st := rv.state
	r := st.Rollout
	pr := st.PullRequest
	if r.Head == pr.Head {
		r.PlanApproved = r.PlanApproved || pr.Merged || slices.ContainsFunc(st.review.standing, rv.hasAllCode)
		r.PlanRequested = r.PlanRequested || pr.Merged || st.ForkScanned == pr.Head
	}
}

func (rv Reviews) hasAllCode(e approval.Entry) bool {
	return !slices.ContainsFunc(rv.state.Rollout.Members, func(m *remote.Member) bool { return !e.HasCode(rv.state.planOf(m)) })
}
