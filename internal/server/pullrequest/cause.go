package pullrequest

import (
	"context"
	"errors"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// readHistory returns what a new run of a stack needs to name the sources of inherited changes.
func (p *planReader) readHistory(ctx context.Context, m *hosted.Member) (_ cause.History, err error) {
	if !p.state.PullRequest.Open {
		return cause.History{}, nil
	}
	if p.baseRecord == nil {
		if p.baseRecord, err = p.subjects.readRecord(ctx, flow.PushSubject(p.state.Rollout.EnvBranch.Name)); err != nil {
			p.baseRecord = nil
			return cause.History{}, err
		}
	}
	return p.state.DescribeHistory(m, p.baseRecord), nil
}

// completeCauses finds a new plan's causes again if its run began before the server had read the base branch's newest
// commit, as it does when a push to that branch has outdated the earlier plan.
func (p *planReader) completeCauses(ctx context.Context, m *hosted.Member, x *postgres.Run, planned *control.ForgePlan) error {
	e := x.DescribeEvidence()
	if e.Reach == nil || e.History.Known {
		return nil
	}
	now, err := p.readHistory(ctx, m)
	if err == nil && now.Known {
		e.History.Known = true
		e.History.BaseUnapplied = now.BaseUnapplied
		planned.Plan = planned.WithCauses(cause.Find(planned.Plan, e))
	}
	return err
}

// startBasePlans plans the base branch for the stacks that an approval rule would otherwise approve.
func (p *pass) startBasePlans(ctx context.Context, users *people) error {
	due, selection := p.state.SelectBasePlans(users)
	if len(due) == 0 || users.Err() != nil {
		return users.Err()
	}
	base, err := p.resolveRollout(ctx, selection)
	if err != nil {
		return err
	}
	for _, m := range due {
		switch err := p.startBasePlan(ctx, m, base); {
		case err == nil:
		case errors.Is(err, postgres.ErrRunsPaused):
			p.state.ScheduleAfter(p.state.Poll)
		case control.Retryable(err):
			return err
		default:
			p.engine.Log.Warn("cannot plan the base branch for an approval rule", "repository", p.state.Repository.Name, "stack", m.Key, "error", err)
			m.FailBasePlan()
		}
	}
	return nil
}

// startBasePlan starts a run that cannot be applied. It has no policies or checks of the repository, reads the present
// outputs of other stacks, and refreshes every object.
func (p *pass) startBasePlan(ctx context.Context, m *hosted.Member, base *hosted.Rollout) error {
	r := p.state.Rollout
	was := base.Member(m.Key)
	if was == nil || was.Unreadable || was.Stack != m.Stack {
		return problem.New(api.Invalid, "the base branch has no usable stack %s: %s", m.Key, base.Error)
	}
	n, err := p.describeRun(was, base)
	if err != nil {
		return err
	}
	n.Key = fmt.Sprintf("%s/base/%d", r.ID, m.BasePlan.Attempts)
	n.Message = r.Title() + ": the base branch, for an approval rule"
	n.PlanOnly = true
	n.Rollout.Policies = nil
	n.Rollout.OfBase = true
	x, err := p.Control.CreateRun(ctx, postgres.Server(), m.Stack, n)
	if err != nil {
		return err
	}
	r.StartBasePlan(m, x.ID)
	if x.NeedsAttempt() == "" {
		p.state.ScheduleAfter(1) // an earlier pass created the run, and it has ended
	}
	return nil
}

// observeBasePlans reads the runs of the base branch's plans that have ended.
func (p *planReader) observeBasePlans(ctx context.Context, runs []hosted.RunProgress) error {
	for _, m := range p.state.SelectEndedBasePlans(runs) {
		x, err := p.Control.Run(ctx, postgres.Server(), m.BasePlan.Run)
		if err != nil {
			return err
		}
		m.ObserveBasePlan(&x.Remote)
	}
	return nil
}

// readComparedPlan returns a stack's plan, and that of the base branch if it is ready. The causes of the first then
// come from comparing the two.
func (p *planReader) readComparedPlan(ctx context.Context, m *hosted.Member) (head, base *plan.Plan, _ error) {
	planned, err := p.readPlan(ctx, m.Run)
	if err != nil || !m.BasePlan.IsReady() {
		return planned.Plan, nil, err
	}
	other, err := p.readPlan(ctx, m.BasePlan.Run)
	if err != nil && problem.Code(err) == api.NotFound {
		m.FailBasePlan()
		return planned.Plan, nil, nil
	} else if err != nil {
		return nil, nil, err
	}
	causes := cause.Find(planned.Plan, cause.Evidence{History: planned.History, Base: other.Plan})
	return planned.WithCauses(causes), other.Plan, nil
}
