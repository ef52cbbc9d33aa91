package checkout

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// PlanOptions configure a plan.
type PlanOptions struct {
	Policies    repo.PolicyOptions
	Provenance  Provenance
	Flags       plan.Flags
	File        string   // where to save the plan; "" for the default
	Reserve     Reserver // nil to take no reservation
	BackUpMoves bool     // back up states for moves at plan time; see [moves.Config.BackUpAtPlan]
	Compared    bool     // the plan will be compared with another plan; see [runner.Options]
	Forecast    *Forecast

	known    *api.Provenance   // the provenance of the earlier plan that this plan repeats
	verified *api.Binding      // for a replan: the earlier plan's binding, which has just been verified
	deferred *api.DeferredPlan // for a deferred stack's first plan: the options stored at its deferral
	earlier  *earlierPlan
	verify   func(*runner.Planned) error       // the last check before the plan is saved
	upstream []string                          // for a preview: the stacks whose planned outputs it reads
	outputs  map[string]map[string]plan.Output // for a preview: the planned outputs of its dependencies, by stack key
	overlay  func(into string) (*runner.Overlay, error)
}

// A PlanResult describes a plan. After a failure, only the fields of the completed steps are set.
type PlanResult struct {
	run.Run
	Plan        *plan.Plan
	Changes     bool // the tool has something to apply
	Saved       bool
	Overridden  bool   // the earlier plan's overrides cover this plan's soft failures
	Voided      bool   // an earlier saved plan was removed
	EmptyReason string // why no policy applied, if none did
	CloudRun    bool   // a server made the plan, under its own policies

	UpdatesState bool // the plan has no changes, but its apply would update the state; see [runner.Planned]
	OnlyHooks    bool // the plan leaves the state as it is, but its apply would run hooks

	// Refusal is set if the rollout check refuses the saved plan of a single stack.
	Refusal error

	states  stack.Observed
	awaited inputsDigest // the inputs that the last rollout planned for the stack; see [Job.findAwaitedInputs]
}

// NeedsApply reports whether applying the plan would have an effect.
func (p PlanResult) NeedsApply() bool { return p.Changes || p.UpdatesState || p.OnlyHooks }

// Plan plans the stack, evaluates the plan and saves it with a warrant. The old plan is
// removed first, and policies are compiled before the tool starts
// (docs/concepts/warrant.md#apply-steps). After a soft failure the plan is saved and the error is a
// [run.PolicyError].
func (j *Job) Plan(ctx context.Context, o PlanOptions) (r PlanResult, err error) {
	err = j.runAlone(ctx, func() error {
		o.earlier = j.holdPlan(o.File)
		defer o.earlier.close()
		if r, err = j.planStack(ctx, o); r.Saved {
			r.Refusal = j.checkAlone(ctx, r.Warrant, r.Plan, settings.Plan)
			return err
		}
		restored, err := j.restoreAfterLock(o, err)
		r.Voided = r.Voided && !restored
		return err
	})
	if failed := j.noteLaterPlan(o, r); failed != nil {
		j.warn("cannot record this as the last plan: " + failed.Error())
	}
	if _, denied := errors.AsType[*run.PolicyError](err); denied && o.File == "" {
		j.holdUpstreamsAlone()
	}
	switch {
	case o.File != "":
	case r.Saved:
		j.recordReplan(r, err)
	case err != nil:
		j.recordLostPlan(r, err)
	}
	return r, err
}

// recordReplan replaces the stack's failure in the last rollout with the new plan, which the rollout will then
// apply. denial is the plan's error if the plan needs an override, and otherwise nil.
func (j *Job) recordReplan(p PlanResult, denial error) {
	record, _ := j.openOwnRecord() // if another process holds the record, the next apply still finds the plan
	if record == nil {
		return
	}
	defer record.close()
	before, after := record.findResult(j.Key), p.stackResult()
	if before.Status != api.StackFailed && before.Status != api.StackRefused || rollout.Destroys(p.Warrant) != record.isDestroy() {
		return
	}
	if rollout.CheckReplacement(before, p.Warrant) != nil {
		// This plan cannot replace the plan in the last rollout. Record nothing; the rollout's apply reports the
		// reason.
		return
	}
	// The stack counts as planned even without changes, because only its apply lets its dependents continue.
	after.Stack, after.Status, after.Version, after.At = before.Stack, api.StackPlanned, before.Version, j.driver.timestamp()
	if denial != nil {
		after.Hint += " " + problem.ShellWord(before.Stack) + " --justification TEXT; then assize apply"
		after = j.driver.concludeStack(after, denial)
	} else if p.Refusal != nil {
		after = j.driver.concludeStack(after, p.Refusal)
	}
	if err := record.putResult(after); err != nil {
		j.warn("assize status will not show this plan: " + err.Error())
	}
}

