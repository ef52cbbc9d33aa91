package control

import (
	"context"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// DriftSelectionMax is the number of stacks whose drift one request can ignore.
const DriftSelectionMax = 500

// listDriftFindings returns what a drift check found, masked as for its page. Other runs have no findings.
func (c *Control) listDriftFindings(ctx context.Context, r *postgres.Run) ([]run.DriftFinding, error) {
	if r.Request.Source != run.FromDrift {
		return nil, nil
	}
	p, err := c.reviewablePlan(ctx, r)
	if err != nil {
		return nil, err
	}
	return run.ListDriftFindings(p, reviewOptions(r, p).Scrub), nil
}

// IgnoreDrift ignores a kind of drift in the stack of each given drift check. If that fails for any stack, nothing is
// changed.
func (c *Control) IgnoreDrift(ctx context.Context, who identity.Principal, organisation string, checks []string, d postgres.DriftIgnore) error {
	return c.changeDriftChecks(ctx, who, organisation, checks, func(u *postgres.Update, check string) error {
		return u.IgnoreDrift(ctx, who, check, d)
	})
}

// UnignoreDrift undoes [Control.IgnoreDrift].
func (c *Control) UnignoreDrift(ctx context.Context, who identity.Principal, organisation string, checks []string, kind run.DriftKind) error {
	return c.changeDriftChecks(ctx, who, organisation, checks, func(u *postgres.Update, check string) error {
		return u.UnignoreDrift(ctx, who, check, kind)
	})
}

func (c *Control) changeDriftChecks(ctx context.Context, who identity.Principal, organisation string, checks []string, change func(*postgres.Update, string) error) error {
	if len(checks) == 0 || len(checks) > DriftSelectionMax {
		return problem.New(api.Invalid, "invalid selection: must have 1 to %d stacks", DriftSelectionMax).WithHint("select the stacks and try again")
	}
	return c.Update(ctx, func(u *postgres.Update) error {
		for _, check := range checks {
			r, err := u.Run(ctx, who, check, identity.RunRead)
			if err != nil {
				return err
			}
			if r.Organisation.ID != organisation {
				return problem.New(api.NotFound, "resource not found, or you do not have access")
			}
			if err := change(u, check); err != nil {
				return err
			}
		}
		return nil
	})
}

// A DriftRevert is the plan that reverts a stack's drift: a run, or else a rollout of its repository.
type DriftRevert struct {
	Run     *postgres.Run
	Rollout string // the rollout's ID; "" if the rollout has not begun yet
}

// RevertDrift plans the configuration that a stack's last drift check used. For a repository's stack, it plans the
// default branch instead, and waits up to wait for that rollout to begin. Neither plan is applied automatically. If the
// configuration does not set what has drifted, the apply only records the drift.
func (c *Control) RevertDrift(ctx context.Context, who identity.Principal, check *postgres.Run, wait time.Duration) (out DriftRevert, err error) {
	if err := c.View(ctx, func(v *postgres.View) error { return checkRevertible(ctx, v, who, check) }); err != nil {
		return out, err
	}
	if check.Rollout != nil {
		out.Rollout, err = c.PlanDefaultBranch(ctx, who, check.Stack.ID, api.Operation{}, wait)
		return out, err
	}
	out.Run, err = c.CreateRun(ctx, who, check.Stack.ID, NewRun{Request: run.Request{Source: run.FromUI, Message: "Revert drift",
		Configuration: check.Request.Configuration, AutoApply: new(false), AllowEmptyApply: true}})
	return out, err
}

func checkRevertible(ctx context.Context, v *postgres.View, who identity.Principal, check *postgres.Run) error {
	if _, err := v.Run(ctx, who, check.ID, identity.RunApply); err != nil {
		return err
	}
	found, _, err := v.StackList(ctx, who, postgres.ListQuery{Organisation: check.Organisation.ID, Stack: check.Stack.ID, Limit: 1})
	if err != nil {
		return err
	}
	// The revert is refused if the stack was applied or checked after this drift check, because planning the check's
	// older configuration would undo that apply too.
	if len(found) == 0 || found[0].LastCheck == nil || found[0].LastCheck.ID != check.ID {
		return problem.New(api.Conflict, "stack %s has been applied or checked again", check.Stack.Name).WithHint("review its current drift")
	}
	if check.Rollout == nil {
		return nil
	}
	r, _, err := v.Rollout(ctx, who, check.Rollout.ID)
	if err == nil && r.EnvBranch.Name != "" {
		return problem.New(api.Conflict, "stack %s is applied from the branch %s", check.Rollout.Key, r.EnvBranch.Name).
			WithHint("comment `assize plan %s` on a pull request into that branch, and apply it", check.Rollout.Key)
	}
	return err
}
