package gitlab

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
)

var buildStates = map[forge.CheckState]gl.BuildStateValue{forge.Pending: gl.Pending, forge.Success: gl.Success, forge.Failure: gl.Failed}

// A pipeline has the statuses of one commit and ref. Its ID is 0 if it does not exist yet.
type pipeline struct {
	id          int64
	commit, ref string
}

// listRefs returns the refs of a merge request's pipelines, first the one for a new pipeline.
func listRefs(m *gl.MergeRequest) []string {
	refs := []string{mergeRequestRef(m.IID, "head"), mergeRequestRef(m.IID, "merge")}
	if m.SourceProjectID != m.TargetProjectID { // a fork's branch may have the name of one of the project's
		return refs
	}
	return append([]string{m.SourceBranch}, refs...)
}

// findPipeline returns the one that decides whether a head can be merged.
func (c client) findPipeline(ctx context.Context, m *gl.MergeRequest, head string) (pipeline, error) {
	switch p := m.HeadPipeline; {
	case p == nil || p.ProjectID != m.TargetProjectID:
	case p.SHA == head:
		return pipeline{p.ID, p.SHA, p.Ref}, nil
	case p.Ref == mergeRequestRef(m.IID, "merge"): // it tests the result of the merge
		merge, res, err := c.api.Commits.GetCommit(c.project, p.SHA, nil, gl.WithContext(ctx))
		if err != nil || slices.Contains(merge.ParentIDs, head) {
			return pipeline{p.ID, p.SHA, p.Ref}, c.convertError(res, err)
		}
	}

	// The head pipeline lags behind a push.
	found, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.PipelineInfo, *gl.Response, error) {
		return c.api.Pipelines.ListProjectPipelines(c.project, &gl.ListProjectPipelinesOptions{ListOptions: page, SHA: &head}, gl.WithContext(ctx))
	})
	refs := listRefs(m)
	for _, p := range found { // newest first
		if slices.Contains(refs, p.Ref) {
			return pipeline{p.ID, head, p.Ref}, nil
		}
	}
	return pipeline{commit: head, ref: refs[0]}, err
}

// SetCheck adds a status to the merge request's pipeline. A pipeline of its own could displace one that has failed.
func (c client) SetCheck(ctx context.Context, commit string, check forge.Check) error {
	p := pipeline{commit: commit, ref: check.Branch}
	if check.PullRequest != 0 {
		m, err := c.readMergeRequest(ctx, check.PullRequest)
		if err != nil {
			return err
		}
		if p, err = c.findPipeline(ctx, m, commit); err != nil {
			return err
		}
	}

	// An unfinished status can change only once, from pending to running. The comment has the progress.
	state, title := buildStates[check.State], convertText(check.Title)
	if state == gl.Pending && check.Shared {
		state = gl.Running
	} else if state == gl.Pending {
		title = "Not finished; see Assize's comment, or follow this link"
	}
	return c.postStatus(ctx, p.commit, &gl.SetCommitStatusOptions{State: state, Name: &check.Name, Description: &title,
		TargetURL: omitZero(check.URL), Ref: omitZero(p.ref), PipelineID: omitZero(p.id)})
}

func omitZero[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

func (c client) postStatus(ctx context.Context, commit string, status *gl.SetCommitStatusOptions) error {
	const attempts = 3 // GitLab waits two seconds for its lock on the commit before it reports a conflict
	for attempt := 1; ; attempt++ {
		_, res, err := c.api.Commits.SetCommitStatus(c.project, commit, status, gl.WithContext(ctx))
		switch refused, ok := errors.AsType[*gl.ErrorResponse](err); {
		case ok && (status.State == gl.Pending || status.State == gl.Running) && strings.Contains(refused.Message, "Cannot transition status"):
			return nil
		case !ok || refused.StatusCode != http.StatusConflict || attempt == attempts:
			return c.convertError(res, err)
		}
	}
}
