package github

import "context"

// Acknowledge implements [forge.Reactions].
func (c *Client) Acknowledge(ctx context.Context, _ int, comment int64) error {
	_, _, err := c.rest.Reactions.CreateIssueCommentReaction(ctx, c.owner, c.name, comment, "eyes")
	return describeError(err)
}
