package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file tells apart the reasons why finished plans cannot be applied yet.

// NeedsOverride reports whether a soft-mandatory policy or check denies the stack's plan, and no override lifts the denial.
func (m *Member) NeedsOverride() bool {
	lacksOverride := slices.ContainsFunc(m.RunBlockers, func(b problem.Notice) bool { return b.What == "override" })
	return lacksOverride && m.Is(api.StackPlanned) && !m.IsSkipped()
}

func (members Members) listNeedingOverride() []string {
	return members.matchingKeys((*Member).NeedsOverride)
}

// listDeniedPreviews returns the keys of the stacks with a soft denial that cannot be overridden yet, because their plans cannot be applied.
func (members Members) listDeniedPreviews() []string {
	return members.matchingKeys((*Member).IsDeniedPreview)
}

// IsDeniedPreview reports whether the stack will need an override once it has a plan that can be applied.
func (m *Member) IsDeniedPreview() bool { return m.OnlySoft && m.HasPlan() && !m.IsSkipped() }

// HasFailure reports whether the rollout has failed, or a denial that nobody has overridden holds it back.
func (r *Rollout) HasFailure() bool {
	return r.Status == v1.RolloutFailed || len(r.Members.listNeedingOverride()) > 0
}

// AwaitsReview reports whether an open pull request has clean plans, which lack only what every
// pull request lacks at first: approvals, finished checks, and the other conditions of branch protection.
func (r *Rollout) AwaitsReview() bool {
	isOpen := r.Kind == v1.RolloutPullRequest && !r.isMerged()
	if !isOpen || r.Status != v1.RolloutPlanned || len(r.Blockers) == 0 {
		return false
	}
	if len(r.Unapplied()) == 0 || r.onlyOutdated() {
		return false
	}
	routine := []problem.NoticeCode{ApprovalsMissing, OwnerApprovalMissing, ProtectionUnmet, ChecksPending}
	return !slices.ContainsFunc(r.Blockers, func(n problem.Notice) bool { return !slices.Contains(routine, n.Code) })
}

// awaitsOnlyChecks reports whether unfinished checks are the only blockers.
func (r *Rollout) awaitsOnlyChecks() bool {
	return !slices.ContainsFunc(r.Blockers, func(n problem.Notice) bool { return n.Code != ChecksPending })
}

// MergesUnchanged reports whether apply.auto_merge merges the pull request without an apply, once it is approved. The pull
// request must affect a stack of its own, because Assize has checked nothing in any other pull request.
func (r *Rollout) MergesUnchanged() bool {
	ruleMerges := r.Rules.AutoMerge != "" && r.HasRuleForUnchanged() && r.ApprovalRule.AutoApply
	if (!r.Rules.MergeWhenReady && !ruleMerges) || r.Kind != v1.RolloutPullRequest || !r.Appliable() || r.Stale || r.Status != v1.RolloutPlanned {
		return false
	}
	hasWork := slices.ContainsFunc(r.Members, func(m *Member) bool { return !m.Is(api.StackUnchanged) || m.IsSkipped() })
	return !hasWork && len(r.Members.ownMembers()) > 0
}

// A MergeRequest says what has asked for the automatic merge of a pull request.
type MergeRequest struct {
	Head       string // the head commit that is to be merged, or ""
	OnApproval bool   // an approval is enough, because no stack has changes
}

// ObserveMergeRequest records whether the pull request stays open despite apply.auto_merge.
func (r *Rollout) ObserveMergeRequest(q MergeRequest) {
	r.KeepOpen = r.Rules.AutoMerge != "" && q.Head != r.Head && !q.OnApproval
}
