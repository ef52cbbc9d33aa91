package gitlab

import (
	"context"
	"slices"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// ForeseeMerge implements [forge.AutoMerger]. GitLab exempts no account from a rule. It names only one reason why a
// merge is blocked, so this looks for those that missing approvals or the pipeline may hide.
func (c client) ForeseeMerge(ctx context.Context, pr forge.PullRequest, method string, status forge.MergeStatus) (forge.MergeOutlook, error) {
	outlook := forge.MergeOutlook{Unmet: slices.Clone(status.Unmet)}
	project, err := c.readProject(ctx)
	if err != nil {
		return outlook, err
	}
	m, res, err := c.api.MergeRequests.GetMergeRequest(c.project, int64(pr.Number), &gl.GetMergeRequestsOptions{IncludeDivergedCommitsCount: new(true)}, gl.WithContext(ctx))
	if err != nil {
		return outlook, c.convertError(res, err)
	}
	add := func(isUnmet bool, entry string) {
		if isUnmet && !slices.Contains(outlook.Unmet, entry) {
			outlook.Unmet = append(outlook.Unmet, entry)
		}
	}
	isLinear := project.MergeMethod == gl.FastForwardMerge || project.MergeMethod == gl.RebaseMerge
	add(!m.User.CanMerge, forge.MayNotMerge)
	add(method == "rebase" && project.MergeMethod == gl.NoFastForwardMerge, forge.OtherMethod)
	add(method != "squash" && project.SquashOption == gl.SquashOptionAlways, forge.OtherMethod)
	add(isLinear && m.DivergedCommitsCount > 0, unmetRules["need_rebase"])
	add(project.OnlyAllowMergeIfAllDiscussionsAreResolved && !m.BlockingDiscussionsResolved, unmetRules["discussions_not_resolved"])

	approvals, res, err := c.api.MergeRequestApprovals.GetConfiguration(c.project, m.IID, gl.WithContext(ctx))
	if err != nil || approvals.ApprovalsLeft == 0 {
		return outlook, c.convertError(res, err)
	}
	outlook.Approval = unmetRules["not_approved"]
	outlook.Account = c.connection.Account
	add(true, outlook.Approval)
	outlook.NoApproval, err = c.checkOwnApproval(ctx, approvals)
	return outlook, err
}

// checkOwnApproval returns the [forge.MergeOutlook.NoApproval] of a merge request that lacks approvals.
func (c client) checkOwnApproval(ctx context.Context, approvals *gl.MergeRequestApprovals) (string, error) {
	switch {
	case approvals.ApprovalsLeft > 1:
		return forge.SeveralApprovals, nil
	case !approvals.UserCanApprove:
		return forge.NotAnApprover, nil
	}
	settings, res, err := c.api.Projects.GetApprovalConfiguration(c.project, gl.WithContext(ctx))
	switch {
	case err != nil:
		return "", c.convertError(res, err)
	case !settings.ResetApprovalsOnPush:
		return forge.KeepsApprovals, nil
	case settings.RequireReauthenticationToApprove || approvals.RequirePasswordToApprove:
		return "an approval needs a password, which Assize's account lacks", nil
	}
	return "", nil
}

// Approve implements [forge.AutoMerger]. An approval has no text on GitLab.
func (c client) Approve(ctx context.Context, pr forge.PullRequest, _ string) error {
	_, res, err := c.api.MergeRequestApprovals.ApproveMergeRequest(c.project, int64(pr.Number), &gl.ApproveMergeRequestOptions{SHA: &pr.Head}, gl.WithContext(ctx))
	return c.convertError(res, err)
}

// WithdrawApproval implements [forge.AutoMerger].
func (c client) WithdrawApproval(ctx context.Context, number int, _ string) error {
	res, err := c.api.MergeRequestApprovals.UnapproveMergeRequest(c.project, int64(number), gl.WithContext(ctx))
	return forgehttp.IgnoreNotFound(c.convertError(res, err)) // GitLab answers 404 if the account has not approved
}
