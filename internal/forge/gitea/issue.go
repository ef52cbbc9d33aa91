package gitea

import (
	"context"

	"github.com/assize-iac/assize/internal/forge"
)

// IssueComments uses the route of pull requests, because they share their numbers and comments with issues.
func (c client) IssueComments(ctx context.Context, number int) ([]forge.Comment, error) {
	return c.Comments(ctx, number)
}

func (c client) CommentOnIssue(ctx context.Context, number int, body string) error {
	_, err := c.CreateComment(ctx, number, body)
	return err
}

func (c client) BranchChecks(ctx context.Context, _, commit string) ([]forge.CheckResult, error) {
	return c.readStatuses(ctx, commit)
}
