package pullrequest

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// observeSubject reads what has happened on the server to a pull request or branch since its last reconciliation.
func (p *pass) observeSubject(ctx context.Context) error {
	if err := p.openLedger(ctx); err != nil {
		return err
	}
	p.state.Recover(p.subject.Resumed, p.subject.Abandoned)
	if err := p.observeRollout(ctx); err != nil {
		return err
	}
	p.state.Requests.NoteStarter(p.state.Rollout, p.state.Commands)
	if p.state.Kind == v1.RolloutPullRequest {
		p.state.CompleteOperations()
	}
	return nil
}

// observeRollout updates the rollout from the database: its runs, locks and named checks.
func (p *pass) observeRollout(ctx context.Context) error {
	r := p.state.Rollout
	if err := p.stacks.readStacks(ctx); err != nil || r == nil || r.Retired() {
		return err
	}
	runs, err := p.Store.RolloutRuns(ctx, r.ID)
	if err != nil {
		return err
	}

	applying := len(r.Keys(api.StackApplying)) > 0
	if err := p.readRuns(ctx, p.state.SelectChangedRuns(runs)...); err != nil {
		return err
	}
	if err := p.plans.observeDestroyPreview(ctx, runs); err != nil {
		return err
	}
	if err := p.plans.observeBasePlans(ctx, runs); err != nil {
		return err
	}
	if applying { // read the stacks again, since an apply may have been granted in the meantime
		if err := p.stacks.readStacks(ctx); err != nil {
			return err
		}
	}

	for _, read := range []func(context.Context) error{p.plans.observeTies, p.plans.observeNamedChecks, p.stacks.readTakeovers, p.observeQueue} {
		if err := read(ctx); err != nil {
			return err
		}
	}
	p.state.SettleRuns()
	return p.plans.suggestMoves(ctx)
}

func (p *pass) readRuns(ctx context.Context, members ...*hosted.Member) error {
	if len(members) > 0 {
		defer trimDiffs(p.state.Rollout)
	}
	for _, m := range members {
		x, err := p.Control.Run(ctx, postgres.Server(), m.Run)
		if err == nil && m.HasNewPlan(&x.Remote) {
			err = p.plans.observePlan(ctx, m, x)
		}
		if err != nil {
			return err
		}
		p.readClock()
		p.state.ObserveRun(m, &x.Remote, x.Now)
	}
	return nil
}

// observeWaits records why each of the rollout's runs is waiting.
func (p *pass) observeWaits(ctx context.Context, paused map[string]error) (err error) {
	var waits map[string]wait.Wait
	if len(p.state.Rollout.Keys(v1.StackPlanning, api.StackApplying)) > 0 {
		waits, err = p.Store.RunWaits(ctx, p.state.Rollout.ID)
	}
	for _, m := range p.state.Rollout.Members {
		if refusal := paused[m.Key]; refusal != nil {
			m.SetWait(wait.Wait{Cause: wait.Paused, Message: refusal.Error(), Hint: problem.Hint(refusal)})
		} else {
			m.SetWait(waits[m.Run])
		}
	}
	return err
}

// observePauses finds the pauses that an apply of the rollout's plans would have to wait for.
func (p *pass) observePauses(ctx context.Context) (err error) {
	r := p.state.Rollout
	var pauses []v1.Pause
	if stacks := r.ListAwaitingRequest(); len(stacks) > 0 {
		if pauses, err = p.Store.ApplyPauses(ctx, stacks); err != nil {
			return err
		}
	}
	r.ObservePauses(pauses)
	return nil
}

// observeOverlaps names the other pull requests that change the same resources.
func (p *pass) observeOverlaps(ctx context.Context) error {
	if p.state.Rollout.Selected != nil || len(p.state.Rollout.Keys(v1.StackPending, v1.StackPlanning, api.StackApplying)) > 0 {
		return nil
	}
	overlaps, err := p.Store.Overlaps(ctx, p.state.Rollout, p.state.ListTouches())
	byKey := map[string][]int{}
	for _, o := range overlaps {
		for _, touch := range o.Touches {
			if key, _, resource := strings.Cut(touch, "\n"); resource {
				byKey[key] = slices.Compact(append(byKey[key], o.PullRequest))
			}
		}
	}
	p.state.Rollout.ObserveOverlaps(byKey)
	return err
}
