package github

import (
	"context"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// Pushers implements [forge.Client].
func (c *Client) Pushers(ctx context.Context, number int) (logins []string, _ error) {
	pr, _, err := c.rest.PullRequests.Get(ctx, c.owner, c.name, number)
	if err != nil {
		return nil, describeError(err)
	}
	pushes, err := c.listPushes(ctx, pr)
	for _, a := range pushes {
		at := a.GetTimestamp().Time
		open := !at.Before(pr.GetCreatedAt().Time) && (pr.ClosedAt == nil || !at.After(pr.ClosedAt.Time))
		if open && a.ActivityType != "branch_deletion" {
			logins = append(logins, a.GetActor().GetLogin())
		}
	}
	return logins, err
}

// listPushes returns the activity of a pull request's branch, newest first, down to the last entry before the pull
// request was opened. It returns nothing for a fork, whose activity the App cannot read.
func (c *Client) listPushes(ctx context.Context, pr *gh.PullRequest) ([]*gh.RepositoryActivity, error) {
	if pr.GetHead().GetRepo().GetID() != pr.GetBase().GetRepo().GetID() {
		return nil, nil
	}
	contents := c.scopedClient(gh.InstallationPermissions{Metadata: new("read"), Contents: new("read")})
	options := gh.ListRepositoryActivityOptions{Ref: "refs/heads/" + pr.GetHead().GetRef(), PerPage: 100}
	return forgehttp.List(func(int) ([]*gh.RepositoryActivity, bool, error) {
		page, response, err := contents.Repositories.ListRepositoryActivities(ctx, c.owner, c.name, &options)
		if err != nil {
			return nil, false, describeError(err)
		}
		for i, a := range page {
			if a.GetTimestamp().Before(pr.GetCreatedAt().Time) {
				return page[:i+1], false, nil
			}
		}
		options.After = response.After
		return page, response.After != "", nil
	})
}

// BranchPushes implements [forge.Client].
func (c *Client) BranchPushes(ctx context.Context, pr forge.PullRequest) (pushes []forge.Push, _ error) {
	contents := c.scopedClient(gh.InstallationPermissions{Metadata: new("read"), Contents: new("read")})
	options := gh.ListRepositoryActivityOptions{Ref: "refs/heads/" + pr.Branch, PerPage: 100}
	for range forge.PushPagesMax {
		page, response, err := contents.Repositories.ListRepositoryActivities(ctx, c.owner, c.name, &options)
		if err != nil {
			return nil, describeError(err)
		}
		for _, a := range page {
			pushes = append(pushes, forge.Push{Login: a.GetActor().GetLogin(), Before: a.Before, After: a.After, Created: a.ActivityType == "branch_creation"})
		}
		if options.After = response.After; options.After == "" || forge.HasCreation(pushes) {
			break
		}
	}
	return pushes, nil
}
