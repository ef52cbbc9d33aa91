package checkout

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Resume loads the last rollout and returns its stacks, or those that match patterns.
// With patterns, there need not be a last rollout.
func (r *Rollout) Resume(patterns []string) (keys []stack.Key, err error) {
	r.record.state, err = LastRollout(r.Repository.Config)
	if problem.Code(err) == api.NotFound && len(patterns) > 0 {
		r.record.state, err = r.newRecord(api.RolloutApply), nil
	}
	if err != nil {
		return nil, err
	}
	if len(patterns) > 0 {
		r.named = true
		return r.selectPlanned(patterns)
	}
	if r.record.state.Discarded {
		return nil, problem.New(api.Stale, "the last rollout is a destroy that was discarded, and it replaced any earlier rollout").
			WithRefusal("no_plan").
			WithHint("plan the earlier rollout again, or the destroy with --destroy")
	}
	for _, result := range r.record.state.Stacks {
		k, err := stack.ParseKey(result.Stack)
		if err != nil {
			return nil, err
		}
		if _, ok := r.Repository.Graph.Stack(k); !ok {
			if faults := r.Repository.Scan.Faults[k.Path]; len(faults) > 0 {
				return nil, problem.New(api.Stale, "%s was planned but can no longer be read: %s", k, faults[0].Message).
					WithRefusal("outdated_plan").
					WithAction(problem.Plan.Action().Between("correct the error, then run ", ""))
			}
			return nil, problem.New(api.Stale, "%s was planned but is no longer a stack", k).
				WithRefusal("outdated_plan").
				WithAction(problem.Plan.Action())
		}
		keys = append(keys, k)
	}
	return keys, nil
}

// selectPlanned returns the stacks that the patterns select for an apply. A pattern may also match stacks that the
// change does not affect, and that therefore have no plan. Such stacks are left out if any matching stack has a plan
// left to apply.
func (r *Rollout) selectPlanned(patterns []string) ([]stack.Key, error) {
	selected := map[stack.Key]bool{}
	for _, pattern := range patterns {
		matched, err := r.Repository.Select([]string{pattern})
		if err != nil {
			return nil, err
		}

		some := slices.ContainsFunc(matched, func(k stack.Key) bool { return r.wasPlanned(k) && r.Unfinished(k) })
		for _, k := range matched {
			selected[k] = selected[k] || !some || r.wasPlanned(k) || !r.needsPlan(k)
		}
	}

	keys, err := r.Repository.Select(patterns)
	for _, k := range keys {
		if !selected[k] && disk.Exists(fileBesidePlan(r.Repository.Config, k, planstore.PreviewName)) {
			warning := k.String() + " is left out, because it has only the preview of an earlier rollout; after this apply, run assize plan " + problem.ShellWord(k.String())
			r.Repository.Warnings = append(r.Repository.Warnings, warning)
		}
	}
	return slices.DeleteFunc(keys, func(k stack.Key) bool { return !selected[k] }), err
}

func (r *Rollout) wasPlanned(k stack.Key) bool {
	return r.record.findResult(k).Status != "" || hasPlanFile(r.Repository.Config, k)
}

// needsPlan reports whether a stack is applied only from a saved plan.
func (r *Rollout) needsPlan(k stack.Key) bool {
	j, err := r.Driver.Open(r.Repository.Config, k, settings.Apply)
	return err == nil && j.Config.Settings.Apply.FromPlan.Value
}

// Incomplete reports whether the resumed rollout may lack stacks that could not be read.
func (r *Rollout) Incomplete() bool { return r.record.state.Incomplete }

// PlannedSince returns the stacks whose saved plan is newer than the resumed rollout, and not part of it.
func (r *Rollout) PlannedSince() []stack.Key {
	_, alone := Unapplied(r.Repository)
	return slices.DeleteFunc(alone, func(k stack.Key) bool {
		w, err := r.savedWarrant(k)
		last := r.record.findResult(k)
		isLeftOut := last.Status == "" || r.leavesOut(last, w)
		return err != nil || w.Binding.Rollout != r.record.state.ID || !isLeftOut
	})
}

// Unapplied returns the stacks with work left in the last rollout, and the other stacks
// that have a saved plan.
func Unapplied(r *repo.Repository) (inRollout, alone []stack.Key) {
	last, _ := LastRollout(r.Config) // without a last rollout, only saved plans count
	for _, k := range r.Keys() {
		if result := rollout.Find(&last, k); result.Status != "" && rollout.Unfinished(result) || rollout.AwaitsRelease(result) {
			inRollout = append(inRollout, k)
		} else if hasSeparatePlan(r.Config, k, result) {
			alone = append(alone, k)
		}
	}
	return inRollout, alone
}

// hasSeparatePlan reports whether a stack has a saved plan. The rollout's own plan does not count if it has no changes.
func hasSeparatePlan(cfg repo.Config, k stack.Key, result api.StackResult) bool {
	if !hasPlanFile(cfg, k) {
		return false
	}
	return result.Status != api.StackUnchanged || planstore.SavedRunID(filepath.Join(cfg.Root, k.Path), k.Instance, cfg.PlanOwner) != result.Run
}

