package checkout

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/support/problem"
)

// replanStack plans a stack again after its dependencies were applied, and applies the new
// plan if it matches the reviewed one. Otherwise the new plan stays saved for review
// (docs/reference/rollouts.md#applying).
func (j *Job) replanStack(ctx context.Context, reviewed *plan.Plan, inputs api.Binding, o ApplyOptions) (api.StackResult, error) {
	if err := o.checkShown(j.Key, inputs.Plan); err != nil {
		return j.record.findResult(j.Key), err
	}
	options, err := o.planOptions(inputs)
	if err != nil {
		return j.record.findResult(j.Key), err
	}
	if err := j.Stack.CompleteVariables(inputs, reviewed); err != nil {
		return j.record.findResult(j.Key), err
	}
	// Compare the inputs as well as the plans, because unknown values in the reviewed plan would hide an edit
	// (docs/reference/rollouts.md#applying).
	mayDiffer := func(name string) bool {
		return j.setPerMode(name) || inputs.Unit != nil && slices.Contains(inputs.Unit.Volatile, name)
	}
	options.verify = func(p *runner.Planned) error {
		return cmp.Or(j.Stack.Recheck(inputs, p.Binding), run.CompareVariables(reviewed, p.Plan, mayDiffer))
	}
	options.verified = &inputs
	options.Compared = true
	options.earlier = j.holdPlan("")
	defer options.earlier.close()
	backup, err := j.Stack.Plans.BackUp("")
	if err != nil {
		return j.record.findResult(j.Key), err
	}
	defer backup.Close()
	planned, err := j.planStack(ctx, options)
	if err != nil && j.Stack.LockWasHeld() && backup.Restore() {
		return j.record.findResult(j.Key), problem.New(problem.Code(err), "%w", err).
			WithHint("the reviewed plan is kept; apply again when the lock is released")
	}
	r := planned.stackResult()
	if !planned.Saved {
		return r, err
	}
	verified := compare.Inputs{SameConfiguration: true, SameFiles: true, MayDiffer: mayDiffer}
	difference, mismatch := run.CompareWithShown(reviewed, planned.Plan, verified)
	if !difference.Equal {
		j.notify(Compared{difference})
	}
	if err != nil || !planned.NeedsApply() { // an empty plan needs no review
		return r, err
	}
	if mismatch != nil {
		return r, mismatch
	}
	if err := run.CompareKnownOutputs(inputs, planned.Warrant.Binding); err != nil {
		return r, err
	}
	j.notify(Compared{difference})
	o.warrantChecksum, o.reported = r.Warrant, planned.Warrant.Verdicts
	// The new plan matches the plan that was shown, and the checksum prevents any other plan from being applied.
	o.CheckShown = nil
	return j.applyRecorded(ctx, r, o)
}

// planDeferred makes a deferred stack's first plan. The plan has not been reviewed, so
// it is left for the next apply (docs/concepts/preview.md#deferred-stacks).
func (j *Job) planDeferred(ctx context.Context, last api.StackResult, o ApplyOptions) (api.StackResult, error) {
	options, err := o.planOptions(api.Binding{Flags: last.Deferred.Flags, Provenance: last.Deferred.Provenance})
	if err != nil {
		return last, err
	}
	options.deferred = last.Deferred
	planned, err := j.planStack(ctx, options)
	if planned.Plan == nil && (problem.Code(err) == api.Refused || j.Stack.LockWasHeld()) {
		return last, err // the stack stays deferred, so that the next apply can supply a missing variable or get the lock
	}
	if err == nil && planned.NeedsApply() {
		err = problem.New(api.Refused, "this deferred stack is now planned and needs confirmation").
			WithRefusal("unreviewed_plan").
			WithHint("review it with assize show %s, then run assize apply again", j.Key)
	}
	return planned.stackResult(), err
}

// planOptions returns the options for repeating an earlier plan during an apply.
func (o ApplyOptions) planOptions(earlier api.Binding) (PlanOptions, error) {
	flags, err := planflags.Of(earlier)
	return PlanOptions{Policies: o.Policies, Provenance: o.Provenance, Flags: flags, known: &earlier.Provenance}, err
}

// setPerMode reports whether the stack's env setting assigns an input variable, whose value may then differ
// between plan and apply.
func (j *Job) setPerMode(variable string) bool {
	_, ok := j.settings.Env["TF_VAR_"+variable]
	return ok
}

