package github

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (c *Client) actionsService() *gh.ActionsService {
	return c.scopedClient(gh.InstallationPermissions{Actions: new("write")}).Actions
}

// Dispatch implements [forge.Workflows].
func (c *Client) Dispatch(ctx context.Context, file, ref string, inputs map[string]any) (int64, error) {
	send := func(details *bool) (int64, error) {
		run, _, err := c.actionsService().CreateWorkflowDispatchEventByFileName(ctx, c.owner, c.name, file,
			gh.CreateWorkflowDispatchEventRequest{Ref: ref, Inputs: inputs, ReturnRunDetails: details})
		return run.GetWorkflowRunID(), describeError(err)
	}
	id, err := send(new(true))
	// Older GitHub Enterprise Servers reject return_run_details, so retry without it.
	if err != nil && strings.Contains(err.Error(), "return_run_details") {
		id, err = send(nil)
	}
	if code := problem.Code(err); code == api.NotFound || code == api.Refused {
		return 0, fmt.Errorf("%w: %w", forge.ErrRejected, err)
	}
	return id, err
}

// Conclusion implements [forge.Workflows].
func (c *Client) Conclusion(ctx context.Context, id int64) (string, error) {
	run, _, err := c.actionsService().GetWorkflowRunByID(ctx, c.owner, c.name, id)
	if err != nil || run.GetStatus() != "completed" {
		return "", describeError(err)
	}
	return cmp.Or(run.GetConclusion(), "unknown"), nil
}
