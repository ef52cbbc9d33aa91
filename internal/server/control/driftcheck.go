package control

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CheckStackDrift starts a drift check of one stack now, like the runs that [Control.StartDriftRuns] starts on a
// schedule. It refuses a stack that belongs to a repository, because the drift checks of such stacks are started for
// the whole repository.
func (c *Control) CheckStackDrift(ctx context.Context, who identity.Principal, s postgres.Stack) (*postgres.Run, error) {
	err := c.View(ctx, func(v *postgres.View) error {
		inRepository, err := v.InRepository(ctx, who, s.ID)
		if err != nil {
			return err
		}
		if inRepository {
			return problem.New(api.Invalid, "stack %s belongs to a repository", s.Name).WithHint("start a check on the repository's page")
		}
		// A drift check is refused during an apply: the stored state lags behind the real resources, which would be
		// reported as drift.
		applying, _, err := v.Runs(ctx, who, postgres.RunQuery{Stack: s.ID, Stages: []run.Stage{run.StageApplying, run.StageUncertain}, Limit: 1})
		if err == nil && len(applying) > 0 {
			return problem.New(api.Conflict, "an apply of stack %s has not finished", s.Name).WithHint("wait for run %s, or recover it", applying[0].ID)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.CreateRun(ctx, who, s.ID, NewRun{Request: run.Request{Source: run.FromDrift, Message: "Drift check", PlanOnly: true, RefreshOnly: true}})
}
