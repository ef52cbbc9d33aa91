package control

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const appliedKeysMax = 100

// ApplyRollout queues an apply of the default branch's stacks, or of the named ones.
func (c *Control) ApplyRollout(ctx context.Context, who identity.Principal, id string, keys []string) error {
	if len(keys) > appliedKeysMax {
		return problem.New(api.Invalid, "%d stacks are named; the limit is %d", len(keys), appliedKeysMax).WithHint("name none to apply all")
	}
	return c.Update(ctx, func(u *postgres.Update) error {
		return u.CommandPush(ctx, who, id, hosted.Command{Verb: "apply", Stacks: keys})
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
