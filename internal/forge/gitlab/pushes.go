package gitlab

import (
	"context"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
)

// BranchPushes reads the project's events, which cannot be filtered by branch. A push of many branches at once is
// missing from the result.
func (c client) BranchPushes(ctx context.Context, pr forge.PullRequest) (pushes []forge.Push, _ error) {
	for page := int64(1); page <= forge.PushPagesMax && !forge.HasCreation(pushes); page++ {
		options := &gl.ListProjectVisibleEventsOptions{ListOptions: gl.ListOptions{Page: page, PerPage: 100}, Action: new(gl.PushedEventType)}
		events, res, err := c.api.Events.ListProjectVisibleEvents(c.project, options, gl.WithContext(ctx))
		if err != nil || len(events) == 0 {
			return pushes, c.convertError(res, err)
		}
		for _, e := range events {
			if d := e.PushData; d.RefType == "branch" && d.Ref == pr.Branch {
				pushes = append(pushes, forge.Push{Login: e.AuthorUsername, Before: d.CommitFrom, After: d.CommitTo, Created: d.Action == "created"})
			}
		}
	}
	return pushes, nil
}
