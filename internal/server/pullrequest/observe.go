package pullrequest

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// observeRollout updates the rollout from the database: its runs, locks and named checks.
func (p *pass) observeRollout(ctx context.Context) (err error) {
	r := p.rollout
	if p.stacks, err = p.Store.RepositoryStacks(ctx, p.repository.ID); err != nil || r == nil || r.Retired() {
		return err
	}
	if p.mayApply() {
		p.observeLocks()
	}
	runs, err := p.Store.RolloutRuns(ctx, r.ID)
	events := map[string]int{}
	for _, x := range runs {
		events[x.ID] = x.Events
	}
	applying := len(r.Keys(api.StackApplying)) > 0
	for _, m := range r.Members {
		switch n := events[m.Run]; {
		case err != nil || m.Run == "" || r.Stale && !m.Is(api.StackApplying):
		case n == 0:
			m.Status, m.Error = api.StackFailed, "the stack was deleted on the server"
		case n != m.Events || p.subject.Hinted && (len(m.RunBlockers) > 0 || m.Is(api.StackPlanned) && len(m.Overridden) > 0): // an override expires without an event
			err = p.observeRun(ctx, m)
		case m.Is(api.StackPlanned) && m.Destroys(): // the stack's settings can disallow it without one
			err = p.observeRun(ctx, m)
		}
	}
	if applying && err == nil { // an apply may have been granted since the stacks were read
		p.stacks, err = p.Store.RepositoryStacks(ctx, p.repository.ID)
	}
	p.trimDiffs()
	if err != nil {
		return err
	}
	if err := p.observeTies(ctx); err != nil {
		return err
	}
	err = p.observeNamedChecks(ctx)
	if !r.Stale {
		p.haltApply(r.StackRefusals())
	}
	r.NextPlans() // blocked and deferred stacks count as planned
	applying = r.Selected != nil
	r.Settle()
	if applying && r.Selected == nil && (p.PullRequest.Open || p.MergeApply) {
		p.observeLocks() // a release during the apply counts now
	}
	if err != nil {
		return err
	}
	return p.observeTakeovers(ctx)
}

func (p *pass) observeRun(ctx context.Context, m *rollout.Member) error {
	x, err := p.Control.Run(ctx, postgres.Server(), m.Run)
	if err != nil {
		return err
	}
	if m.Is(v1.StackPlanning) && x.Files[run.FileResults] != "" && !x.Expired {
		if err := p.observePlan(ctx, m, x); err != nil {
			return err
		}
		m.PlanRead = p.System.Now()
		p.newPlans = append(p.newPlans, m.Key)
	}
	m.RunBlockers = x.ReleaseBlockers(x.Now, p.System.Now())
	m.Overridden = x.OverriddenPolicies(x.Now, p.System.Now())
	report.MarkOverridden(m.Findings, m.Overridden)
	p.rollout.Observe(m, &x.Remote)
	return nil
}

// observeWaits records why no agent takes a stack's run.
func (p *pass) observeWaits(ctx context.Context) (err error) {
	var reasons map[string]string
	if len(p.rollout.Keys(v1.StackPlanning, api.StackApplying)) > 0 {
		reasons, err = p.Store.AgentWaits(ctx, p.rollout.ID)
	}
	for _, m := range p.rollout.Members {
		m.Waiting = reasons[m.Run]
	}
	return err
}

// observeOverlaps names the other pull requests that change the same resources.
func (p *pass) observeOverlaps(ctx context.Context) error {
	p.rollout.Settle()
	if p.rollout.Busy() {
		return nil
	}
	overlaps, err := p.Store.Overlaps(ctx, p.rollout, p.listTouches())
	byKey := map[string][]int{}
	for _, o := range overlaps {
		for _, touch := range o.Touches {
			if key, _, resource := strings.Cut(touch, "\n"); resource {
				byKey[key] = slices.Compact(append(byKey[key], o.PullRequest))
			}
		}
	}
	for _, m := range p.rollout.Members {
		m.Overlaps = byKey[m.Key]
	}
	return err
}
