package github

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Merge implements [forge.Client].
func (c *Client) Merge(ctx context.Context, number int, head, method string) error {
	// Merging a change to a workflow file needs the Workflows permission. An installation may lack it, so fall back to
	// a token without it.
	wanted := gh.InstallationPermissions{Contents: new("write"), PullRequests: new("write"), Workflows: new("write")}
	client, err := c.optionalAPI(ctx, wanted, "write access to Workflows")
	if err != nil && problem.Code(err) == api.Refused {
		wanted.Workflows = nil
		client, err = c.optionalAPI(ctx, wanted, "write access to Contents")
	}
	if err != nil {
		return err
	}

	_, _, err = client.PullRequests.Merge(ctx, c.owner, c.name, number, "", &gh.PullRequestOptions{SHA: head, MergeMethod: method})
	refusal, refused := errors.AsType[*gh.ErrorResponse](err)
	if !refused || refusal.Response.StatusCode >= http.StatusInternalServerError {
		return describeError(err)
	}
	if refusal.Response.StatusCode == http.StatusForbidden && c.mergeStacked(ctx, client, number, head, method) {
		return nil
	}
	return problem.New(api.Refused, "GitHub refused the merge: %.300s", refusal.Message)
}

// mergeStacked merges the lowest pull request of one of GitHub's stacks, which only the asynchronous
// endpoint does. For a higher one, it would also merge those below.
func (c *Client) mergeStacked(ctx context.Context, client *gh.Client, number int, head, method string) (merged bool) {
	pr, _, err := client.PullRequests.Get(ctx, c.owner, c.name, number)
	if err != nil || pr.GetStack().GetPosition() != 1 && pr.GetBase().GetRef() != pr.GetBase().GetRepo().GetDefaultBranch() {
		return false
	}

	request := gh.PullRequestMergeAsyncRequest{SHA: &head, MergeMethod: &method, MergeAction: new("direct_merge")}
	result, _, err := client.PullRequests.MergeAsync(ctx, c.owner, c.name, number, request)
	if accepted, ok := errors.AsType[*gh.AcceptedError](err); ok {
		err = json.Unmarshal(accepted.Raw, &result)
	}

	id := result.GetDetails().GetUUID()
	for try := 0; err == nil && result.GetStatus() == "pending" && try < 8; try++ {
		time.Sleep(time.Duration(try) * 500 * time.Millisecond)
		result, _, err = client.PullRequests.GetMergeAsyncResult(ctx, c.owner, c.name, number, url.PathEscape(id))
	}
	return result.GetStatus() == "merged"
}

// optionalAPI is [Client.scopedClient] for a permission that older Apps lack. GitHub refuses the
// token with 422 in that case.
func (c *Client) optionalAPI(ctx context.Context, p gh.InstallationPermissions, needs string) (*gh.Client, error) {
	_, err := c.app.gitToken(ctx, c.repository.Installation, c.tokenOptions(p))
	if err != nil && strings.Contains(err.Error(), "permissions requested are not granted") {
		return nil, problem.New(api.Refused, "the GitHub App %s lacks %s", c.app.connection.Account, needs).
			WithHint("add that permission in the App's settings, and accept it on the installation")
	}
	return c.scopedClient(p), err
}