// reviewedPlan returns the preview or saved plan that a replan is compared with, after
// checking that its inputs are unchanged.
func (j *Job) reviewedPlan(ctx context.Context, step rollout.Step) (*plan.Plan, api.Binding, error) {
	if step == rollout.ReplanPreview {
		p, w, err := j.savedPreview()
		verify := func(stored rootmodule.Values) error { return j.verifyInputs(ctx, w, stored) }
		if err == nil && p == nil {
			p, err = j.Stack.RenderKept(ctx, w.Binding, verify)
		} else if err == nil {
			err = verify(variables.OfPlan(p))
		}
		return p, w.Binding, err
	}
	saved, err := j.Stack.Take("")
	if err != nil {
		return nil, api.Binding{}, err
	}
	defer saved.Close()
	r, err := resumeRun(saved)
	if err == nil {
		err = j.verifyInputs(ctx, r.Warrant, saved.Variables())
	}
	if err != nil {
		return nil, api.Binding{}, err
	}
	p, err := j.Stack.Read(ctx, saved, r.Warrant.Binding)
	if err == nil && p.Digest != r.Warrant.Binding.Document {
		err = problem.New(api.Stale, "the plan's JSON does not match its warrant").
			WithRefusal("document").
			WithAction(problem.Plan.Action())
	}
	return p, r.Warrant.Binding, err
}

func (j *Job) verifyInputs(ctx context.Context, w api.Warrant, stored rootmodule.Values) error {
	now, err := j.verifyWarrant(ctx, w, w.Binding.Plan, w.Binding.Provenance, stored, false)
	return j.acceptLaterState(w.Binding, now, err)
}

// savedPreview returns the stored preview, after checking it against its warrant. The returned plan is nil if
// the stack uses encryption, because only the tool can read an encrypted plan.
func (j *Job) savedPreview() (*plan.Plan, api.Warrant, error) {
	kept, err := j.Stack.Plans.Kept()
	if err != nil {
		return nil, api.Warrant{}, err
	}
	r, err := run.Resume(kept.Warrant)
	if err != nil || kept.Plan == nil {
		return nil, r.Warrant, err
	}
	p, err := plan.Decode(kept.Plan)
	if err != nil || p.Digest != r.Warrant.Binding.Document {
		return nil, r.Warrant, problem.New(api.Stale, "the preview does not match its warrant").
			WithRefusal("plan").
			WithAction(problem.Plan.Action())
	}
	p.Flags.Moves = r.Warrant.Binding.Moves
	runner.RestoreFacts(p, r.Warrant.Binding)
	j.Stack.Secrets.Learn(planflags.ReadsOf(r.Warrant.Binding))
	return p.WithOutside(kept.Outside, j.Stack.Secrets.Declarations), r.Warrant, nil
}

// SavedPlan returns the stack's preview or saved plan, for display.
func (j *Job) SavedPlan(ctx context.Context) (p *plan.Plan, preview bool, err error) {
	defer j.Stack.Wrapper.Stop()
	p, w, err := j.savedPreview()
	if err == nil && p == nil {
		p, err = j.decryptPreview(ctx, w.Binding)
		return p, true, err
	}
	if problem.Code(err) != api.NotFound {
		return p, true, err
	}
	p, _, err = j.reviewedPlan(ctx, rollout.ReplanSaved)
	return p, false, err
}

// HasSavedPlan reports whether [Job.SavedPlan] has anything to read, be it valid or not.
func (j *Job) HasSavedPlan() bool {
	_, _, err := j.savedPreview()
	return problem.Code(err) != api.NotFound || hasPlanFile(j.Config, j.Key)
}

// decryptPreview has the tool render an encrypted preview for display. It works before the upstream stacks are applied.
func (j *Job) decryptPreview(ctx context.Context, b api.Binding) (*plan.Plan, error) {
	if err := j.Stack.VerifyFiles(ctx, b); err != nil {
		return nil, err
	}
	const hint = "read it in the output of assize plan"
	p, err := j.Stack.RenderKept(ctx, b, func(stored rootmodule.Values) error {
		if err := j.Stack.ResumeUnit(ctx, b, false); err != nil {
			return problem.New(problem.Code(err), "cannot decrypt the preview: %w", err).WithHint(hint)
		}
		if err := j.Stack.RestoreVariables(b, stored); err != nil {
			return err
		}
		return j.Stack.Prepare(ctx)
	})
	if err == nil && p.Digest != b.Document {
		// The digests can differ, for example, if only the planned upstream outputs tell which values are sensitive.
		return nil, problem.New(api.Stale, "the encrypted preview of %s cannot be shown as it was planned", j.Key).WithHint(hint)
	}
	return p, err
}

// SavedPlanText returns the tool's own text of the plan that [Job.SavedPlan] has verified.
func (j *Job) SavedPlanText(ctx context.Context, preview, color bool) ([]byte, error) {
	if preview {
		return nil, problem.New(api.Invalid, "%s has only a preview, which has no plan file", j.Key).
			WithHint("assize show --full %s; the tool's text is in the output of assize plan", j.Key)
	}
	saved, err := j.Stack.Take("")
	if err != nil {
		return nil, err
	}
	defer saved.Close()
	return j.Stack.Text(ctx, saved, color)
}
