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
func (st *State) ObserveObjections(listed []forge.Review, users People) error {
	st.Rollout.ChangesRequestedBy = remote.Objectors(users, listed)
	return users.Err()
}

// NeedsMergeStatus reports whether the gate depends on [ReviewFacts].Status now.
func (st *State) NeedsMergeStatus(applies []Command) bool {
	r := st.Rollout
	if !r.NeedsMergeStatus() && !r.ChecksBypass(nil) {
		return false
	}
	applying := r.Selected != nil
	hasWork := len(r.Unapplied())+len(r.Members.SkippedKeys()) > 0
	needsVerdict := len(applies) > 0 || !r.Busy()
	return applying || (hasWork && needsVerdict)
}

func (st *State) observeReviewFacts(facts ReviewFacts, users People) {
	r := st.Rollout
	pr := st.PullRequest
	st.Reviews.count(r, pr, facts, st.listRequesters(), users)
	st.ChecksBlock = facts.Status != nil && len(r.MergeStatusRefusals(*facts.Status, nil)) > 0 && st.Now.Sub(pr.Updated) < checksPollTime
}

// count works out whose approvals count for each stack in this pass. The author cannot approve, and neither can the users who
// requested an operation or, with apply.four_eyes, the users who pushed.
func (rv *Reviews) count(r *remote.Rollout, pr forge.PullRequest, facts ReviewFacts, requesters []string, users People) {
	r.Pushers = listPushers(r, pr.Author, rv.Pushers, facts.Pushers)
	rv.Pushers = rollout.Union(rv.Pushers, r.Pushers)
	rv.counted = &reviewFacts{ReviewFacts: facts}
	rv.counted.standing = listStanding(rv.Ledger, facts.Reviews, users, slices.Concat(requesters, r.Pushers, []string{pr.Author})...)
	rv.counted.approvers, r.Voided = rv.countApprovals(r, pr.Head, rv.counted.standing)
}

// checksPollTime is how long after a pull request's last change its other checks are read
// at every poll. No webhook reports them.
const checksPollTime = time.Hour

// reviewRefusals is the review layer for the selected stacks, or for all if selected is nil.
func (st *State) reviewRefusals(users People, selected []string) []problem.Notice {
	r := st.Rollout
	facts := st.counted
	refusals := r.PullRequestRefusals(st.PullRequest, st.DefaultBranch)
	refusals = append(refusals, st.approvalRefusals(users, selected)...)
	if facts.Status != nil {
		refusals = append(refusals, r.MergeStatusRefusals(*facts.Status, selected)...)
		refusals = append(refusals, r.BypassRefusals(*facts.Status, st.Reviews.mergeConsent(), facts.approvers, selected)...)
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
func (st *State) approvalRefusals(users People, selected []string) []problem.Notice {
	refusals := st.Rollout.ReviewRefusals(users, st.counted.approvers, selected)
	if selected == nil && st.PullRequest.Open {
		refusals = append(refusals, st.Rollout.LoweringRefusals(users, st.counted.approvers)...)
	}
	refusals = st.requireSecretsApproval(refusals, selected)
	if last := len(refusals) - 1; last >= 0 {
		refusals[last].Hint += st.Reviews.explainStanding(st.Rollout, st.PullRequest) + st.Reviews.suggestKeeping(st.Rollout, st.PullRequest)
	}
	return refusals
}

// allowPlans lets the plans start that wait for an approval or a comment. Merged code
// needs neither.
func (st *State) allowPlans() {
	r := st.Rollout
	pr := st.PullRequest
	if r.Head == pr.Head {
		r.PlanApproved = r.PlanApproved || pr.Merged || slices.ContainsFunc(st.counted.standing, st.hasAllCode)
		r.PlanRequested = r.PlanRequested || pr.Merged || st.ForkScanned == pr.Head
	}
}

func (st *State) hasAllCode(e approval.Entry) bool {
	return !slices.ContainsFunc(st.Rollout.Members, func(m *remote.Member) bool { return !e.HasCode(st.Reviews.planOf(st.PullRequest.Head, m)) })
}
