package dispatch

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// jobReportBytes limits the diagnostics that a job turns into annotations.
const jobReportBytes = 20 << 10

// Resolve returns a dispatch's job matrix. If GitHub's response to the dispatch did not name the workflow run, the
// first workflow run that calls Resolve is bound to the dispatch.
func (e *Executor) Resolve(ctx context.Context, token string, in attempt.Resolve) ([]attempt.Job, error) {
	j, err := e.authenticateJob(ctx, token, in.Dispatch)
	if err := cmp.Or(err, e.checkWorkflowRef(j)); err != nil {
		return nil, err
	}
	if j.dispatch.ID != in.Dispatch {
		return nil, e.invalidToken()
	}
	j.dispatch.Sent, j.dispatch.WorkflowRun = true, j.Run
	if err := e.Store.SaveDispatch(ctx, j.dispatch); err != nil {
		return nil, err
	}
	stored, err := e.Store.FindDispatches(ctx, in.Dispatch)
	if err != nil || len(stored) == 0 {
		return nil, cmp.Or(err, e.invalidToken())
	}
	j.dispatch = stored[0]
	if err := j.checkWorkflowRun(); err != nil {
		return nil, err
	}
	return e.Store.DispatchJobs(ctx, in.Dispatch)
}

// Claim gives a run's queued attempt to a job.
func (e *Executor) Claim(ctx context.Context, token string, in attempt.Claim) (none attempt.JobRun, err error) {
	j, err := e.authenticateJob(ctx, token, in.Run)
	err = cmp.Or(err, j.checkWorkflowRun(), e.checkWorkflowRef(j),
		expectClaim("environment", strings.ToLower(j.Environment), strings.ToLower(j.dispatch.Environment))) // GitHub ignores case
	if err != nil {
		return none, err
	}
	if in.Mode != j.dispatch.Mode {
		return none, problem.New(api.Refused, "the run was dispatched in %s mode", j.dispatch.Mode).WithHint("assize %s --run-id %s", j.dispatch.Mode, in.Run)
	}
	claimed, err := e.Store.ClaimForJob(ctx, j.dispatch.ID, j.jobKey(in), in, e.Timeout)
	if err != nil {
		return none, err
	}
	r, err := e.describeRun(ctx, in.Run)
	if err == nil && !claimed {
		err = problem.New(api.Refused, "the run is not waiting for this job; its status is %s", r.Stage).WithHint("see %s", r.URL)
	}
	return r, err
}

// jobKey returns a key that identifies a job within its workflow run, or "" if there is none.
func (j job) jobKey(claim attempt.Claim) string {
	if j.CheckRun != "" || claim.Job == "" {
		return j.CheckRun
	}
	return fmt.Sprintf("secret:%x", sha256.Sum256([]byte(claim.Job)))
}

// ShowRun describes a run to a job of its dispatch.
func (e *Executor) ShowRun(ctx context.Context, token string, in attempt.ShowRun) (attempt.JobRun, error) {
	j, err := e.authenticateJob(ctx, token, in.Run)
	if err := cmp.Or(err, j.checkWorkflowRun()); err != nil {
		return attempt.JobRun{}, err
	}
	doc, err := e.describeRun(ctx, in.Run)
	// no summary yet; the job asks again after its last phase
	if err != nil || doc.Stage.In(run.StagePlanQueued, run.StageChecking) {
		return doc, err
	}
	if doc.Report, err = e.jobSummary(ctx, in.Run, !doc.ShowLog); err != nil { // a missing summary is no reason to fail the job
		doc.Report = "\nThe server could not read the plan for this summary. See the run.\n"
	}
	return doc, nil
}

func (e *Executor) describeRun(ctx context.Context, id string) (doc attempt.JobRun, err error) {
	r, err := e.Control.Run(ctx, postgres.Server(), id)
	if err != nil {
		return doc, err
	}
	doc = attempt.JobRun{URL: e.Control.RunURL(r), Stage: r.Stage, Error: r.Error, Changes: r.HasChanges || r.UpdatesState, Deferred: r.Rollout.Deferred, Summary: r.Warrant.Summary}
	doc.Drifted = r.Rollout.Mode == "drift" && r.Stage.In(run.StageFinished, run.StageDenied) && r.FoundDrift()
	err = e.Store.View(ctx, func(v *postgres.View) error {
		rollout, _, err := v.Rollout(ctx, postgres.Server(), r.Rollout.ID)
		if err == nil {
			m := rollout.Member(r.Rollout.Key)
			doc.ShowLog = m != nil && !m.SummaryOnly
			reason, report := r.Published(!doc.ShowLog, jobReportBytes)
			doc.Error, doc.Diagnostics = reason, report.Diagnostics
		}
		return err
	})
	return doc, err
}

// Check records the result of a named check that a GitHub Actions job reports. It refuses jobs with a GitHub
// environment: they execute the pull request's code, which must not be able to replace a failed result.
func (e *Executor) Check(ctx context.Context, token string, in attempt.Check) error {
	j, err := e.authenticateJob(ctx, token, in.Run)
	if err := cmp.Or(err, j.checkWorkflowRun()); err != nil {
		return err
	}
	if j.Environment != "" {
		return problem.New(api.Forbidden, "a job with an environment cannot report checks").WithHint("report from a separate job in %s", workflowFile)
	}
	r, err := e.Control.Run(ctx, postgres.Server(), in.Run)
	if err != nil {
		return err
	}
	if r.Request.Destroy && r.Request.PlanOnly { // the job only previews a destroy, and the real plan's job reports again
		return nil
	}
	if r.Rollout.OfBase { // a result for the base branch's code must not count for the pull request
		return nil
	}
	who := postgres.Server()
	who.Name = fmt.Sprintf("%s/actions/runs/%d", j.Repository, j.Run)
	return e.Control.SetNamedCheck(ctx, who, r.Rollout.ID, v1.NamedCheck{Key: r.Rollout.Key, Name: in.Name, Status: in.Status, Summary: in.Summary, URL: in.URL, Details: in.Details})
}

// OpenBinary opens the server's executable for a job on a platform such as Linux-X64.
// The file is no secret; the dispatch ID only keeps strangers from using the bandwidth.
func (e *Executor) OpenBinary(ctx context.Context, dispatch, platform string) (*os.File, error) {
	if found, err := e.Store.FindDispatches(ctx, dispatch); err != nil || len(found) == 0 {
		return nil, cmp.Or[error](err, problem.New(api.NotFound, "dispatch not found"))
	}
	if own := runtime.GOOS + "-" + strings.Replace(runtime.GOARCH, "amd64", "x64", 1); !strings.EqualFold(platform, own) {
		return nil, problem.New(api.Invalid, "the server's binary is for %s, not %.40q", own, platform).WithHint("install assize on the runner's PATH")
	}
	return executable.Open()
}
