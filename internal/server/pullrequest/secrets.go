package pullrequest

import (
	"context"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/control"
)

// withholdsSecrets reports whether the rollout's commit must not get sensitive variables yet
// (docs/guides/secrets.md#withholding-secrets-until-approval).
func (p *pass) withholdsSecrets() bool {
	return p.repository.WithholdsSecrets && p.kind == v1.RolloutPullRequest && !p.rollout.PlanApproved
}

// withholdOtherStates returns [control.ErrSecretsWithheld] if the plan of unapproved code could
// read another stack's state. A state holds the secrets that its stack was given or has read,
// and masking cannot stop code that encodes them.
func (p *pass) withholdOtherStates(ctx context.Context, m *rollout.Member) error {
	if !p.withholdsSecrets() {
		return nil
	}
	// After an unmerged apply, the base branch no longer tells what the stack has read.
	if m.SharesState || m.MovedFrom != "" || m.LeavesState || len(m.Upstream) > 0 || p.stacks[m.Key].Applied {
		return control.ErrSecretsWithheld
	}
	foreign, err := p.Store.HasSharedStates(ctx, m.Stack)
	if err == nil && !foreign && m.Added { // the state is a deleted stack's, or that of the workspace which it names
		var withState []string
		withState, err = p.Store.KeysWithState(ctx, p.repository.ID)
		foreign = slices.Contains(withState, m.Key)
	}
	if err == nil && foreign {
		return control.ErrSecretsWithheld
	}
	return err
}

// releaseSecrets ends the wait of stacks whose repository no longer withholds secrets.
func (p *pass) releaseSecrets() {
	if p.withholdsSecrets() {
		return
	}
	for _, m := range p.rollout.Members {
		m.Requires.Secrets = false
	}
}

// requireSecretsApproval adds to the review layer. Without it, a pull request that needs no
// approval could get the apply-only variables.
func (p *pass) requireSecretsApproval(refusals []problem.Notice) []problem.Notice {
	if !p.repository.WithholdsSecrets || len(p.review.approvers) > 0 ||
		problem.HasNotice(refusals, rollout.ApprovalsMissing) {
		return refusals
	}
	message := "this repository withholds secrets until the pull request is approved"
	if p.VoidReviews > 0 || p.Diverged {
		message += ", and earlier approvals no longer count because a plan has changed"
	}
	return append(refusals, problem.Notice{What: rollout.LayerReview, Message: message, Hint: p.rollout.ReviewHint()})
}
