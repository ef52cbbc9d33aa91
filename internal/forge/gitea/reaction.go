package gitea

import "context"

func (c client) Acknowledge(ctx context.Context, _ int, comment int64) error {
	return c.callAPI(ctx, "POST", c.repositoryPath("/issues/comments/%d/reactions", comment), object{"content": "eyes"}, nil)
}
