package checkout

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// This file runs the rollout check for each kind of command (docs/reference/rollouts.md#the-rollout-check).

func (r *Rollout) newSurvey(last api.Rollout, keys []stack.Key, mode settings.Mode) *survey {
	s := r.Driver.newSurvey(r.Repository, last, mode)
	s.alone = r.Driver.OneStack && len(keys) == 1
	if last.Kind == api.RolloutDestroy {
		s.ignoreSkippedUnits()
	}
	return s
}

// CheckDestroy runs the rollout check on a destroy before it is planned, so that a refused destroy does not
// replace the last rollout.
func (r *Rollout) CheckDestroy(ctx context.Context, keys []stack.Key) error {
	s := r.newSurvey(api.Rollout{Kind: api.RolloutDestroy}, keys, settings.Plan)
	for _, k := range keys {
		st := s.findStack(k)
		// If the stack cannot be opened, its plan reports the error.
		if j, err := r.Driver.Open(r.Repository.Config, k, settings.Plan); err == nil {
			s.addJob(j)
		}
		st.Applies, st.DestroysAll, st.Changes.Destroy, st.footprint = true, true, 1, &footprint{}
	}
	if err := s.addStoredReaders(ctx, r.BaseRef); err != nil {
		return err
	}

	violations, err := s.check(ctx)
	if err != nil {
		return err
	}
	return s.explain(violations)
}

// surveyPlans returns a survey with the saved plans and previews that an apply of keys would run.
func (r *Rollout) surveyPlans(ctx context.Context, last api.Rollout, keys []stack.Key, mode settings.Mode) *survey {
	s := r.newSurvey(last, keys, mode)
	jobs, warrants, destroys := map[*surveyedStack]*Job{}, map[*surveyedStack]api.Warrant{}, false
	for _, k := range keys {
		st := s.findStack(k)
		st.Included = true
		if last.Kind == api.RolloutDestroy { // the destroy covers the stack, whether or not the stack has a plan
			st.Applies, st.DestroysAll = true, true
		}

		j, err := s.openSilently(k)
		if err != nil { // the error is reported later, as the stack's result
			continue
		}
		st.Joins = st.Joins || rollout.AwaitsRelease(st.result) || st.result.Status == api.StackDeferred
		w, planned := j.pendingWarrant(st.result)
		if planned || st.Applies {
			s.addJob(j)
		}
		// Skip a plan of the wrong kind: the apply refuses an ordinary plan in a destroy, and a destroy plan in an
		// ordinary rollout.
		if planned && rollout.Destroys(w) == st.DestroysAll {
			jobs[st], warrants[st], destroys = j, w, destroys || w.Summary.Destroy > 0
		}
	}

	for st, w := range warrants {
		f := *s.footprintOf(st)
		if f.Run != w.Run {
			// Ignore a footprint (the record of a plan's state and objects) that describes another plan. Either an
			// earlier release made this plan, or a later plan was saved to another file.
			f = footprint{}
		}
		if f.Run == "" && destroys {
			if p, _, err := jobs[st].SavedPlan(ctx); err == nil {
				f = newFootprint(st.key, w, p)
			}
		}
		st.setPlan(w, f)
	}
	return s
}

// pendingWarrant returns the warrant of the stack's saved plan or preview. A preview is slow to read, so its
// warrant has only the run and the summary, unless the preview moves objects between stacks.
func (j *Job) pendingWarrant(last api.StackResult) (_ api.Warrant, ok bool) {
	if saved, err := j.SavedRun(""); err == nil {
		return saved.Warrant, true
	}
	if len(last.Moves) > 0 {
		_, w, err := j.savedPreview()
		return w, err == nil
	}
	if last.Run != "" && len(last.Upstream) > 0 && last.Summary != nil {
		return api.Warrant{Run: last.Run, Summary: *last.Summary}, true
	}
	return api.Warrant{}, false
}

