package gitlab

import (
	"context"
	"errors"
	"net/http"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

const unfinishedTitle = "Not finished; see Assize's comment, or follow this link"

// SetCheck adds a status to the commit's existing pipeline, because a new pipeline for the status could replace a
// failed pipeline as the latest. GitLab then recomputes the pipeline's result from all its statuses
// (docs/reference/forges.md#statuses-in-gitlab-pipelines).
func (c client) SetCheck(ctx context.Context, commit string, check forge.Check) error {
	p, err := c.findCheckedPipeline(ctx, commit, check)
	if err != nil {
		return err
	}
	// A status has created an external pipeline, so that cannot have failed to start.
	if p.ID != 0 && (!p.isExternal() || check.State == forge.Success) {
		statuses, err := c.listStatuses(ctx, p.SHA)
		if err != nil {
			return err
		}
		p.selectStatuses(statuses)
	}

	if p.failedToStart() && p.findStatus(startStatus) == nil {
		record := forge.Check{Name: startStatus, Title: "GitLab could not start this pipeline; correct the cause and run a new one"}
		if err := c.postStatus(ctx, p, record, gl.Failed); err != nil {
			return err
		}
	}

	switch check.State {
	case forge.Pending:
		return c.postPending(ctx, p, check)
	case forge.Success:
		return c.postSuccess(ctx, p, check)
	}
	return c.postStatus(ctx, p, check, gl.Failed)
}

func (c client) findCheckedPipeline(ctx context.Context, commit string, check forge.Check) (pipeline, error) {
	if check.PullRequest == 0 {
		return c.findNewestPipeline(ctx, commit, check.Branch)
	}
	// If a newer pipeline has started in the last seconds, its event has the checks written again. The absence of a
	// pipeline must be current, because a status would then join whichever has started.
	m, err := c.readMergeRequest(forgehttp.AcceptExpired(ctx), check.PullRequest)
	if err == nil && (m.HeadPipeline == nil || m.HeadPipeline.SHA != commit) {
		m, err = c.readMergeRequest(ctx, check.PullRequest)
	}
	if err != nil {
		return pipeline{}, err
	}
	return c.findPipeline(ctx, m, commit)
}

// HidesProgress implements [forge.FixedChecks]; see [client.postPending].
func (client) HidesProgress() bool { return true }

// postPending posts a status that blocks the merge. In a pipeline that GitLab CI runs, the status is "canceled":
// reports, failure mails and approval policies wait for the pipeline to end, and no other state blocks the merge and
// lets the pipeline end without failing it.
func (c client) postPending(ctx context.Context, p pipeline, check forge.Check) error {
	// GitLab lets an unfinished status change only once, from pending to running, so progress is shown in the merge
	// request's comment instead.
	state := gl.Running
	if !check.Shared {
		state, check.Title = gl.Pending, unfinishedTitle
	}
	if p.isExternal() {
		return c.postStatus(ctx, p, check, state)
	}

	last := p.findStatus(check.Name)
	if last != nil && last.Status == "canceled" && last.Description == convertText(check.Title) && last.TargetURL == check.URL {
		return nil // posting the same status again would count towards the pipeline's job limit
	}
	return c.postStatus(ctx, p, check, gl.Canceled)
}

// postSuccess posts a status that no longer blocks the merge. If the project's own jobs should decide the pipeline's
// result and none has started, the status is not a success, so that it cannot pass the pipeline alone.
func (c client) postSuccess(ctx context.Context, p pipeline, check forge.Check) error {
	if p.hasStartedJob() || p.failedToStart() {
		return c.postStatus(ctx, p, check, gl.Success)
	}
	if !p.isExternal() {
		return c.postSkipped(ctx, p, check)
	}

	project, err := c.readProject(forgehttp.AcceptExpired(ctx))
	if err != nil {
		return err
	}
	expected, err := c.expectsJobs(ctx, project, p)
	if err != nil {
		return err
	}
	if !expected {
		return c.postStatus(ctx, p, check, gl.Success)
	}

	check.Title = "Passed, but no CI job has reported on this commit yet"
	if project.AllowMergeOnSkippedPipeline && check.PullRequest != 0 {
		return c.postStatus(ctx, p, check, gl.Canceled)
	}
	return c.postSkipped(ctx, p, check)
}

// postSkipped posts a check as skipped, so that the pipeline's other jobs decide its result, including jobs that start
// later.
func (c client) postSkipped(ctx context.Context, p pipeline, check forge.Check) error {
	// A running status must end before it can be posted as skipped.
	if last := p.findStatus(check.Name); last != nil && last.Status == "running" {
		if err := c.postStatus(ctx, p, check, gl.Canceled); err != nil {
			return err
		}
	}
	return c.postStatus(ctx, p, check, gl.Skipped)
}

func omitZero[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

func (c client) postStatus(ctx context.Context, p pipeline, check forge.Check, state gl.BuildStateValue) error {
	status := &gl.SetCommitStatusOptions{State: state, Name: &check.Name, Description: new(convertText(check.Title)),
		TargetURL: omitZero(check.URL), Ref: omitZero(p.Ref), PipelineID: omitZero(p.ID)}

	// No delay is needed between attempts: GitLab waits two seconds for its lock on the commit before it reports a
	// conflict.
	const attempts = 3
	for attempt := 1; ; attempt++ {
		_, res, err := c.api.Commits.SetCommitStatus(c.project, p.SHA, status, gl.WithContext(ctx))
		switch refused, ok := errors.AsType[*gl.ErrorResponse](err); {
		case ok && (status.State == gl.Pending || status.State == gl.Running) && strings.Contains(refused.Message, "Cannot transition status"):
			return nil
		case ok && state == gl.Skipped && refused.StatusCode == http.StatusBadRequest:
			// Older GitLab versions do not accept the state "skipped".
			return c.postStatus(ctx, p, check, gl.Canceled)
		case !ok || refused.StatusCode != http.StatusConflict || attempt == attempts:
			return c.convertError(res, err)
		}
	}
}
