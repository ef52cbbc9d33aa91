package gitlab

import (
	"context"
	"slices"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// Reviews returns the current approvals, and then the current requests for changes.
func (c client) Reviews(ctx context.Context, number int) ([]forge.Review, error) {
	all, err := c.listApprovals(ctx, number)
	if err != nil {
		return nil, err
	}

	reviewers, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.MergeRequestReviewer, *gl.Response, error) {
		return c.api.MergeRequests.GetMergeRequestReviewers(c.project, int64(number), gl.WithContext(ctx), gl.WithOffsetPaginationParameters(page.Page))
	})
	for _, r := range reviewers {
		if r.State != "requested_changes" || r.User == nil {
			continue
		}
		// A request for changes revokes its author's approval, so an approval that is still listed is newer than the
		// request.
		if !slices.ContainsFunc(all, func(approval forge.Review) bool { return approval.AuthorID == r.User.ID }) {
			all = append(all, forge.Review{Author: r.User.Username, AuthorID: r.User.ID, State: forge.ChangesRequested, Standing: true})
		}
	}
	return all, forgehttp.IgnoreNotFound(err) // an old server lacks the endpoint
}

// listApprovals returns a merge request's current approvals. GitLab's approvals name no commit and outlast a push, so
// each approval's commit is inferred from the times of the merge request's diff versions.
func (c client) listApprovals(ctx context.Context, number int) (all []forge.Review, _ error) {
	approvals, res, err := c.api.MergeRequestApprovals.GetConfiguration(c.project, int64(number), gl.WithContext(ctx))
	if err != nil || len(approvals.ApprovedBy) == 0 {
		return nil, c.convertError(res, err)
	}
	versions, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.MergeRequestDiffVersion, *gl.Response, error) {
		return c.api.MergeRequests.GetMergeRequestDiffVersions(c.project, int64(number), &gl.GetMergeRequestDiffVersionsOptions{ListOptions: page}, gl.WithContext(ctx))
	})
	if err != nil {
		return nil, err
	}

	var heads []forge.Version
	for _, v := range versions {
		heads = append(heads, forge.Version{Head: v.HeadCommitSHA, Created: timeOf(v.CreatedAt)})
	}
	for _, a := range approvals.ApprovedBy {
		if a.User != nil {
			r := forge.StandingApproval(a.User.Username, timeOf(a.ApprovedAt), heads)
			r.AuthorID = a.User.ID
			all = append(all, r)
		}
	}
	return all, nil
}