// recordLostPlan records why a stack of the last rollout has no saved plan now.
func (j *Job) recordLostPlan(p PlanResult, cause error) {
	record, _ := j.openOwnRecord() // if another process holds the record, the next apply still finds that the plan is missing
	if record == nil {
		return
	}
	defer record.close()
	before := record.findResult(j.Key)
	failedToPlan := before.Run == "" && (before.Status == api.StackFailed || before.Status == api.StackRefused)
	if !rollout.Unfinished(before) || !p.Voided && !failedToPlan {
		return
	}
	result := p.stackResult()
	result.Stack, result.Version, result.At = before.Stack, before.Version, j.driver.timestamp()
	if err := record.putResult(j.driver.concludeStack(result, cause)); err != nil {
		j.warn("assize status will not show this failure: " + err.Error())
	}
}

func (j *Job) planStack(ctx context.Context, o PlanOptions) (r PlanResult, err error) {
	defer func() { o.Forecast.observe(j, r, err) }()
	if o.File == "" {
		j.forgetDeniedReview()
	}
	if r.Voided, err = j.Stack.Discard(o.File); err != nil {
		return r, err
	}
	source, err := o.resolveSource(j.Stack.Dir())
	if err != nil {
		return r, err
	}
	policies, err := j.loadPolicies(ctx, o.Policies)
	if err != nil {
		return r, err
	}
	results := checkResults{}
	if err := j.runChecks(ctx, policies, nil, results); err != nil {
		return r, err
	}
	runID := newID("run_")
	j.Stack.Moves.BackUpAtPlan = o.BackUpMoves
	if err := j.prePlan(ctx, runID); err != nil {
		return r, notSaved(err)
	}
	j.noteFormerInputs(ctx, o)
	r.Run = run.New(runID, j.driver.Now(), o.upstream)
	rolloutID, version := j.rolloutVersion() // read the version before the tool reads any upstream state
	r.awaited = j.findAwaitedInputs()
	planned, err := j.Stack.Plan(ctx, runner.Options{Flags: o.Flags, Salt: r.awaited.Salt, Provenance: recordedProvenance(source.From), Overlay: o.overlay, Upstream: o.outputs, Verified: o.verified, Deferred: o.deferred,
		Compared:   o.Compared || o.Forecast != nil,
		BeforePlan: func(workspace string) error { return j.reserveStack(ctx, o.Reserve, workspace) }})
	if err != nil {
		return r, notSaved(err)
	}
	defer planned.Close()
	for _, warning := range append(planned.Warnings, planned.StateUpdate, planned.HookUpdate, j.freshness.Warning(j.Key.String())) {
		j.warn(warning)
	}
	r.UpdatesState, r.OnlyHooks = planned.StateUpdate != "", planned.HookUpdate != ""
	if statemove.NeedsApply(planned.Binding.Moves, j.Key.String()) {
		r.UpdatesState, r.OnlyHooks = !planned.Changes, false
	}
	j.addCauses(ctx, planned, o)
	r.states = j.Stack.ObservedStates(planned)
	planned.Binding.Rollout, planned.Binding.RolloutVersion = rolloutID, version
	r.Plan, r.Changes, r.EmptyReason = planned.Plan, planned.Changes, policies.EmptyReason
	r.CloudRun = planned.CloudRun().Run != ""
	j.describeCloudRun(ctx, planned)

	review := &planReview{job: j, options: o, source: source, policies: policies, results: results, planned: planned, result: &r}
	if err := j.Stack.FinishPlan(ctx, review.steps()); err != nil {
		if _, denied := errors.AsType[*run.PolicyError](err); denied && o.File == "" {
			j.storeDeniedReview(planned.Plan, review.verdicts)
		}
		return r, err
	}
	r.Saved = true
	j.reportPlan(r.Warrant)
	r.Overridden = len(r.SoftFailures()) > 0 && j.inheritOverrides(ctx, r, review.verdicts, o)
	if len(r.SoftFailures()) > 0 && !r.Overridden {
		return r, &run.PolicyError{}
	}
	return r, nil
}

