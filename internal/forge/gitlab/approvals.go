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
	all, hasNew, err := c.listApprovals(ctx, number)
	if err != nil {
		return nil, err
	}
	// A request for changes revokes its author's approval, so an approval that is still listed is newer than the request.
	mayObject := func(u *gl.BasicUser) bool {
		return u != nil && !slices.ContainsFunc(all, func(approval forge.Review) bool { return approval.AuthorID == u.ID })
	}

	// Only a reviewer can request changes. The pass has usually read the merge request, which names the reviewers, but
	// perhaps before a new approval was given.
	if !hasNew {
		m, err := c.readMergeRequest(ctx, number)
		if err != nil || !slices.ContainsFunc(m.Reviewers, mayObject) {
			return all, err
		}
	}

	reviewers, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.MergeRequestReviewer, *gl.Response, error) {
		return c.api.MergeRequests.GetMergeRequestReviewers(c.project, int64(number), gl.WithContext(ctx), gl.WithOffsetPaginationParameters(page.Page))
	})
	for _, r := range reviewers {
		if r.State == "requested_changes" && mayObject(r.User) {
			all = append(all, forge.Review{Author: r.User.Username, AuthorID: r.User.ID, State: forge.ChangesRequested, Standing: true})
		}
	}
	return all, forgehttp.IgnoreNotFound(err) // an old server lacks the endpoint
}

// An approvalKey identifies one approval. A user who revokes an approval and gives it again has made another.
type approvalKey struct {
	project      any
	number       int
	user, millis int64
}

// listApprovals returns a merge request's current approvals, and whether one of them has not been read before. GitLab's
// approvals name no commit and outlast a push, so each approval's commit is inferred from the times of the merge
// request's diff versions. Later versions cannot change the result.
func (c client) listApprovals(ctx context.Context, number int) (all []forge.Review, hasNew bool, _ error) {
	approvals, res, err := c.api.MergeRequestApprovals.GetConfiguration(c.project, int64(number), gl.WithContext(ctx))
	if err != nil {
		return nil, false, c.convertError(res, err)
	}

	var versions []forge.Version
	for _, a := range approvals.ApprovedBy {
		if a.User == nil {
			continue
		}
		c.userIDs.set(a.User.Username, a.User.ID)
		key := approvalKey{c.project, number, a.User.ID, timeOf(a.ApprovedAt).UnixMilli()}
		commit, isKnown := c.approvedCommits.get(key)
		if !isKnown && !hasNew {
			hasNew = true
			if versions, err = c.listVersions(ctx, number); err != nil {
				return nil, false, err
			}
		}

		r := forge.StandingApproval(a.User.Username, timeOf(a.ApprovedAt), versions)
		r.AuthorID = a.User.ID
		if isKnown {
			r.Commit = commit
		} else if r.Commit != "" {
			c.approvedCommits.set(key, r.Commit)
		}
		all = append(all, r)
	}
	return all, hasNew, nil
}

func (c client) listVersions(ctx context.Context, number int) (all []forge.Version, _ error) {
	versions, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.MergeRequestDiffVersion, *gl.Response, error) {
		return c.api.MergeRequests.GetMergeRequestDiffVersions(c.project, int64(number), &gl.GetMergeRequestDiffVersionsOptions{ListOptions: page}, gl.WithContext(ctx))
	})
	for _, v := range versions {
		all = append(all, forge.Version{Head: v.HeadCommitSHA, Created: timeOf(v.CreatedAt)})
	}
	return all, err
}
