package pullrequest

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/show"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

// Limits of what a rollout keeps of its plans.
const (
	changesMax   = 200 // per stack
	findingsMax  = 20
	planTextsMax = 50_000 // characters, shared by all stacks
)

// observe updates the rollout from the database: its runs, locks and named checks.
func (p *pass) observe(ctx context.Context) (err error) {
	r := p.rollout
	if p.stacks, err = p.Store.RepositoryStacks(ctx, p.repository.ID); err != nil || r == nil || r.Retired() {
		return err
	}
	if p.PullRequest.Open || p.MergeApply {
		p.observeLocks()
	}
	runs, err := p.Store.RolloutRuns(ctx, r.ID)
	events := map[string]int{}
	for _, x := range runs {
		events[x.ID] = x.Events
	}
	for _, m := range r.Members {
		switch n := events[m.Run]; {
		case err != nil || m.Run == "" || r.Stale && !m.Is(api.StackApplying):
		case n == 0:
			m.Status, m.Error = api.StackFailed, "the stack was deleted on the server"
		case n != m.Events || p.subject.Hinted && len(m.RunBlockers) > 0:
			err = p.observeRun(ctx, m)
		}
	}
	if err != nil {
		return err
	}
	if r.Checks, err = p.Store.NamedChecks(ctx, r); !r.Stale {
		p.halt(r.StackRefusals())
	}
	r.NextPlans() // blocked and deferred stacks count as planned
	r.Settle()
	return err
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
	}
	m.RunBlockers = x.ReleaseBlockers(x.Now, time.Now())
	p.rollout.Observe(m, &x.Remote)
	return nil
}

// observePlan summarises a new plan and compares it with the reviewed one.
func (p *pass) observePlan(ctx context.Context, m *rollout.Member, x *postgres.Run) error {
	release, err := p.Control.Heavy(ctx)
	if err != nil {
		return err
	}
	defer release()
	planned, err := p.Control.RolloutPlan(ctx, x)
	verdicts, errResults := p.Control.RunResults(ctx, x)
	if err := cmp.Or(err, errResults); err != nil {
		return err
	}
	findings := report.FindingLines(verdicts)
	m.Summary, m.Changes, m.Findings = &x.Warrant.Summary, p.changesOf(planned), findings[:min(len(findings), findingsMax)]
	if m.Plan, m.Difference = "", ""; !x.HasChanges {
		return nil
	}
	var text strings.Builder
	if room := planTextsMax / len(p.rollout.Members); !m.SummaryOnly && room >= 500 && show.Plan(&text, planned, show.Options{}) == nil {
		m.Plan = page.Clip(text.String(), room)
	}
	prior, pending := x.Before.State, preview.Pending{}
	if x.OwnBackend() && slices.ContainsFunc(planned.Changes, func(c plan.Change) bool { return c.Before != nil }) {
		prior.Lineage = "external"
	}
	pending.Add(stack.Stack{State: m.State}, planned, prior)
	if m.NewOutputs = len(pending) > 0; !m.Replanned {
		m.SinceApproval, err = p.sinceApproval(ctx, m, planned)
		// Planning the same commit again must not stretch its approvals.
		p.Diverged = p.Diverged || m.SinceApproval != "" && (p.approved == nil || p.approved.Head == p.rollout.Head)
		return err
	}
	if m.Difference, err = p.difference(ctx, m, m.Reviewed, planned); m.Difference != "" {
		p.Diverged = true
		p.halt([]api.Refusal{{What: rollout.LayerPlan, Message: "the plan of " + m.Key + " exceeds its preview", Hint: "review the difference; earlier approvals no longer count"}})
	}
	return err
}

func (p *pass) changesOf(planned *plan.Plan) (changes []v1.PlannedChange) {
	add := func(address, action string) {
		changes = append(changes, v1.PlannedChange{Address: page.Clip(page.Visible(address), 300), Action: action})
	}
	if p.kind == v1.RolloutDrift {
		for _, d := range planned.Drift() {
			add(d.Address, d.Action+" ("+string(d.Cause)+")")
		}
		return changes[:min(len(changes), changesMax)]
	}
	for _, destructive := range []bool{true, false} {
		for _, c := range planned.Changes {
			if c.Mode == "managed" && c.Action != plan.NoOp && destructive == (c.Action == plan.Delete || c.Action == plan.Replace) && len(changes) < changesMax {
				add(planned.RedactAddress(c.Address), string(c.Action))
			}
		}
	}
	return changes
}

func (p *pass) readPlan(ctx context.Context, id string) (*plan.Plan, error) {
	x, err := p.Control.Run(ctx, postgres.Server(), id)
	if err != nil {
		return nil, err
	}
	return p.Control.RolloutPlan(ctx, x)
}

func (p *pass) sinceApproval(ctx context.Context, m *rollout.Member, planned *plan.Plan) (string, error) {
	if p.Approved == "" || p.Approved == p.rollout.ID {
		return "", nil
	}
	if p.approved == nil {
		err := p.Store.View(ctx, func(v *postgres.View) (err error) {
			p.approved, _, err = v.Rollout(ctx, postgres.Server(), p.Approved)
			return err
		})
		if err != nil && problem.Code(err) != api.NotFound {
			return "", err
		}
	}
	var reviewed string
	if p.approved != nil && p.approved.Member(m.Key) != nil {
		reviewed = p.approved.Member(m.Key).Run
	}
	return p.difference(ctx, m, reviewed, planned)
}

// difference describes how a plan exceeds that of the reviewed run, or returns "".
func (p *pass) difference(ctx context.Context, m *rollout.Member, reviewedRun string, planned *plan.Plan) (string, error) {
	reviewed, err := p.readPlan(ctx, reviewedRun)
	if err != nil && problem.Code(err) == api.NotFound {
		return "No plan of this stack was reviewed.", nil
	} else if err != nil {
		return "", err
	}
	d, differs := run.CompareReplan(reviewed, planned)
	if differs != nil && !m.SummaryOnly {
		var text strings.Builder
		err := show.Diff(&text, d, show.Options{})
		return page.Clip(text.String(), 4000), err
	}
	if differs == nil && m.Replanned { // unknown values in the preview could hide this
		differs = cmp.Or(run.CompareStateReads(reviewed, planned),
			run.CompareVariables(reviewed, planned, func(name string) bool { return slices.Contains(m.PerMode, name) }))
	}
	if differs != nil {
		return differs.Error(), nil
	}
	return "", nil
}

// observeOverlaps names the other pull requests that change the same resources.
func (p *pass) observeOverlaps(ctx context.Context) error {
	if p.rollout.Settle(); p.rollout.Busy() {
		return nil
	}
	overlaps, err := p.Store.Overlaps(ctx, p.rollout, p.touches())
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