// prePlan finds the stack's moves, warns of misnamed hooks and runs the pre-plan hook.
func (j *Job) prePlan(ctx context.Context, runID string) error {
	if err := j.prepareMoves(ctx); err != nil {
		return err
	}
	for _, warning := range j.Stack.Hooks.Warnings() {
		j.warn(warning)
	}
	return j.Stack.PrePlan(ctx, runID)
}

// resolveSource returns the validated provenance of a plan of the stack in dir.
func (o PlanOptions) resolveSource(dir string) (policy.Run, error) {
	if err := o.Provenance.refuseSpeculative(); err != nil {
		return policy.Run{}, err
	}
	if o.known == nil {
		return o.Provenance.Resolve(dir)
	}
	source, err := o.Provenance.mergeKnown(*o.known)
	if err != nil {
		return source, err
	}
	return source, o.Provenance.validate(source)
}

// savePlan reports the plan and its verdicts, and stores the plan unless it was denied.
func (j *Job) savePlan(ctx context.Context, r *run.Run, planned *runner.Planned, results checkResults, file string) (err error) {
	event := Planned{Plan: planned.Plan, CodeDiffs: j.diffHiddenCode(ctx, planned.Plan), Lineage: r.Warrant.Binding.State.Lineage}
	if err := j.Emit(event); err != nil {
		return err
	}
	if r.Status == run.Denied {
		return cmp.Or[error](j.Emit(Evaluated{Verdicts: r.Warrant.Verdicts, Blocked: run.PhasePlan}), &run.PolicyError{})
	}
	if err := j.Emit(Evaluated{Verdicts: r.Warrant.Verdicts}); err != nil {
		return err
	}
	if j.Stack.Work.EncryptsState() {
		if r.Warrant, err = gate.OmitMessages(r.Warrant); err != nil {
			return err
		}
	}
	warrant, err := gate.Encode(r.Warrant)
	if err != nil {
		return err
	}
	if r.Status == run.Conditional {
		return j.Stack.Keep(planned, warrant)
	}
	if err := j.saveResults(file, results, planned.Plan); err != nil {
		return err
	}
	return j.Stack.Save(planned, file, warrant)
}

// notSaved adds "no plan file was written" to an error. The error of a CUE specification is a list of source
// positions, and is returned unchanged.
func notSaved(err error) error {
	if _, ok := errors.AsType[*spec.Error](err); ok {
		return err
	}
	return &problem.Error{Code: problem.Code(err), Message: err.Error() + "; no plan file was written", Hint: problem.Hint(err), Actions: problem.Actions(err), Cause: err}
}

// stackResult returns the plan's entry in a rollout record.
func (p PlanResult) stackResult() api.StackResult {
	r := api.StackResult{Status: api.StackUnchanged}
	if p.Plan == nil {
		return r
	}
	if p.Saved {
		r.Warrant, r.Run, r.Upstream = p.Warrant.Seal, p.Warrant.Run, p.Warrant.Upstream
	}
	r.Summary, r.Drifted = new(p.Warrant.Summary), len(p.Plan.OutsideChanges())
	r.OutputChanges, r.Moves = rollout.CountOutputChanges(p.Plan), statemove.WithoutAddresses(p.Plan.Flags.Moves)
	r.Causes = p.Plan.CountCauses()
	r.RemovedOutputs = rollout.CountRemovedOutputs(p.Plan)
	rollout.AddVerdicts(&r, p.Warrant.Verdicts)
	switch {
	case p.Status == run.Conditional:
		r.Status = api.StackConditional
	case p.NeedsApply():
		r.Status, r.OnlyHooks = api.StackPlanned, p.OnlyHooks
	}
	switch {
	case !p.Saved || len(p.SoftFailures()) == 0 || p.Overridden:
	case p.Status == run.Conditional: // a preview cannot be overridden (docs/reference/rollouts.md#planning)
		r.Hint = "assize apply plans it again after " + strings.Join(r.Upstream, " and ") + ", and keeps that plan for an override"
	default:
		r.NeedsOverride, r.Hint = true, "assize override"
	}
	return r
}
