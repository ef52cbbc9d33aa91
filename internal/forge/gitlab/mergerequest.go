package gitlab

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

type client struct {
	*host
	repository forge.Repository
	project    any // its ID or path
}

func (h *host) Client(r forge.Repository) forge.Client { return client{h, r, r.RemoteID} }

func (client) Kind() string { return forge.GitLab }

func (c client) readProject(ctx context.Context) (*gl.Project, error) {
	p, res, err := c.api.Projects.GetProject(c.project, nil, gl.WithContext(ctx))
	return p, c.convertError(res, err)
}

func (c client) Remote(ctx context.Context) (forge.Remote, error) {
	p, err := c.readProject(forgehttp.AcceptExpired(ctx))
	if err != nil {
		return forge.Remote{}, err
	}
	if !strings.EqualFold(p.PathWithNamespace, c.repository.Name) {
		return forge.Remote{}, forgehttp.Replaced(c.repository)
	}
	basic := base64.StdEncoding.EncodeToString([]byte(c.connection.Account + ":" + c.Secrets.Token))
	return forge.Remote{URL: c.repository.URL + ".git", Authorization: "Basic " + basic, DefaultBranch: p.DefaultBranch, Private: isPrivate(p)}, nil
}

func isPrivate(p *gl.Project) bool {
	return p.Visibility == gl.PrivateVisibility || p.Visibility == gl.InternalVisibility
}

// HeadRef returns what Git must fetch for a merge request's head. After a merge it returns the head commit instead of
// the ref, because GitLab deletes the ref within 14 days.
func (client) HeadRef(pr forge.PullRequest) string {
	if pr.Merged {
		return pr.Head
	}
	return mergeRequestRef(int64(pr.Number), "head")
}

func mergeRequestRef(iid int64, name string) string {
	return fmt.Sprintf("refs/merge-requests/%d/%s", iid, name)
}

func (c client) readMergeRequest(ctx context.Context, number int) (*gl.MergeRequest, error) {
	m, res, err := c.api.MergeRequests.GetMergeRequest(c.project, int64(number), nil, gl.WithContext(ctx))
	return m, c.convertError(res, err)
}

func isChecking(m *gl.BasicMergeRequest) bool {
	return slices.Contains([]string{"preparing", "unchecked", "checking"}, m.DetailedMergeStatus)
}

func (c client) convertMergeRequest(m *gl.BasicMergeRequest) forge.PullRequest {
	pr := forge.PullRequest{Number: int(m.IID), Title: m.Title, URL: fmt.Sprintf("%s/-/merge_requests/%d", c.repository.URL, m.IID), Author: loginOf(m.Author),
		Head: m.SHA, Branch: m.SourceBranch, Base: m.TargetBranch, Draft: m.Draft, Fork: m.SourceProjectID != m.TargetProjectID, Updated: timeOf(m.UpdatedAt),
		Open: m.State == "opened", Merged: m.State == "merged"}
	if !isChecking(m) {
		pr.Mergeable = new(!m.HasConflicts)
	}
	// A fast-forward merge creates no merge commit, so MergeCommit falls back to the squash commit or the head.
	if pr.Merged {
		pr.MergedBy, pr.MergedAt, pr.MergeCommit = loginOf(m.MergeUser), timeOf(m.MergedAt), cmp.Or(m.MergeCommitSHA, m.SquashCommitSHA, m.SHA)
	}
	return pr
}

func (c client) PullRequest(ctx context.Context, number int) (forge.PullRequest, error) {
	m, err := c.readMergeRequest(ctx, number)
	if err != nil {
		return forge.PullRequest{}, err
	}
	// GitLab locks a merge request while it merges, so the target branch may or may not have the commits yet. Report it
	// as unavailable.
	if m.State == "locked" || m.State == "opened" && m.SHA == "" {
		return forge.PullRequest{}, problem.New(api.Unavailable, "GitLab is still preparing or merging !%d", number)
	}

	pr := c.convertMergeRequest(&m.BasicMergeRequest)
	if m.HeadPipeline != nil && pr.Open {
		pr.Pipeline = m.HeadPipeline.ID
	}
	return pr, nil
}

func (c client) OpenPullRequests(ctx context.Context) (all []forge.PullRequest, _ error) {
	found, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.BasicMergeRequest, *gl.Response, error) {
		return c.api.MergeRequests.ListProjectMergeRequests(c.project, &gl.ListProjectMergeRequestsOptions{ListOptions: page, State: new("opened")}, gl.WithContext(ctx))
	})
	for _, m := range found {
		all = append(all, c.convertMergeRequest(m))
	}
	return all, err
}

// Merge can only choose whether to squash: the method is a setting of the project.
func (c client) Merge(ctx context.Context, number int, head, method string) error {
	p, err := c.readProject(ctx)
	if err != nil {
		return err
	}
	if method == "rebase" && p.MergeMethod == gl.NoFastForwardMerge {
		return problem.New(api.Refused, "the project's merge method does not rebase").WithHint("set apply.auto_merge to merge or squash, or change the method on GitLab")
	}

	options := &gl.AcceptMergeRequestOptions{SHA: &head, Squash: new(method == "squash")}
	_, res, err := c.api.MergeRequests.AcceptMergeRequest(c.project, int64(number), options, gl.WithContext(ctx))
	if res != nil && res.StatusCode == http.StatusMethodNotAllowed {
		return problem.New(api.Refused, "GitLab %w", forge.ErrNotYetMergeable).WithHint("see its merge checks, and the statuses in the pipeline")
	}
	// Drop the error's hint, which is about credentials and does not fit a refused merge.
	if err = c.convertError(res, err); err != nil && problem.Code(err) == api.Refused {
		return problem.New(api.Refused, "%s", err.Error())
	}
	return err
}
