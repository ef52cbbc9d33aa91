package pullrequest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

// advanceRuns starts and stops runs. It acts only on what has been saved, and every action
// can be repeated after a crash.
func (p *pass) advanceRuns(ctx context.Context) error {
	r := p.rollout
	if r == nil || r.Retired() {
		return p.saveSubject(ctx)
	}
	p.releaseSecrets()
	p.haltApply(r.StackRefusals())
	replan, apply := r.NextApplies()
	if len(replan)+len(apply) > 0 {
		if err := p.saveSubject(ctx); err != nil {
			return err
		}
	}
	for _, m := range apply {
		err := p.Store.ChangeRolloutRun(ctx, p.subject, p.applyRequester(), m.Stack, m.Run, func(x *postgres.Run, by run.Actor) {
			if x.Stage.Reviewable() {
				p.recordReview(x.Rollout)
			}
			x.Release(by, x.Now)
		})
		if err != nil {
			return err
		}
		m.Status, m.Events = api.StackApplying, 0
	}
	if err := p.startRuns(ctx, slices.Concat(replan, r.NextPlans())); err != nil {
		return err
	}
	if err := p.observeWaits(ctx); err != nil {
		return err
	}
	if err := p.observeOverlaps(ctx); err != nil {
		return err
	}
	if err := p.saveSubject(ctx); err != nil {
		return err
	}
	if err := p.stopRuns(ctx); err != nil || r.Busy() {
		p.scheduleAfter(p.Poll) // a deleted stack's runs end without an event
		return err
	}
	if p.PullRequest.Merged || p.kind == v1.RolloutPush {
		unlockErr := p.unlockStacks(ctx, p.heldStacks())
		propagateErr := p.propagateToDependents(ctx)
		return cmp.Or(unlockErr, propagateErr)
	}
	return p.propagateToDependents(ctx)
}

func (p *pass) startRuns(ctx context.Context, members []*rollout.Member) error {
	outputs := preview.Pending{} // shared, because many stacks read the same few
	for _, m := range members {
		switch err := p.startRun(ctx, m, outputs); {
		case err == nil:
			m.Error = ""
		case errors.Is(err, control.ErrSecretsWithheld) && m.Is(v1.StackPending):
			m.Error, m.Requires.Secrets = "", true
		case problem.Code(err) == api.Refused: // runs are paused; a later pass tries again
			m.Error = control.Describe(err)
		case control.Retryable(err):
			return err
		default:
			m.Status, m.Error, m.Run = api.StackFailed, control.Describe(err), ""
			p.scheduleAfter(1) // its dependents are now blocked
		}
	}
	return nil
}