// checkPlanned runs the rollout check on new plans, and refuses the plans that the apply would refuse. Refused
// plans stay saved, because the cause may be corrected in another stack.
func (r *Rollout) checkPlanned(ctx context.Context, keys []stack.Key, results []api.StackResult) error {
	last := r.record.state
	last.Stacks = results
	keys = slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool { return !rollout.Unfinished(rollout.Find(&last, k)) })

	s := r.surveyPlans(ctx, last, keys, settings.Plan)
	violations, err := s.check(ctx)
	if err != nil {
		return err
	}

	// Two kinds of violation do not refuse a plan. BrokenReader: the stack whose preview failed already has the error,
	// and its upstream's plan can still be applied by name. FormerReader: the stack that used to read this one may be
	// applied in the meantime, or by another job.
	violations = slices.DeleteFunc(violations, func(v rollout.Violation) bool {
		return v.Code == rollout.BrokenReader || v.Code == rollout.FormerReader
	})
	awaited := s.listAwaitedReaders()
	errs := s.explainByStack(violations)
	for i := range results {
		result := &results[i]
		if readers := awaited[result.Stack]; len(readers) > 0 {
			result.Warnings = append(result.Warnings, rollout.DescribeCutover("it", readers))
		}
		if upstreams := last.FailedPreviews[result.Stack]; len(upstreams) > 0 {
			if result.Hint != "" {
				result.Hint += "; "
			}
			result.Hint += s.previewHint(upstreams)
		}

		if err := errs[result.Stack]; err != nil && result.Status.Good() {
			*result = r.Driver.concludeStack(*result, err)
		} else if err != nil {
			result.Warnings = append(result.Warnings, err.Error())
		}
	}
	return nil
}

// checkApply runs the rollout check before an apply changes anything. If the check refuses the apply,
// checkApply returns a result for every stack and leaves the record as it is. Otherwise it adds the waits for
// former readers and the held stacks to the task, and returns nil.
func (r *Rollout) checkApply(ctx context.Context, t *task) (*api.Rollout, error) {
	pending, err := r.holdRefused(ctx, t)
	if err != nil {
		return nil, err
	}
	s := r.surveyPlans(ctx, r.record.state, pending, settings.Apply)
	if len(pending) > 1 { // skip the forecast for a single stack, whose apply starts with the same checks
		r.addUnready(ctx, s, *t, pending)
	}

	violations, err := s.check(ctx)
	if err != nil || len(violations) == 0 {
		t.awaited = s.listAwaitedReaders()
		return nil, err
	}

	if holds, err := r.holdForReaders(ctx, t, s, violations, pending); holds {
		return nil, err
	}

	errs := s.explainByStack(violations)
	first := slices.Min(slices.Collect(maps.Keys(errs)))
	maps.Copy(errs, t.held)
	out := r.record.state
	out.Kind = t.kind
	scheduler := r.newScheduler(*t, out).unordered()
	scheduler.parallel = 1 // report the results in order
	out.Stacks = scheduler.run(ctx, func(_ context.Context, k stack.Key, _ func(string)) api.StackResult {
		st := s.findStack(k)
		result := api.StackResult{Stack: st.Key, Status: st.result.Status, Run: st.result.Run, Warrant: st.result.Warrant, SkipReason: st.result.SkipReason}
		switch err := errs[st.Key]; {
		case err != nil && st.job != nil:
			return r.concludeJob(st.job, result, err)
		case err != nil:
			return r.Driver.concludeStack(result, err)
		case slices.Contains(pending, k):
			result.Status, result.Via = api.StackBlocked, first
		}
		return result
	})
	out.Counts = rollout.Count(out.Stacks)
	return &out, nil
}

// addUnready runs the task's forecast for every pending stack, and marks the stacks whose apply is certain to be refused.
func (r *Rollout) addUnready(ctx context.Context, s *survey, t task, pending []stack.Key) {
	t.keys = pending
	scheduler := r.newScheduler(t, api.Rollout{}).unordered()
	scheduler.watch = nil
	scheduler.run(ctx, func(ctx context.Context, k stack.Key, phase func(string)) api.StackResult {
		j, err := r.openJob(t, k, phase)
		if err == nil {
			err = scheduler.Cyclic[k]
		}
		if err == nil {
			defer r.takeMoveTurn(t, k)()
			_, err = j.runLogged(func() error { return t.forecast(ctx, j) })
		}
		// An outdated plan stops any apply, and any failure stops a destroy. In an ordinary apply, other failures
		// block only the stack's dependents, and nothing is lost.
		_, outdated := errors.AsType[*run.RefusedError](err)
		if st := s.stacks[k.String()]; outdated || err != nil && t.kind == api.RolloutDestroy {
			st.Unready, st.refusal, st.job = true, err, j
		}
		return api.StackResult{Status: api.StackPlanned}
	})
}