// Unfinished reports whether a stack has work left. A plan that was made separately after the rollout counts
// as work (docs/reference/rollouts.md#resuming).
func (r *Rollout) Unfinished(k stack.Key) bool {
	last := r.record.findResult(k)
	if rollout.Unfinished(last) || rollout.AwaitsRelease(last) {
		return true
	}
	j, err := r.Driver.Open(r.Repository.Config, k, settings.Apply)
	if err != nil {
		return true
	}
	saved, err := j.SavedRun("")
	return problem.Code(err) != api.NotFound && saved.Warrant.Run != last.Run && !r.leavesOut(last, saved.Warrant)
}

// leavesOut reports whether this apply ignores a stack's saved plan.
func (r *Rollout) leavesOut(last api.StackResult, saved api.Warrant) bool {
	return !r.named && r.record.standsApart(last, saved)
}

// PlannedAgain returns the finished stacks of a rollout that have a newer saved plan.
func PlannedAgain(cfg repo.Config, r api.Rollout) (keys []stack.Key) {
	for _, result := range r.Stacks {
		k, err := stack.ParseKey(result.Stack)
		if err != nil || rollout.Unfinished(result) {
			continue
		}
		if hasSeparatePlan(cfg, k, result) {
			keys = append(keys, k)
		}
	}
	return keys
}

// Apply applies the stacks in dependency order, or in reverse order if the rollout is a destroy. All policies are
// read first, so that one stack's apply cannot edit the policies of the next (docs/reference/rollouts.md#applying).
func (r *Rollout) Apply(ctx context.Context, keys []stack.Key, o ApplyOptions) (api.Rollout, error) {
	if err := rollout.CheckOrder(r.Repository.Graph, &r.record.state, keys...); err != nil {
		return api.Rollout{}, err
	}
	o.refused = r.Driver.Admit(ctx, r.Repository.Config, keys, "", &o.Policies)
	maps.DeleteFunc(o.refused, func(k stack.Key, _ error) bool { return slices.Contains(r.Continuation.Applied, k.String()) })
	if r.record.isDestroy() {
		if err := RefuseDestroy(slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool { return !r.Unfinished(k) }), o.refused); err != nil {
			return api.Rollout{}, err
		}
	}
	kind, start := api.RolloutApply, r.readSavedPlans(keys)
	if err := cmp.Or(r.refuseFinishedDestroy(keys, start), r.checkAllShown(keys, o, start)); err != nil {
		return api.Rollout{}, err
	}
	if err := o.confirmDestroys(start.warrants); err != nil {
		return api.Rollout{}, err
	}
	if r.record.isDestroy() {
		kind = api.RolloutDestroy
		var replanned []stack.Key
		start.kept, replanned = r.findOrdinaryPlan()
		for _, k := range replanned {
			if err := r.record.setKept(k, false); err != nil {
				return api.Rollout{}, err
			}
		}
	}
	snapshots := map[stack.Key]*policySnapshot{}
	for _, k := range keys {
		policies, err := repo.LoadPolicies(filepath.Join(r.Repository.Config.Root, filepath.FromSlash(k.Path)), o.Policies)
		snapshots[k] = &policySnapshot{policies, err}
	}

	forecast := func(ctx context.Context, j *Job) error {
		if r.isRevised(j.Key) { // its refusal must hold only its dependents
			return nil
		}
		if kind != api.RolloutDestroy {
			return j.checkCurrent(ctx)
		}
		j.snapshot = snapshots[j.Key]
		// Pass an empty graph, so that the forecast ignores the order. The stacks that must go first get a forecast of
		// their own.
		step, _, err := r.chooseStep(j, stack.Graph{}, start)
		if err != nil || step != rollout.ApplySaved && step != rollout.ReplanSaved {
			return err
		}
		return j.forecastGate(ctx, o)
	}
	release := func(results []api.StackResult) error { return r.releaseMoved(ctx, results) }
	return r.executeTask(ctx, task{kind: kind, mode: settings.Apply, keys: keys, refused: o.refused, review: release, forecast: forecast, work: func(ctx context.Context, j *Job) (api.StackResult, error) {
		j.snapshot, j.Stack.SkipFinalState = snapshots[j.Key], true
		before := r.record.findResult(j.Key)
		result, err := r.applyStack(ctx, j, o, start)
		errMark := j.markDependents(r.Repository.Graph, before) // the dependents are outdated even if only the post-apply hook failed
		return result, cmp.Or(err, errMark)
	}})
}

// An applyStart describes the saved plans when an apply began.
type applyStart struct {
	warrants map[stack.Key]api.Warrant
	// kept names a stack of a destroy rollout that has since got an ordinary plan, or is "". The user may have
	// abandoned the destroy, so no stack starts if kept is set.
	kept string
}

