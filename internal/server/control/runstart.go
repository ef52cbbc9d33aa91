package control

import (
	"context"
	"errors"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// triggerRun starts the run of a run trigger. While runs are paused the job is retried.
func (c *Control) triggerRun(ctx context.Context, job postgres.TriggerRun) error {
	_, err := c.CreateRun(ctx, postgres.Server(), job.Stack, NewRun{Key: "trigger/" + job.Source,
		Request: run.Request{Source: run.FromTrigger, Message: "Triggered by " + job.Source, AfterRestore: job.AfterRestore}})
	if err == nil || Retryable(err) || problem.Code(err) == api.Refused {
		return err
	}
	_, err = c.changeRun(ctx, postgres.Server(), job.Source, "", "", func(r *postgres.Run, by run.Actor) error {
		// The comment omits the error, because it describes a stack that the readers of the triggering run may not see.
		return r.Comment(by, "A run trigger could not start a run of the stack "+job.Stack+". To see its name and the reason, run: assize run start "+job.Stack+" --plan-only")
	})
	if err != nil && Retryable(err) {
		return err
	}
	return nil
}

// StartDriftRuns starts a batch of the drift runs that are due.
func (c *Control) StartDriftRuns(ctx context.Context, interval time.Duration) error {
	due, err := c.store.DriftChecks(ctx, interval)
	for _, d := range due {
		_, failed := c.CreateRun(ctx, postgres.Server(), d.Stack, NewRun{Key: "drift/" + d.Last,
			Request: run.Request{Source: run.FromDrift, Message: "Scheduled drift check", PlanOnly: true, RefreshOnly: true}})
		err = errors.Join(err, failed)
	}
	return err
}

// queueUploadedConfiguration starts the run that auto-queue-runs asks for on a remote stack.
func (c *Control) queueUploadedConfiguration(ctx context.Context, who identity.Principal, version postgres.Configuration) error {
	if !version.AutoQueueRuns {
		return nil
	}
	var mode string
	err := c.View(ctx, func(v *postgres.View) (err error) {
		mode, err = v.ExecutionMode(ctx, who, version.Stack.ID)
		return err
	})
	if err == nil && mode != run.ModeLocal {
		_, err = c.CreateRun(ctx, who, version.Stack.ID, NewRun{Key: "upload/" + version.ID,
			Request: run.Request{Source: run.FromUpload, Configuration: version.ID, Message: "New configuration uploaded"}})
	}
	return err
}
