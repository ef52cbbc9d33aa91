package pullrequest

import (
	"context"

	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// offerPlans offers the next rollout the current plans that a push has not affected, so that it can reuse them.
func (p *pass) offerPlans(ctx context.Context, next *hosted.Rollout) error {
	last := p.state.Rollout
	if last == nil || len(last.Reserved) == 0 {
		return nil
	}
	next.TakeOverRuns(last)

	// After a force push, this replica may be unable to fetch the earlier commit. If the commits cannot be compared, no
	// plan is reused and the stacks are planned again.
	planned, err := p.findPlannedCommit(ctx, next)
	if err != nil {
		return err
	}
	if found, err := p.compareWithPlanned(ctx, last, planned); err == nil && !found.ChangesPolicies {
		p.state.OfferPlans(next, found.Members)
	}
	return ctx.Err()
}

// keepPlan reuses a stack's plan from an earlier rollout, instead of starting the new run n, if both have the same
// inputs.
func (p *pass) keepPlan(ctx context.Context, m *hosted.Member, n control.NewRun) (kept bool, _ error) {
	if !p.state.WantsOffered(m) {
		return false, nil
	}
	x, err := p.Control.Run(ctx, postgres.Server(), m.Offered.Run)
	if err != nil || !x.MayBeKept(n.Request, n.Rollout.Membership) {
		return false, err
	}
	if same, err := p.Control.HasSameInputs(ctx, x, n); !same || err != nil {
		return false, err
	}

	err = p.Store.ChangeRolloutRun(ctx, p.subject, postgres.Server(), m.Stack, x.ID, func(x *postgres.Run, by run.Actor) {
		kept = x.KeepFor(by, x.Now, n.Request, n.Rollout.Membership, n.Rollout.Archive)
	})
	if kept && err == nil {
		p.state.Rollout.KeepPlan(m, p.Control.RunURL(x), p.state.Now)
		p.state.ScheduleAfter(1)
	}
	return kept, err
}
