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
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// advanceRuns starts and stops runs. It acts only on what has been saved, and every action
// can be repeated after a crash.
func (p *pass) advanceRuns(ctx context.Context) error {
	r := p.state.Rollout
	if r == nil || r.Retired() {
		return p.saveSubject(ctx)
	}
	replan, apply := p.state.SelectApplies()
	if a := p.state.SelectLateLocks(apply); a != nil {
		if locked, err := p.stacks.lockStacks(ctx, a); err != nil {
			return err
		} else if !locked {
			p.state.HaltWithoutLocks()
			replan = nil
			apply = nil
		}
	}
	if len(replan)+len(apply) > 0 {
		if err := p.saveSubject(ctx); err != nil {
			return err
		}
	}
	for _, m := range apply {
		err := p.Store.ChangeRolloutRun(ctx, p.subject, p.applyRequester(), m.Stack, m.Run, func(x *postgres.Run, by run.Actor) {
			p.state.ReleaseRun(&x.Remote, by, x.Now)
		})
		if err != nil {
			return err
		}
		m.ObserveRelease()
	}
	paused, err := p.startRuns(ctx, slices.Concat(replan, r.NextPlans(), p.state.SelectDuePreviews()))
	if err != nil {
		return err
	}
	if err := p.observeWaits(ctx, paused); err != nil {
		return err
	}
	if err := p.observePauses(ctx); err != nil {
		return err
	}
	if err := p.observeOverlaps(ctx); err != nil {
		return err
	}
	p.state.QueueNotifications()
	if err := p.saveSubject(ctx); err != nil {
		return err
	}
	if err := p.stopRuns(ctx); err != nil || r.Busy() {
		p.state.ScheduleAfter(p.state.Poll) // poll, because the runs of a deleted stack end without an event
		return err
	}
	unlockErr := p.stacks.releaseStacks(ctx, p.state.FinishedLocks())
	propagateErr := p.propagateToDependents(ctx)
	return cmp.Or(unlockErr, propagateErr)
}

// startRuns returns the refusals of the stacks whose runs are paused, by key. A later pass tries them again.
func (p *pass) startRuns(ctx context.Context, members []*hosted.Member) (map[string]error, error) {
	paused := map[string]error{}
	outputs := preview.Pending{} // one cache for all stacks, because many of them read the same few upstream outputs
	for _, m := range members {
		switch err := p.startRun(ctx, m, outputs); {
		case err == nil:
		case errors.Is(err, control.ErrSecretsWithheld) && m.Is(v1.StackPending):
			withheld, _ := errors.AsType[control.WithheldError](err)
			m.AwaitSecrets(withheld.Secrets)
		case errors.Is(err, postgres.ErrRunsPaused):
			m.ObservePause()
			paused[m.Key] = err
		case control.Retryable(err):
			return nil, err
		default:
			m.FailToStart(control.Describe(err))
			p.state.ScheduleAfter(1) // reconcile again at once, because the failed stack's dependents are now blocked
		}
	}
	return paused, nil
}

// startRun plans a stack for the first time, after a deferral, or again during an apply.
func (p *pass) startRun(ctx context.Context, m *hosted.Member, outputs preview.Pending) error {
	r := p.state.Rollout
	deferred := m.Is(api.StackDeferred)
	n, err := p.describeRun(m, r)
	if err != nil {
		return err
	}
	if err := p.checkStates(ctx, m); err != nil {
		return err
	}
	if n.Rollout.History, err = p.plans.readHistory(ctx, m); err != nil {
		return err
	}
	switch {
	case r.IsReplan(m):
		n.Rollout.Mode = "apply"
		if n.Reviewed, err = p.reviewedVariables(ctx, m); err != nil {
			return err
		}
		if err := p.addReviewedReads(ctx, m, &n.Rollout.StackInputs); err != nil {
			return err
		}
	case r.Kind == v1.RolloutDrift:
		n.Rollout.Mode = "drift"
		n.Source = run.FromDrift
	case !deferred:
		if n.Upstream, err = p.plannedOutputs(ctx, m, outputs); err != nil {
			return err
		}
	}
	applyOperation(&n, m)
	if m.Narrow {
		n.Targets = m.ListHoldTargets()
	}
	addCheckInputs(&n, r, m)
	if m.Linked { // a stack with a VCS link is planned where its other runs execute
		n.Rollout.Linked = true
		n.Rollout.Executor = forge.Sandbox
	}
	onlyShown := m.Linked || slices.Contains(r.DestroyPreview.Members, m)
	n.SavePlan = r.Appliable() && n.Upstream == nil && !onlyShown
	n.PlanOnly = !n.SavePlan
	n.Rollout.RecordsDrift = n.SavePlan && p.state.Stacks[m.Key].Drifted
	n.WithholdSecrets = p.state.WithholdsSecrets()
	n.Unreviewed = p.state.WithholdsUnchosenSecrets()
	n.FormerStack = p.state.Stacks[m.MovedFrom].Stack
	n.Rollout.PastMoves = p.state.ListPastMoves(m)
	n.MinimalRefresh = p.state.MayRefreshMinimally(m)
	if kept, err := p.keepPlan(ctx, m, n); kept || err != nil {
		return err
	}

	x, err := p.Control.CreateRun(ctx, postgres.Server(), m.Stack, n)
	if err != nil {
		return err
	}
	r.StartPlan(m, x.ID, p.Control.RunURL(x), p.state.Now)
	for _, warning := range commits.RunWarnings(r, x.Policies) {
		if !slices.Contains(r.Warnings, warning) {
			r.AddWarnings(warning)
		}
	}
	if x.NeedsAttempt() == "" {
		p.state.ScheduleAfter(1) // an earlier pass created the run and it has no work pending, so read its result at once
	}
	return nil
}