// checkCurrent refuses a saved plan or a preview whose inputs have changed, or which the current moved entries
// contradict. It evaluates no policy.
func (j *Job) checkCurrent(ctx context.Context) error {
	p, w, noPreview := j.savedPreview()
	if noPreview != nil {
		saved, err := j.Stack.Take("")
		if err != nil {
			return err
		}
		defer saved.Close()
		planned, err := resumeRun(saved)
		if err != nil {
			return err
		}
		w, p = planned.Warrant, j.Stack.Plans.CachedPlan(saved.Taken, planned.Warrant.Binding)
	}

	var err error
	if noPreview == nil || j.Stack.IsUnit() {
		// Verify only the files: the other inputs of a preview or a Terragrunt unit need upstream outputs, or would run hooks.
		err = j.Stack.VerifyFiles(ctx, w.Binding)
		if err == nil && p != nil && noPreview == nil {
			err = j.Stack.VerifyPreviewAddress(ctx, w.Binding, variables.OfPlan(p))
		}
	} else {
		uncached := p == nil // the plan is not cached if, for example, another job of the pipeline made it
		p, w.Binding, err = j.reviewedPlan(ctx, rollout.ReplanSaved)
		if err == nil && uncached {
			j.Stack.Plans.CachePlan(p, w.Binding)
		}
	}
	if err != nil || p == nil { // the stack's own apply checks the moved entries too
		return err
	}
	return j.recheckMoves(ctx, p)
}

// checkAlone runs the rollout check on the plan of a single-stack command. A plan that only adds objects can
// harm no other stack, so it needs no scan of the repository.
func (j *Job) checkAlone(ctx context.Context, w api.Warrant, p *plan.Plan, mode settings.Mode) error {
	last, _ := LastRollout(j.Config) // if the last rollout cannot be read, treat it as empty
	if mode == settings.Plan {
		last.FailedPreviews = nil     // do not refuse the plan: its apply may name the stack, which overrides a failed preview
		last.FormerDependencies = nil // do not refuse the plan: stacks that used to read this one may still be applied before it
	}
	if !rollout.AltersObjects(w.Summary) && !rollout.Destroys(w) && len(last.FailedPreviews)+len(last.FormerDependencies)+len(w.Binding.Moves) == 0 {
		return nil
	}

	cfg := j.Config
	cfg.Destroying = rollout.Destroys(w)
	cfg.External.AddOptions(cfg.Root, j.driver.Options)
	// A stack that reads the destroyed stack may have been applied with a --var that this command lacks.
	cfg.External.Defaults = cfg.Destroying
	repository, err := repo.Load(ctx, cfg)
	if err != nil {
		return err
	}

	s := j.driver.newSurvey(repository, last, mode)
	for _, other := range s.stacks { // a single-stack apply cannot finish a move between stacks; only the rollout's apply can
		other.Joins = mode == settings.Plan && (other.Joins || other.isPending() || rollout.AwaitsRelease(other.result))
	}
	st, f := s.addJob(j), readFootprint(cfg, j.Key)
	if f.Run != w.Run {
		f = newFootprint(j.Key, w, p)
	}
	st.setPlan(w, f)
	st.result.RemovedOutputs = rollout.CountRemovedOutputs(p)
	st.DestroysAll = st.DestroysAll && affectsDependents(p, w.Summary)
	s.addWorkspaceDependents(j.Key)
	s.alone = st.result.Run != w.Run
	if last.Kind == api.RolloutDestroy && st.isPending() {
		s.ignoreSkippedUnits()
	}
	if cfg.Destroying && mode == settings.Plan {
		j.warn(uncertainDependents(repository.Graph, j.Key, w))
	}
	if st.DestroysAll {
		if err := s.addStoredReaders(ctx, j.freshness.Ref); err != nil {
			return err
		}
	}

	violations, err := s.check(ctx)
	if err != nil {
		return err
	}
	return s.explain(violations)
}

// uncertainDependents warns about a destroy whose effect on other stacks cannot be known, or returns "".
func uncertainDependents(g stack.Graph, k stack.Key, w api.Warrant) string {
	_, listed := g.Stack(k)
	owner := k
	if !listed { // k names a workspace that is not a declared instance
		owner.Instance = ""
	}

	var names []string
	for _, dependent := range g.Dependents(owner) {
		names = append(names, dependent.String())
	}

	switch {
	case len(names) == 0:
		return ""
	case !listed:
		return "check that no workspace of " + stack.Abbreviate(names, 5) + " still reads " + k.String()
	case rollout.IsPartial(w):
		return "check that " + stack.Abbreviate(names, 5) + " can do without the destroyed resources"
	}
	return ""
}