func (r *Rollout) readSavedPlans(keys []stack.Key) applyStart {
	start := applyStart{warrants: map[stack.Key]api.Warrant{}}
	for _, k := range keys {
		if w, err := r.savedWarrant(k); err == nil {
			start.warrants[k] = w
		}
	}
	return start
}

// chooseStep returns the stack's next step, and the warrant of its saved plan, if any.
func (r *Rollout) chooseStep(j *Job, g stack.Graph, start applyStart) (rollout.Step, *api.Warrant, error) {
	last := r.record.findResult(j.Key)
	if now, _ := j.Stack.Env.ExternalWorkspace(); last.Workspace != "" && last.Workspace != now && rollout.Unfinished(last) {
		return rollout.Skip, nil, problem.New(api.Stale, "the workspace is %q, and the rollout was planned in %q", cmp.Or(now, "default"), last.Workspace).
			WithRefusal("workspace").
			WithHint("apply again with TF_WORKSPACE=%s", problem.ShellWord(last.Workspace))
	}
	var warrant *api.Warrant
	saved, unreadable := j.SavedRun("")
	switch {
	case problem.Code(unreadable) == api.NotFound:
		unreadable = nil
	case unreadable == nil && !r.leavesOut(last, saved.Warrant):
		warrant = &saved.Warrant
	}
	step, err := r.record.nextStep(g, j.Key, warrant, !j.Config.Settings.Apply.FromPlan.Value)
	switch {
	case err == nil && step == rollout.Skip && last.Status == api.StackUnchanged:
	case err != nil || unreadable != nil:
		err = cmp.Or(unreadable, err)
	case step == rollout.Skip:
	case start.kept != "":
		err = abandonedDestroyError(start.kept)
	case warrant != nil && warrant.Seal != start.warrants[j.Key].Seal:
		err = problem.New(api.Conflict, "it was planned again after this apply started").
			WithRefusal("replaced_plan").
			WithHint("review that plan, then assize apply --all")
	}
	return step, warrant, err
}

// applyStack takes the stack's next step.
func (r *Rollout) applyStack(ctx context.Context, j *Job, o ApplyOptions, start applyStart) (api.StackResult, error) {
	last := r.record.findResult(j.Key)
	// Stacks that read an applied stack must be planned again, also if it was another job that applied it.
	appliedElsewhere := api.StackResult{Status: api.StackApplied, Run: last.Run, Warrant: last.Warrant}
	if slices.Contains(r.Continuation.Applied, j.Key.String()) {
		return appliedElsewhere, nil
	}
	if err := r.Continuation.Held[j.Key.String()]; err != nil {
		return last, err
	}
	step, warrant, err := r.chooseStep(j, r.Repository.Graph, start)
	if j.expectsLaterState = slices.Contains(r.Continuation.Replan, j.Key.String()); j.expectsLaterState {
		step = reviseStep(step, last, warrant != nil)
	}
	if err == nil && step != rollout.Skip && r.CheckStart != nil {
		err = r.CheckStart()
	}
	if err != nil {
		return last, err
	}

	switch step {
	case rollout.Skip:
		if last.Status != api.StackUnchanged {
			last.Summary = nil // the stack was applied earlier, so this command changes nothing
		}
		return last, nil
	case rollout.PlanDeferred:
		return j.planDeferred(ctx, last, o)
	case rollout.ApplySaved:
		o.warrantChecksum = warrant.Seal
		return j.applyRecorded(ctx, last, o)
	}

	reviewed, binding, err := j.reviewedPlan(ctx, step)
	if err != nil {
		return last, err
	}
	result, err := j.replanStack(ctx, reviewed, j.withLaterState(binding), o)
	if err == nil && j.expectsLaterState && result.Status == api.StackUnchanged && rollout.Unfinished(last) {
		appliedElsewhere.Run, appliedElsewhere.Warrant = result.Run, result.Warrant
		return appliedElsewhere, nil
	}
	return result, err
}

// markApplying returns the result to record before an apply, which remains if the process is killed. The
// result names the apply's log instead of the plan's log.
func (j *Job) markApplying(last api.StackResult) api.StackResult {
	last.Log = j.pathFromRoot(j.Stack.StartLog())
	return rollout.Applying(last, j.driver.timestamp())
}

// applyRecorded records that the apply has begun, then applies (docs/reference/rollouts.md#resuming).
func (j *Job) applyRecorded(ctx context.Context, last api.StackResult, o ApplyOptions) (api.StackResult, error) {
	last.Stack = j.Key.String()
	if err := j.record.putResult(j.markApplying(last)); err != nil {
		return last, err
	}
	applied, err := j.applyPlan(ctx, o)
	r := api.StackResult{Status: api.StackApplied, Summary: &applied.Summary, Warrant: applied.Warrant, Run: applied.Run, OutputChanges: last.OutputChanges, Moves: j.appliedMoves}
	rollout.AddVerdicts(&r, applied.Policies)
	return r, err
}
