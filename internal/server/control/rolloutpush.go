package control

import (
	"context"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const appliedKeysMax = 100

// ApplyRollout queues an apply of the default branch's stacks, or of the named ones.
func (c *Control) ApplyRollout(ctx context.Context, who identity.Principal, in v1.ApplyRollout) error {
	if n := len(in.Stacks) + len(in.Releases) + len(in.Environments); n > appliedKeysMax {
		return problem.New(api.Invalid, "%d stacks, releases and environments are named; the limit is %d", n, appliedKeysMax).WithHint("name none to apply all")
	}
	if err := run.ValidateText("environment", strings.Join(in.Environments, " ")); err != nil {
		return err
	}
	return c.Update(ctx, func(u *postgres.Update) error {
		return u.CommandPush(ctx, who, in.Rollout, hosted.Command{Verb: "apply", Stacks: in.Stacks, Releases: in.Releases, Environments: in.Environments})
	})
}

// ApproveRollout queues an approval of the default branch's plans, and approves the runs of the
// stacks that require approvals of their own.
func (c *Control) ApproveRollout(ctx context.Context, who identity.Principal, id string) error {
	var runs []*postgres.Run
	err := c.Update(ctx, func(u *postgres.Update) (err error) {
		if err := u.CommandPush(ctx, who, id, hosted.Command{Verb: "approve"}); err != nil {
			return err
		}
		runs, err = runsWithApprovalRule(ctx, &u.View, who, id)
		return err
	})
	if err != nil {
		return err
	}
	var refused error
	for _, r := range runs {
		_, err := c.ApproveRun(ctx, who, r.ID, r.Warrant.Binding.Plan, "")
		if err != nil && problem.Code(err) != api.Refused {
			return err
		}
		if err != nil && refused == nil {
			refused = problem.New(api.Refused, "your approval of the rollout does not count for the approval rule of stack %s: %w", r.Rollout.Key, err).
				WithHint("ask an eligible reviewer to approve the rollout")
		}
	}
	return refused
}

func runsWithApprovalRule(ctx context.Context, v *postgres.View, who identity.Principal, id string) (runs []*postgres.Run, _ error) {
	x, _, err := v.Rollout(ctx, who, id)
	if err != nil {
		return nil, err
	}
	for _, m := range x.Members {
		if m.Run == "" || !m.Is(api.StackPlanned) {
			continue
		}
		r, err := v.Run(ctx, who, m.Run, identity.RunApply)
		if err != nil {
			return nil, err
		}
		if r.Stage.Reviewable() && r.Now.Rule.Required > 0 {
			runs = append(runs, r)
		}
	}
	return runs, nil
}
