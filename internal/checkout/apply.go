package checkout

import (
	"cmp"
	"context"
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ApplyOptions configure an apply.
type ApplyOptions struct {
	Policies   repo.PolicyOptions
	Provenance Provenance
	Labels     plan.Labels
	File       string   // the path of the saved plan; "" for the default location
	Overrides  []string // the paths of override files; empty to use the file beside the warrant
	Command    string   // the command to record in the stack's audit log

	// Confirm is called before destroy plans are applied. An error from Confirm stops the apply. Confirm may be nil.
	Confirm func([]SavedDestroy) error
	// CheckShown refuses a plan or preview, by the digest of its file, that the requester has not seen. It may be nil.
	CheckShown func(k stack.Key, planDigest string) error

	refused         map[stack.Key]error // the result of [Driver.Admit]
	warrantChecksum string              // if set, the apply refuses a warrant with any other checksum
	reported        []api.Verdict       // the verdicts that were already emitted, which the apply does not repeat
}

// Apply applies the stack's saved plan. If the last rollout includes the stack, Apply also updates the rollout's record. While
// another process holds that record, Apply goes on without the update, except that it refuses a stack of a destroy rollout.
func (j *Job) Apply(ctx context.Context, o ApplyOptions) (result api.Applied, err error) {
	err = j.runAlone(ctx, func() error {
		result, err = j.applyAlone(ctx, o)
		return err
	})
	result.Warnings, result.Timings = j.Warnings, j.report.Timings
	result.Diagnostics, result.DiagnosticsOmitted, result.Apply = j.report.Diagnostics, j.report.Omitted, j.report.Apply
	return result, err
}

func (j *Job) applyAlone(ctx context.Context, o ApplyOptions) (api.Applied, error) {
	if err := j.driver.Admit(ctx, j.Config, []stack.Key{j.Key}, o.File, &o.Policies)[j.Key]; err != nil {
		result := run.NewResult()
		run.RecordError(&result, err)
		return result, err
	}
	if saved, err := j.SavedRun(o.File); o.Confirm != nil && err == nil { // applyPlan reports a saved plan that cannot be read
		if err := o.confirmDestroys(map[stack.Key]api.Warrant{j.Key: saved.Warrant}); err != nil {
			return run.NewResult(), err
		}
		o.warrantChecksum = saved.Warrant.Seal
	}
	record, lockErr := j.openOwnRecord()
	if err := j.refuseUnrecordedApply(lockErr); err != nil {
		return run.NewResult(), err
	}
	if record == nil {
		return j.applyPlan(ctx, o)
	}
	j.record = record
	defer j.record.close()
	before := j.record.findResult(j.Key)
	if !j.hasWarrant(o.File) {
		if before.Status == api.StackApplying && o.File == "" {
			return run.NewResult(), rollout.NoPlan(before)
		}
		return j.applyPlan(ctx, o) // applyPlan fails, and explains why there is no plan
	}
	saved, _ := j.SavedRun(o.File) // applyPlan reports a saved plan that cannot be read
	if j.record.isDestroy() && rollout.Destroys(saved.Warrant) && saved.Warrant.Run == before.Run {
		if err := j.checkDestroyAlone(ctx); err != nil {
			return run.NewResult(), err
		}
	}
	if j.record.isDestroy() {
		if err := j.record.setKept(j.Key, !rollout.Destroys(saved.Warrant)); err != nil {
			return run.NewResult(), err
		}
	}
	if saved.Warrant.Run == before.Run && before.Wave > 0 {
		if err := rollout.CheckOrder(j.driver.graph.get(j.Config), &j.record.state, j.Key); err != nil {
			return run.NewResult(), err
		}
	}
	j.warnOfPendingDependencies(before)
	unrelated := rollout.CheckReplacement(before, saved.Warrant) != nil
	after := before
	if w := saved.Warrant; o.File == "" && w.Run != before.Run {
		// The recorded result describes an older plan, which the saved plan has replaced.
		after = api.StackResult{Stack: before.Stack, Run: w.Run, Warrant: w.Seal, Summary: &w.Summary, MayMoveTo: before.MayMoveTo}
	}
	after = j.markApplying(after)
	if err := j.record.putResult(after); err != nil {
		return run.NewResult(), err
	}
	result, err := j.applyPlan(ctx, o)
	after.At = j.driver.timestamp()
	switch {
	case j.hasWarrant(o.File): // the saved plan still has its warrant, so the apply never started
		after = before
	case err != nil:
		after = j.driver.concludeStack(after, err)
	case o.File != "" || unrelated || rollout.Destroys(saved.Warrant) != j.record.isDestroy():
		// A plan counts as the rollout's own plan only if it is in the default location, covers the whole stack, and
		// is of the rollout's kind: destroy or ordinary (docs/reference/rollouts.md#resuming).
		if unrelated {
			j.warn("the last rollout is still pending for " + j.Key.String() + "; run assize plan" + shellWords([]string{j.Key.String()}) + ", then assize apply --all")
		}
		after = j.driver.concludeStack(after, problem.New(api.Stale, "a plan from outside the rollout was applied").WithAction(problem.Plan.Action()))
	case j.hasOtherInputs(saved.Warrant):
		j.warn("the last rollout planned " + j.Key.String() + " from other inputs, so this apply does not finish its part; see assize status")
		after = j.driver.concludeStack(after, problem.New(api.Stale, "a plan from other inputs than the rollout's was applied").
			WithHint("with the code that the rollout is to apply: assize plan%s; assize apply --all", shellWords([]string{j.Key.String()})))
	default:
		after.Status, after.Warrant, after.Run = api.StackApplied, result.Warrant, result.Run
		after.Moves = j.appliedMoves
	}
	marked := j.markDependentsAlone(ctx, before)
	return result, errors.Join(err, marked, j.record.putResult(after))
}

// warnOfPendingDependencies names the dependencies that the last rollout would apply before this stack.
func (j *Job) warnOfPendingDependencies(own api.StackResult) {
	isPending := func(r api.StackResult) bool { return r.Status != "" && r.Wave < own.Wave && rollout.Unfinished(r) }
	if j.record.isDestroy() || !slices.ContainsFunc(j.record.state.Stacks, isPending) {
		// No earlier stack can be pending, so return before the dependency graph needs a scan of the repository.
		return
	}
	for _, k := range j.driver.graph.get(j.Config).Dependencies(j.Key) {
		if isPending(j.record.findResult(k)) {
			j.warn(j.Key.String() + " is applied before its dependency " + k.String() + ", which the last rollout has not applied")
		}
	}
}

func (j *Job) hasWarrant(file string) bool {
	_, warrant := j.Stack.Plans.Files(file)
	_, err := os.Lstat(warrant)
	return err == nil
}

// An attempt is one try at applying a saved plan. It is the [runner.ApplySite] of a checkout.
type attempt struct {
	*Job
	options ApplyOptions
	saved   *runner.Saved
	plan    *plan.Plan
	current run.Run
	result  *api.Applied

	decision     gate.Decision
	notEvaluated *NotEvaluated // set if no policy has checked the plan

	forecast bool // the attempt stops after the gate's decision, before any hook of the apply runs
}

// forecastGate returns the error with which the gate would now refuse the saved plan.
func (j *Job) forecastGate(ctx context.Context, o ApplyOptions) (err error) {
	a := attempt{Job: j, options: o, result: new(run.NewResult()), forecast: true}
	if a.saved, err = j.Stack.Take(""); err != nil {
		return err
	}
	defer a.saved.Close()

	if a.current, err = run.Resume(a.saved.Warrant); err != nil {
		return err
	}
	_, err = a.decideApply(ctx)
	return err
}

// applyPlan verifies the saved plan, asks the gate and applies the plan. It is a checkout's only path to the
// tool's apply command (docs/concepts/warrant.md#apply-steps).
func (j *Job) applyPlan(ctx context.Context, o ApplyOptions) (result api.Applied, err error) {
	result = run.NewResult()
	defer func() { run.RecordError(&result, err) }()
	// A refused stack gets this far if it had nothing to apply when the rollout began.
	if err := cmp.Or(o.refused[j.Key], o.Provenance.refuseSpeculative()); err != nil {
		return result, err
	}
	if names := j.Stack.Variables.DropUndeclared(); len(names) > 0 {
		// Refuse an undeclared variable before the tool starts, because a failure in the tool would use up the saved
		// plan.
		return result, undeclaredVariable(names[0])
	}
	a := attempt{Job: j, options: o, result: &result}
	if a.saved, err = j.Stack.Take(o.File); err != nil {
		return result, j.explainMissingPlan(err, o)
	}
	defer a.saved.Close()
	if a.current, err = run.Resume(a.saved.Warrant); err != nil {
		refusal := problem.Notice{What: "warrant", Message: err.Error(), Hint: problem.Hint(err)}
		if actions := problem.Actions(err); len(actions) == 1 {
			refusal.Action = actions[0]
		}
		return result, run.Refuse([]problem.Notice{refusal})
	}
	w := a.current.Warrant
	if o.warrantChecksum != "" && w.Seal != o.warrantChecksum {
		return result, problem.New(api.Conflict, "another plan was saved meanwhile").WithAction(problem.Apply.Action())
	}
	if err := o.checkShown(j.Key, a.saved.Digest); err != nil {
		return result, err
	}
	result.Warrant, result.Run, result.Summary = w.Seal, w.Run, w.Summary
	a.decision, err = a.decideApply(ctx)
	err = run.RemindOfInvoke(err, w.Binding)
	if err == nil {
		err = j.Stack.ApplyAt(ctx, &a, runner.ApplyRequest{RunID: w.Run, Saved: a.saved, PlanJSON: a.plan.Raw, Decision: a.decision})
	}
	j.appliedMoves = statemove.WithoutAddresses(w.Binding.Moves)
	j.appliedChanges = result.Outcome == api.ApplyDone && affectsDependents(a.plan, w.Summary)
	return result, err
}

// decideApply collects the facts and asks the gate. A stale plan is refused before any policy is read.
func (a *attempt) decideApply(ctx context.Context) (refused gate.Decision, err error) {
	o, planned := a.options, a.current.Warrant.Binding
	source, err := o.Provenance.mergeKnown(planned.Provenance)
	if err != nil {
		return refused, err
	}
	var facts gate.Facts
	if facts.Now, err = a.verifyWarrant(ctx, a.current.Warrant, a.saved.Digest, recordedProvenance(source.From), a.saved.Variables(), !a.forecast); err != nil {
		return refused, err
	}
	if err := o.Provenance.validate(source); err != nil {
		return refused, err
	}
	p, err := a.readForApply(ctx, a.saved, planned)
	if err != nil {
		return refused, err
	}
	a.plan = p
	if facts.Now.Outputs, err = a.Stack.VerifyUpstream(ctx, a.saved, p); err != nil {
		return refused, err
	}
	if err := a.recheckMoves(ctx, p); err != nil {
		return refused, err
	}
	policies, err := a.loadPolicies(ctx, o.Policies)
	if err != nil {
		return refused, err
	}
	if facts.Overrides, err = a.readOverrides(o, source.From.Secrets); err != nil {
		return refused, &run.PolicyError{Err: err}
	}
	results := savedResults(a.saved, planned, p)
	a.dropOutdated(policies, results)
	if err := a.runChecks(ctx, policies, p, results); err != nil {
		return refused, err
	}
	policies = a.withChecks(policies, results)
	p.Flags.Labels = o.Labels
	p.Flags.Labels.GitRevision = planned.Commit
	facts.Verdicts = a.evaluatePolicies(ctx, a.withRun(policies, source, o.Policies.Trusted), p)
	facts.Now.Document, facts.Policies, facts.StackDir, facts.At = p.Digest, policies.VerdictCount(), policies.StackPath, a.driver.Now()
	decision, err := a.current.Decide(facts, p, a.result)
	switch {
	case ctx.Err() != nil: // an interrupt also stops the policy evaluators, so their errors are not verdicts
		return refused, problem.New(api.Unavailable, "interrupted; nothing was applied")
	case decision.Violation():
		return refused, cmp.Or(a.Emit(Evaluated{a.result.Policies, a.result.Overrides, run.PhaseApply}), err)
	case err != nil || a.forecast:
		return refused, err
	}
	if a.standalone {
		if err := a.checkAlone(ctx, a.current.Warrant, p, settings.Apply); err != nil {
			return refused, err
		}
	}
	if len(facts.Verdicts) == 0 {
		a.notEvaluated = &NotEvaluated{Reason: policies.EmptyReason, CloudRun: a.saved.IsCloudRun()}
	}
	return decision, nil
}

// verifyWarrant refuses a warrant that is outdated or whose inputs have changed. The argument apply is true if
// the warrant's own plan is about to be applied, and false if the plan is only read or compared.
func (j *Job) verifyWarrant(ctx context.Context, w api.Warrant, planDigest string, from api.Provenance, stored rootmodule.Values, apply bool) (api.Binding, error) {
	if err := run.Refuse(gate.CheckSaved(w.Binding)); err != nil {
		return api.Binding{}, err
	}
	j.Stack.Spec.RestoreTags(stored)
	if err := j.Stack.ResolvePlannedTool(ctx, w.Binding.Tool); err != nil {
		return api.Binding{}, err
	}
	if err := j.Stack.ResumeUnit(ctx, w.Binding, apply); err != nil {
		return api.Binding{}, err
	}
	if err := j.Stack.Inputs.Read(ctx, nil, w.Binding.Values); err != nil {
		return api.Binding{}, err
	}
	if err := j.Stack.RestoreVariables(w.Binding, stored); err != nil {
		return api.Binding{}, err
	}
	return j.Stack.Verify(ctx, w.Binding, planDigest, from)
}

// readForApply reads a verified plan and completes the variables for its apply.
func (j *Job) readForApply(ctx context.Context, saved *runner.Saved, b api.Binding) (*plan.Plan, error) {
	p, err := j.Stack.Read(ctx, saved, b)
	if err != nil {
		return nil, err
	}
	return p, j.Stack.CompleteVariables(b, p)
}

// Prepare reports the verdicts, and records that the apply begins.
func (a *attempt) Prepare(ctx context.Context) error {
	if a.notEvaluated != nil {
		a.notify(*a.notEvaluated)
	}
	if !reflect.DeepEqual(a.options.reported, a.result.Policies) {
		if err := a.Emit(Evaluated{Verdicts: a.result.Policies, Overrides: a.result.Overrides}); err != nil {
			return err
		}
	}
	if err := a.recordMoves(ctx, a.current.Warrant.Binding); err != nil {
		return err
	}
	a.noteApply(a.options, true)
	return a.current.BeginApply(a.decision)
}

// Execute runs the tool, and adds the apply to the audit log.
func (a *attempt) Execute(ctx context.Context) error {
	w := a.current.Warrant
	detail := map[string]string{"plan": w.Binding.Plan, "warrant": w.Seal, "command": a.options.Command, "commit": w.Binding.Commit, "policies": describeVerdicts(a.result.Policies)}
	err := a.Audit(identity.Entry{Action: "apply", Object: w.Run, Detail: detail}, a.options.Labels, func() (err error) {
		a.notify(Applying{})
		a.result.State, err = a.Stack.Apply(ctx, a.saved, a.decision)
		a.Stack.RecordApply(ctx, a.saved, a.plan, err, true)
		return err
	})
	if err := a.current.EndApply(err); err != nil {
		return err
	}
	a.result.Outcome = api.ApplyDone
	a.noteApply(a.options, false)
	a.notify(Applied{w, *a.result})
	return nil
}

// explainMissingPlan improves the error for an apply without a saved plan.
func (j *Job) explainMissingPlan(err error, o ApplyOptions) error {
	if _, w, missing := j.savedPreview(); missing == nil && o.File == "" {
		command := "assize apply --all"
		// Limit the suggested command to this instance, because the rollout may hold other environments too.
		if j.Key.Instance != "" {
			command = "assize apply '**:" + j.Key.Instance + "'"
		}
		return problem.New(api.Stale, "the plan is a preview, based on the planned outputs of %s", strings.Join(w.Upstream, " and ")).
			WithRefusal("upstream").
			WithHint("%s at the root, which replans it after the upstream apply", command)
	}
	if j.record != nil && o.File == "" {
		if last := j.record.findResult(j.Key); last.Deferred != nil {
			return rollout.NoPlan(last)
		}
	}
	if problem.Code(err) != api.NotFound || !o.Policies.Explicit() {
		return err
	}
	return problem.New(api.NotFound, `policies are checked against a saved plan: run "assize plan --out <file>", then "assize apply <file>"`)
}