// describeRun returns an ordinary plan of a stack for the current rollout, of the commit that source has resolved.
func (p *pass) describeRun(m *hosted.Member, source *hosted.Rollout) (control.NewRun, error) {
	r := p.state.Rollout
	k, err := stack.ParseKey(m.Key)
	if err != nil {
		return control.NewRun{}, err
	}
	return control.NewRun{Key: fmt.Sprintf("%s/%d", r.ID, m.Plans),
		Request: run.Request{Source: run.FromRollout, Commit: source.Commit, Repository: r.Repository, Message: r.Title()},
		Rollout: &postgres.RolloutInputs{Archive: cmp.Or(m.Archive, source.Archive), Directory: k.Path, Tool: m.Tool, Policies: m.Policies, Membership: run.Membership{
			ID: r.ID, Key: m.Key, Mode: "plan", Executor: p.state.Repository.Executor, Environment: m.Environment, Wave: m.Wave,
			PullRequest: p.state.PullRequest.Number, Branch: r.Branch, MergedWith: source.MergedWith, StateFile: hosted.StateFile(m.State), Upstream: m.Upstream,
			StackInputs: m.StackInputs, CheckSecrets: m.CheckSecrets, ShowValues: !m.SummaryOnly}}}, nil
}

// plannedOutputs returns the unapplied outputs that a stack reads, or nil.
func (p *pass) plannedOutputs(ctx context.Context, m *hosted.Member, cache preview.Pending) (json.RawMessage, error) {
	pending := preview.Pending{}
	for _, key := range m.Reads {
		upstream := p.state.Rollout.Member(key)
		if upstream == nil || !upstream.NewOutputs || upstream.Is(api.StackApplied, api.StackUnchanged) {
			continue
		}
		if _, cached := cache[key]; !cached {
			release, err := p.Control.Heavy(ctx)
			if err != nil {
				return nil, err
			}
			planned, err := p.plans.readPlan(ctx, upstream.Run)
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

// addReviewedReads keeps masking the outputs that a stack's current plan has found to be secret. The applies of its
// dependencies may since have removed the marks.
func (p *pass) addReviewedReads(ctx context.Context, m *hosted.Member, inputs *run.StackInputs) error {
	if m.Run == "" {
		return nil
	}
	reviewed, err := p.Control.Run(ctx, postgres.Server(), m.Run)
	if err != nil && problem.Code(err) == api.NotFound { // the later comparison of the two plans reports this
		return nil
	} else if err != nil {
		return err
	}
	inputs.SetDeclarations(inputs.DeclareOutputs().WithFormer(reviewed.Request.Reads))
	return nil
}

// reviewedVariables returns the variable values in a Terragrunt unit's current plan, because its replan keeps some of
// them.
func (p *pass) reviewedVariables(ctx context.Context, m *hosted.Member) (map[string]json.RawMessage, error) {
	if m.Unit == "" || m.Is(api.StackDeferred) {
		return nil, nil
	}
	release, err := p.Control.Heavy(ctx)
	if err != nil {
		return nil, err
	}
	defer release()

	reviewed, err := p.plans.readPlan(ctx, m.Run)
	// no error here: the later comparison of the two plans reports that this one is missing
	if err != nil && problem.Code(err) == api.NotFound {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	values := map[string]json.RawMessage{}
	for name, value := range reviewed.Variables {
		values[name], _ = json.Marshal(value) // decoded JSON always encodes
	}
	return values, nil
}

// stopRuns stops the runs of a rollout that is ending. An apply may be granted at the same moment; either the stop or
// the grant wins, atomically.
func (p *pass) stopRuns(ctx context.Context) error {
	r := p.state.Rollout
	if r.Previous != "" {
		if err := p.stopRunsOf(ctx, r.Previous); err != nil {
			return err
		}
		r.ObservePreviousStops()
	}
	return p.stopRunsOf(ctx, r.ID)
}

func (p *pass) stopRunsOf(ctx context.Context, id string) error {
	runs, err := p.Store.RolloutRuns(ctx, id)
	if err != nil {
		return err
	}
	for _, stop := range p.state.SelectStops(runs) {
		who := postgres.Server()
		if stop.CancelledBy != "" {
			who = postgres.ForgeUser(stop.CancelledBy)
		}
		err := p.Store.ChangeRolloutRun(ctx, p.subject, who, stop.Stack, stop.ID, func(x *postgres.Run, by run.Actor) {
			switch {
			case stop.CancelledBy != "":
				flow.InterruptRun(&x.Remote, by, x.Now)
			case stop.KeepPlan:
				x.Hold(by, x.Now)
			default:
				x.Abandon(by, "replaced by a newer plan, or its pull request was closed")
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// applyRequester returns the principal under which the apply in progress is audited.
func (p *pass) applyRequester() identity.Principal {
	who := postgres.ForgeUser(p.state.Rollout.AppliedBy)
	if id := p.state.Rollout.AppliedByRule; id != "" {
		who.Name = id + " (approval rule)"
	}
	if request := p.state.Push.Requester; request != nil && request.Login == "" {
		who.Name = request.User.Name + " (" + cmp.Or(p.state.Rollout.EnvBranch.Name, "default") + " branch)"
	}
	return who
}

// applyOperation sets on a new run the special operation, if any, that was requested for its stack, and records the
// users who asked for the plan.
func applyOperation(n *control.NewRun, m *hosted.Member) {
	n.Rollout.Starters = m.Starters
	// after an apply, the follow-up plan that releases moved objects must not repeat the operation
	if m.Operation == nil || m.AppliedAt > 0 {
		return
	}
	o := *m.Operation
	if m.Plans > 0 {
		o.ForceUnlock = ""
	}
	n.Request = n.Request.WithOperation(o)
	if o.BaseCommit != "" {
		n.Commit = o.BaseCommit
		n.Rollout.Archive = m.Archive
		n.Rollout.MergedWith = ""
	}
}

// addCheckInputs gives a new run the facts that its checks need about how its code differs from the base branch.
func addCheckInputs(n *control.NewRun, r *hosted.Rollout, m *hosted.Member) {
	n.Changed = r.Changed
	n.Ignores = r.Ignores
	n.Rollout.BaseArchive = r.BaseArchive
	n.Rollout.FormerCode = r.FormerCode
	n.Deleted = m.Destroys() && m.Operation.BaseCommit != ""
	if former, err := stack.ParseKey(m.MovedFrom); m.MovedFrom != "" && err == nil {
		n.FormerDir = former.Path
	}
}

// checkStates returns the reason why a stack's state, or another one, forbids its plan.
func (p *pass) checkStates(ctx context.Context, m *hosted.Member) error {
	if hosted.StateFile(m.State) != "" {
		held, written, err := p.Store.LocalStateFile(ctx, m.Stack, m.Key)
		if err := cmp.Or(err, flow.CheckStateFile(m, held, written)); err != nil {
			return err
		}
	}
	if !p.state.WithholdsSecrets() {
		return nil
	}

	var withState []string
	shared, err := p.Store.HasSharedStates(ctx, m.Stack)
	if err == nil && m.Added {
		withState, err = p.Store.KeysWithState(ctx, p.state.Repository.ID)
	}
	if err == nil && p.state.MayReadOtherState(m, shared, slices.Contains(withState, m.Key)) {
		return control.ErrSecretsWithheld
	}
	return err
}
