package flow

import (
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// WithholdsSecrets reports whether the rollout's commit must not get sensitive variables yet
// (docs/reference/secrets.md#withholding-secrets-until-approval).
func (st *State) WithholdsSecrets() bool {
	return st.Repository.WithholdsSecrets && st.Kind == v1.RolloutPullRequest && !st.Rollout.PlanApproved
}

// releaseSecrets ends the wait of stacks whose repository no longer withholds secrets.
func (st *State) releaseSecrets() {
	if st.WithholdsSecrets() {
		return
	}
	for _, m := range st.Rollout.Members {
		m.NeedsSecrets = false
	}
}

// requireSecretsApproval adds to the review layer. Without it, a pull request that needs no
// approval could get the apply-only variables.
func (st *State) requireSecretsApproval(refusals []problem.Notice, selected []string) []problem.Notice {
	if !st.Repository.WithholdsSecrets || st.Rollout.Members.HasApproval(st.counted.approvers, selected) ||
		problem.HasNotice(refusals, remote.ApprovalsMissing) {
		return refusals
	}
	message := "this repository withholds secrets until the pull request is approved"
	if len(st.Rollout.Voided) > 0 {
		message += ", and earlier approvals no longer count because a plan has changed"
	}
	return append(refusals, problem.Notice{What: remote.LayerReview, Message: message, Hint: st.Rollout.ReviewHint()})
}

// MayReadOtherState reports whether a stack's plan could read another stack's state. A state holds the
// secrets that its stack was given or has read, and masking cannot stop code that encodes them.
// shared means that the server shares states with the stack, and hasState that it holds one for it.
func (st *State) MayReadOtherState(m *remote.Member, shared, hasState bool) bool {
	inherited := m.Added && hasState // from a deleted stack, or the workspace that it names
	hasOtherUser := shared || inherited || m.SharesState
	changesState := m.MovedFrom != "" || m.LeavesState
	// After an unmerged apply, the base branch no longer tells what the stack has read.
	readsOutputs := len(m.Upstream) > 0 || st.Stacks[m.Key].Applied
	return hasOtherUser || changesState || readsOutputs
}