// startRun plans a stack for the first time, after a deferral, or again during an apply.
func (p *pass) startRun(ctx context.Context, m *rollout.Member, outputs preview.Pending) error {
	r, deferred := p.rollout, m.Is(api.StackDeferred)
	replan := !m.Is(v1.StackPending) && r.Selected != nil
	k, err := stack.ParseKey(m.Key)
	if err != nil {
		return err
	}
	if err := p.checkStateFile(ctx, m); err != nil {
		return err
	}
	if err := p.withholdOtherStates(ctx, m); err != nil {
		return err
	}
	n := control.NewRun{Key: fmt.Sprintf("%s/%d", r.ID, m.Plans), Changed: r.Changed, Ignores: r.Ignores,
		Request: run.Request{Source: run.FromRollout, Commit: r.Commit, Repository: r.Repository, Message: r.Title()},
		Rollout: &postgres.RolloutInputs{Archive: cmp.Or(m.Archive, r.Archive), Directory: k.Path, Tool: m.Tool, Policies: m.Policies, Membership: run.Membership{
			ID: r.ID, Key: m.Key, Mode: "plan", Executor: p.repository.Executor, Environment: m.Environment, Wave: m.Wave,
			PullRequest: p.PullRequest.Number, Branch: r.Branch, StateFile: rollout.StateFile(m.State), Upstream: m.Upstream, SensitiveReads: m.SensitiveReads,
			FormerInputs: m.FormerInputs, CheckSecrets: m.CheckSecrets, ShowValues: !m.SummaryOnly}}}
	switch {
	case replan:
		n.Rollout.Mode = "apply"
	case r.Kind == v1.RolloutDrift:
		n.Rollout.Mode, n.Source = "drift", run.FromDrift
	case !deferred:
		if n.Upstream, err = p.plannedOutputs(ctx, m, outputs); err != nil {
			return err
		}
	}
	applyOperation(&n, m)
	if m.Linked { // it runs where its other runs do
		n.Rollout.Linked, n.Rollout.Executor = true, forge.Sandbox
	}
	n.SavePlan = r.Appliable() && n.Upstream == nil && !m.Linked
	n.PlanOnly = !n.SavePlan
	n.WithholdSecrets = p.withholdsSecrets()
	x, err := p.Control.CreateRun(ctx, postgres.Server(), m.Stack, n)
	if err != nil {
		return err
	}
	m.Reviewed, m.Replanned, m.PlannedAt, m.Plans = m.Run, replan, r.Applies, m.Plans+1
	m.WasDeferred = deferred
	if deferred {
		m.Reviewed = ""
	}
	m.Run, m.RunURL, m.Status, m.Events, m.RunBlockers = x.ID, p.Control.RunURL(x), v1.StackPlanning, 0, nil
	m.Diagnostics, m.DiagnosticsOmitted, m.Apply, m.SkipReason = nil, 0, nil, ""
	m.Cost, m.Sections = nil, nil
	for _, warning := range commits.RunWarnings(r, x.Policies) {
		if !slices.Contains(r.Warnings, warning) {
			r.Warnings = append(r.Warnings, warning)
		}
	}
	if x.NeedsAttempt() == "" {
		p.scheduleAfter(1) // an earlier pass created it
	}
	return nil
}

// plannedOutputs returns the unapplied outputs that a stack reads, or nil.
func (p *pass) plannedOutputs(ctx context.Context, m *rollout.Member, cache preview.Pending) (json.RawMessage, error) {
	pending := preview.Pending{}
	for _, key := range m.Reads {
		upstream := p.rollout.Member(key)
		if upstream == nil || !upstream.NewOutputs || upstream.Is(api.StackApplied, api.StackUnchanged) {
			continue
		}
		if _, cached := cache[key]; !cached {
			release, err := p.Control.Heavy(ctx)
			if err != nil {
				return nil, err
			}
			planned, err := p.readPlan(ctx, upstream.Run)
			release()
			if err != nil {
				return nil, err
			}
			cache[key] = preview.PendingStack{State: upstream.State.Address(), Outputs: planned.OutputsAfter()}
		}
		pending[key] = cache[key]
	}
	if len(pending) == 0 {
		return nil, nil
	}
	return json.Marshal(pending)
}

// stopRuns ends the runs that the rollout no longer needs, and takes back the queued
// applies of one that has stopped. The grant of an apply wins or loses atomically.
func (p *pass) stopRuns(ctx context.Context) error {
	r, current := p.rollout, map[string]bool{}
	for _, m := range r.Members {
		current[m.Run] = !r.Stale
	}
	runs, err := p.Store.RolloutRuns(ctx, r.ID)
	runs = slices.DeleteFunc(runs, func(x postgres.RolloutRun) bool {
		return x.Stage.Final() || x.Stage.In(run.StageApplying, run.StageUncertain) || current[x.ID] && (!x.Released || r.Selected != nil)
	})
	for i := 0; err == nil && i < len(runs); i++ {
		err = p.Store.ChangeRolloutRun(ctx, p.subject, postgres.Server(), runs[i].Stack, runs[i].ID, func(x *postgres.Run, by run.Actor) {
			if current[x.ID] {
				x.Hold(by, x.Now)
			} else {
				x.Abandon(by, "replaced by a newer plan, or its pull request was closed")
			}
		})
	}
	return err
}
