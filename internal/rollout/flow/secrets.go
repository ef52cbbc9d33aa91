package flow

import (
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// WithholdsSecrets reports whether the rollout's plans must run without any secret, because the
// pull request is not approved yet (docs/reference/secrets.md#withholding-secrets-until-approval).
func (st *State) WithholdsSecrets() bool {
	return st.Repository.WithholdsSecrets && st.plansUnreviewedCode()
}

// WithholdsUnchosenSecrets reports whether the rollout's plans may get only the secrets that were chosen for pull requests.
func (st *State) WithholdsUnchosenSecrets() bool {
	return !st.Repository.SharesSecrets && !st.Repository.WithholdsSecrets && st.plansUnreviewedCode()
}

func (st *State) plansUnreviewedCode() bool {
	return st.Kind == v1.RolloutPullRequest && !st.Rollout.PlanApproved
}

// releaseSecrets lets the stacks that wait for secrets try again, once the pull request is approved or the repository's
// setting changes.
func (st *State) releaseSecrets() {
	st.Rollout.ReleaseSecrets(func(m *hosted.Member) bool {
		if len(m.WithheldSecrets) > 0 {
			return st.WithholdsUnchosenSecrets()
		}
		return st.WithholdsSecrets()
	})
}

// requireSecretsApproval adds a refusal if the repository withholds secrets and the pull request has no approval.
// Without that refusal, a pull request whose stacks require no approval could get the apply-only variables by applying.
func (st *State) requireSecretsApproval(refusals []problem.Notice, selected []string) []problem.Notice {
	if !st.Repository.WithholdsSecrets || st.Rollout.Members.HasApproval(st.counted.approvers, selected) ||
		problem.HasNotice(refusals, hosted.ApprovalsMissing) {
		return refusals
	}
	message := "this repository withholds secrets until the pull request is approved"
	if len(st.Rollout.Voided) > 0 {
		message += ", and earlier approvals no longer count because a plan has changed"
	}
	return append(refusals, problem.Notice{Code: hosted.ApprovalsMissing, What: hosted.LayerReview, Message: message, Hint: st.Rollout.ReviewHint()})
}

// MayReadOtherState reports whether a stack's plan could read another stack's state, and so must wait while secrets are
// withheld. A state holds the secrets that its stack was given or has read, and masking cannot stop code that encodes them.
// shared means that the server shares other states with the stack, and hasState that the server holds a state for the stack.
func (st *State) MayReadOtherState(m *hosted.Member, shared, hasState bool) bool {
	// A new stack can find an existing state: that of a deleted stack, or of the workspace that the new stack names.
	inherited := m.Added && hasState
	hasOtherUser := shared || inherited || m.SharesState
	changesState := m.MovedFrom != "" || m.LeavesState
	// A stack with an unmerged apply counts as reading outputs, because the base branch no longer tells what that stack has read.
	readsOutputs := len(m.Upstream) > 0 || st.Stacks[m.Key].Applied
	return hasOtherUser || changesState || readsOutputs
}
