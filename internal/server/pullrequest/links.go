package pullrequest

import (
	"context"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/support/manual"
)

// A linkingClient turns the references to the manual into links, in all text that it writes to the forge.
// The links are added last, so that stored text and its digests do not depend on the server's address.
type linkingClient struct {
	forge.Client
	site manual.Site
}

func (c linkingClient) CreateComment(ctx context.Context, number int, body string) (int64, error) {
	return c.Client.CreateComment(ctx, number, c.site.LinkMarkdown(body, comment.LinkedMax))
}

func (c linkingClient) EditComment(ctx context.Context, number int, id int64, body string) error {
	return c.Client.EditComment(ctx, number, id, c.site.LinkMarkdown(body, comment.LinkedMax))
}

func (c linkingClient) CommentOnIssue(ctx context.Context, number int, body string) error {
	return c.Client.CommentOnIssue(ctx, number, c.site.LinkMarkdown(body, comment.LinkedMax))
}

func (c linkingClient) SaveIssue(ctx context.Context, issue forge.Issue) (int, error) {
	issue.Body = c.site.LinkMarkdown(issue.Body, comment.LinkedMax)
	return c.Client.SaveIssue(ctx, issue)
}

func (c linkingClient) SetCheck(ctx context.Context, commit string, check forge.Check) error {
	check.Summary = c.site.LinkMarkdown(check.Summary, comment.LinkedMax)
	check.Annotations = slices.Clone(check.Annotations)
	for i, a := range check.Annotations {
		check.Annotations[i].Message = c.site.LinkText(a.Message)
	}
	return c.Client.SetCheck(ctx, commit, check)
}

// A reviewLinker returns a new link to the whole review of a rollout, and the time at which the link expires.
type reviewLinker func(ctx context.Context, rollout string) (url string, expires time.Time, _ error)

// addReviewLink returns the sticky comment with a link to the whole review, if the comment was cut and the operator allows it.
// No other comment gets such a link: one about a branch's rollout would show the changes of other pull requests.
func (p *publisher) addReviewLink(ctx context.Context, body string) (string, error) {
	if p.issueReviewLink == nil || !comment.IsCut(body) {
		return body, nil
	}
	url, expires, err := p.issueReviewLink(ctx, p.state.Rollout.ID)
	return comment.WithReviewLink(body, url, expires), err
}
