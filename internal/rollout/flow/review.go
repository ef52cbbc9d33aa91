package flow

import (
	"cmp"
	"slices"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ReviewFacts are what the server reads from the forge so that the gate can check a pull request's approvals and branch
// protection.
type ReviewFacts struct {
	Reviews      []forge.Review
	Pushers      []string           // the users who have pushed to the pull request; read only with apply.four_eyes
	PushersError error              // why Pushers could not be read
	Status       *forge.MergeStatus // the pull request's checks and branch protection; nil if the gate does not need them in this pass
	StatusError  error              // why Status could not be read

	// The approval rules at the default branch's tip. They are read only if a rule had approved the merged head; see
	// [State.HasMergedRuleApproval].
	TipRules []settings.ApprovalRule
	// Merge is read only for an approval rule; see [State.NeedsMergeFacts].
	Merge *approvalrule.MergeFacts
}

type reviewFacts struct {
	ReviewFacts
	standing  []approval.Entry
	approvers hosted.Approvers
}

// ObserveObjections stores in the rollout the reviewers whose request for changes still
// stands. listed are the reviews as the forge lists them.
func (st *State) ObserveObjections(listed []forge.Review, users People) error {
	st.Rollout.ObserveObjections(users, listed)
	return users.Err()
}

// NeedsMergeStatus reports whether the gate needs the pull request's checks and branch protection in this pass, so that
// the caller must read [ReviewFacts].Status.
func (st *State) NeedsMergeStatus(applies []Command) bool {
	r := st.Rollout
	if !st.dependsOnMergeStatus() {
		return false
	}
	applying := r.Selected != nil
	hasWork := len(r.Unapplied())+len(r.Members.SkippedKeys()) > 0
	needsVerdict := len(applies) > 0 || !r.Busy()
	return applying || (hasWork && needsVerdict) || st.mayMergeWithoutApply()
}

func (st *State) dependsOnMergeStatus() bool {
	r := st.Rollout
	return st.Kind == v1.RolloutPullRequest && (r.NeedsMergeStatus() || r.ChecksBypass(nil) || slices.ContainsFunc(r.Members, (*hosted.Member).LeavesDestroyToForge))
}

// lacksMergeStatus reports whether plans wait for an apply, and this pass has not asked the forge for a status that they need.
func (st *State) lacksMergeStatus() bool {
	return st.dependsOnMergeStatus() && len(st.Rollout.Unapplied()) > 0 && st.counted.Status == nil && st.counted.StatusError == nil
}

func (st *State) observeReviewFacts(facts ReviewFacts, users People) {
	r := st.Rollout
	pr := st.PullRequest
	st.Reviews.count(r, pr, facts, st.listNonApprovers(), users)
	st.ChecksBlock = facts.Status != nil && len(r.MergeStatusRefusals(*facts.Status, nil)) > 0 && st.Now.Sub(pr.Updated) < checksPollTime
}

// count works out whose approvals count for each stack in this pass. The author cannot approve, and neither can the users who
// requested an operation or, with apply.four_eyes, the users who pushed.
func (rv *Reviews) count(r *hosted.Rollout, pr forge.PullRequest, facts ReviewFacts, requesters []string, users People) {
	pushers := listPushers(r, pr.Author, rv.Pushers, facts.Pushers)
	rv.Pushers = rollout.Union(rv.Pushers, pushers)
	rv.counted = &reviewFacts{ReviewFacts: facts}
	rv.counted.standing = listStanding(rv.Ledger, facts.Reviews, users, slices.Concat(requesters, pushers, []string{pr.Author})...)
	approvers, voided := rv.countApprovals(r, pr.Head, rv.counted.standing)
	rv.counted.approvers = approvers
	r.ObserveCount(pushers, voided)
}

// checksPollTime is how long after a pull request's last update the checks of other tools
// are read at every poll. They must be polled, because no webhook reports them.
const checksPollTime = time.Hour

// reviewRefusals returns the refusals of the gate's review layer, which covers the pull request's status,
// approvals and branch protection. It checks the selected stacks, or all stacks if selected is nil.
func (st *State) reviewRefusals(users People, selected []string) []problem.Notice {
	r := st.Rollout
	facts := st.counted
	refusals := r.PullRequestRefusals(st.PullRequest, st.DefaultBranch)
	refusals = append(refusals, st.approvalRefusals(users, selected)...)
	refusals = append(refusals, r.ObjectionRefusals(st.Reviews.mergeConsent(), facts.approvers, selected)...)
	if facts.Status != nil {
		status := *facts.Status
		if rule, found := st.findReviewingRule(); found && facts.Merge != nil {
			status.Unmet = facts.Merge.WithoutSupplied(rule, status.Unmet)
		}
		refusals = append(refusals, r.MergeStatusRefusals(status, selected)...)
		refusals = append(refusals, r.BypassRefusals(*facts.Status, st.Reviews.mergeConsent(), facts.approvers, selected)...)
		asksForApproval := problem.HasNotice(refusals, hosted.ApprovalsMissing) // a second reason would pass for a second need
		if status.MayNeedApprovals && len(facts.standing) > 0 && !asksForApproval {
			refusals = append(refusals, r.UnseenDestroyRefusals(facts.approvers, selected)...)
		}
	}
	if facts.PushersError != nil {
		refusals = append(refusals, problem.Notice{What: hosted.LayerReview,
			Message: "apply.four_eyes cannot tell who pushed: " + facts.PushersError.Error(), Hint: "check that the forge lets Assize read the repository's activity"})
	}
	if facts.StatusError != nil {
		refusals = append(refusals, problem.Notice{What: hosted.LayerReview,
			Message: "cannot read the checks and branch protection: " + facts.StatusError.Error(),
			Hint:    cmp.Or(problem.Hint(facts.StatusError), "let Assize's account read them") + "; " + hosted.IgnoreProtectionHint})
	}
	return refusals
}

// approvalRefusals returns the refusals about missing approvals. If an earlier approval no
// longer counts, the hint of the last refusal says why.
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

// allowPlans lets the plans start that a stack's settings hold back until the pull request
// is approved or a maintainer comments assize plan. A merged pull request needs neither.
func (st *State) allowPlans() {
	r := st.Rollout
	pr := st.PullRequest
	if r.Head == pr.Head {
		r.AllowPlans(hosted.PlanConsent{
			Approved:  pr.Merged || slices.ContainsFunc(st.counted.standing, st.hasAllCode),
			Requested: pr.Merged || st.ForkScanned == pr.Head,
		})
	}
}

func (st *State) hasAllCode(e approval.Entry) bool {
	return !slices.ContainsFunc(st.Rollout.Members, func(m *hosted.Member) bool { return !e.HasCode(st.Reviews.planOf(st.PullRequest.Head, m)) })
}
