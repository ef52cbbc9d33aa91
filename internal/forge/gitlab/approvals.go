package gitlab

import (
	"context"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
)

// Reviews returns the current approvals. They name no commit and outlast a push, so each is dated against the versions.
func (c client) Reviews(ctx context.Context, number int) (all []forge.Review, _ error) {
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
