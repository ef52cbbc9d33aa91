package github

import (
	"context"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/internal/forge"
)

// IssueComments implements [forge.Client]. Issues and pull requests share their numbers and comments.
func (c *Client) IssueComments(ctx context.Context, number int) ([]forge.Comment, error) {
	return c.Comments(ctx, number)
}

// CommentOnIssue implements [forge.Client].
func (c *Client) CommentOnIssue(ctx context.Context, number int, body string) error {
	_, err := c.CreateComment(ctx, number, body)
	return err
}

// BranchChecks implements [forge.Client].
func (c *Client) BranchChecks(ctx context.Context, _, commit string) ([]forge.CheckResult, error) {
	wanted := gh.InstallationPermissions{Checks: new("read"), Contents: new("read"), PullRequests: new("read"), Statuses: new("read")}
	client, err := c.optionalAPI(ctx, wanted, "read access to Commit statuses")
	if err != nil {
		return nil, err
	}
	status, _, err := c.readChecks(ctx, client, commit)
	return status.Checks, err
}
