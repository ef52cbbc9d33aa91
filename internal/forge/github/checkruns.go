package github

import (
	"cmp"
	"context"
	"slices"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A jobID is the same for a check run and its repeats. A workflow that is triggered again gets
// another suite, so the suite identifies only the runs whose workflow is unknown.
type jobID struct {
	name, event          string
	app, workflow, suite int64
}

// currentRuns returns the check runs that no re-run has replaced, newest first. Name and App do not identify a job: all
// Actions workflows report through one App, and their jobs can share a name.
func (c *Client) currentRuns(ctx context.Context, commit string, runs []*gh.CheckRun) (current []*gh.CheckRun, err error) {
	var workflows map[int64]*gh.WorkflowRun
	disputed := disputedNames(runs)
	if len(disputed) > 0 {
		if workflows, err = c.readWorkflowRuns(ctx, commit); err != nil {
			return nil, err
		}
	}

	slices.SortFunc(runs, func(a, b *gh.CheckRun) int { return cmp.Compare(b.GetID(), a.GetID()) })
	newestSuite := map[jobID]int64{}
	for _, run := range runs {
		id, suite := jobID{name: run.GetName(), app: run.GetApp().GetID()}, run.GetCheckSuite().GetID()
		workflow := workflows[suite]
		switch {
		case !disputed[id.name]: // all runs of this name have the same result, so any of them will do
		case workflow != nil:
			id.workflow, id.event = workflow.GetWorkflowID(), workflow.GetEvent()
		default:
			id.suite = suite
		}

		newest, seen := newestSuite[id]
		counts := !seen
		if !seen {
			newestSuite[id] = suite
		} else if id.workflow != 0 && suite == newest {
			// This check run is either from an earlier attempt of the job, or from a second job with the same name.
			if counts, err = c.isInLatestAttempt(ctx, workflow, run); err != nil {
				return nil, err
			}
		}
		if counts {
			current = append(current, run)
		}
	}
	return current, nil
}

// disputedNames returns the names whose check runs have different results.
func disputedNames(runs []*gh.CheckRun) map[string]bool {
	last, disputed := map[string]*gh.CheckRun{}, map[string]bool{}
	for _, run := range runs {
		name := run.GetName()
		if other := last[name]; other != nil && checkState(other.GetConclusion()) != checkState(run.GetConclusion()) {
			disputed[name] = true
		}
		last[name] = run
	}
	return disputed
}

// readWorkflowRuns returns a commit's workflow runs by check suite, or none if the App may not read them.
func (c *Client) readWorkflowRuns(ctx context.Context, commit string) (map[int64]*gh.WorkflowRun, error) {
	client, err := c.optionalAPI(ctx, gh.InstallationPermissions{Actions: new("read")}, "read access to Actions")
	if err != nil && problem.Code(err) == api.Refused {
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	runs, err := listAll(func(o gh.ListOptions) ([]*gh.WorkflowRun, *gh.Response, error) {
		page, res, err := client.Actions.ListRepositoryWorkflowRuns(ctx, c.owner, c.name, &gh.ListWorkflowRunsOptions{HeadSHA: commit, ListOptions: o})
		return page.GetWorkflowRuns(), res, err
	})
	bySuite := map[int64]*gh.WorkflowRun{}
	for _, run := range runs {
		bySuite[run.GetCheckSuiteID()] = run
	}
	return bySuite, forgehttp.IgnoreNotFound(err) // an Enterprise Server may have no Actions
}

// isInLatestAttempt reports whether a check run belongs to the latest attempt of a workflow run. It relies on a job and
// its check run having the same ID.
func (c *Client) isInLatestAttempt(ctx context.Context, workflow *gh.WorkflowRun, run *gh.CheckRun) (bool, error) {
	client := c.scopedClient(gh.InstallationPermissions{Actions: new("read")})
	jobs, err := listAll(func(o gh.ListOptions) ([]*gh.WorkflowJob, *gh.Response, error) {
		page, res, err := client.Actions.ListWorkflowJobs(ctx, c.owner, c.name, workflow.GetID(), &gh.ListWorkflowJobsOptions{Filter: "latest", ListOptions: o})
		return page.GetJobs(), res, err
	})
	return slices.ContainsFunc(jobs, func(job *gh.WorkflowJob) bool { return job.GetID() == run.GetID() }), err
}
