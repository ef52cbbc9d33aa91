package control

import (
	"context"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CheckRetry returns an error unless a run can be repeated.
func CheckRetry(r *postgres.Run) error {
	switch {
	case !r.Stage.In(run.StageFailed, run.StageDenied, run.StageCanceled, run.StageDiscarded):
		return problem.New(api.Conflict, "only a failed, denied, canceled or discarded run can be retried").WithHint("start a new run")
	case r.Rollout != nil:
		return problem.New(api.Conflict, "the run belongs to a rollout").WithHint("plan the rollout again")
	case r.Request.HasVariables: // a retry would reuse the run's own variables, which only its creator may read
		return problem.New(api.Conflict, "the run was started with variables of its own").WithHint("repeat the command that started it")
	}
	return nil
}

// RetryRun plans a run's configuration again with its options, and with the stack's current
// variables and policies. The new run waits for approval. Repeating the call returns the same run.
func (c *Control) RetryRun(ctx context.Context, who identity.Principal, id string) (*postgres.Run, error) {
	r, err := c.readRun(ctx, who, id, identity.RunPlan)
	if err != nil {
		return nil, err
	}
	if err := CheckRetry(r); err != nil {
		return nil, err
	}
	err = c.View(ctx, func(v *postgres.View) error {
		return v.CheckConfigurationSource(ctx, who, r.Stack.ID, r.Request.Configuration)
	})
	if err != nil {
		return nil, err
	}
	q := r.Request
	q.Source, q.AutoApply, q.Renderer = run.FromUI, new(false), ""
	// These options are not copied from the old run, because the runner records them again for the new run.
	q.Exclude, q.Options = nil, nil
	return c.CreateRun(ctx, who, r.Stack.ID, NewRun{Request: q, Key: "retry/" + id})
}

// AddConfiguration stores a .tar.gz as a configuration of a stack, and returns its ID. Of the argument kind, it uses
// only the flags, such as Speculative.
func (c *Control) AddConfiguration(ctx context.Context, who identity.Principal, stack string, kind postgres.Configuration, archive io.Reader) (string, error) {
	kind.Source, kind.Provisional = "tfe-api", kind.Provisional && !kind.Speculative
	var created postgres.Configuration
	var secret string
	err := c.UpdateStack(ctx, stack, func(u *postgres.Update) (err error) {
		created, secret, err = u.CreateConfiguration(ctx, who, stack, kind)
		return err
	})
	if err != nil {
		return "", err
	}
	return created.ID, c.UploadConfiguration(ctx, created.ID, secret, archive)
}
