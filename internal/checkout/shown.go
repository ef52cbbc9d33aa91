package checkout

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/stack"
)

// This file lets a caller limit an apply to the plans that it was shown (docs/reference/mcp.md#which-plan-is-applied).

func (j *Job) reportPlan(w api.Warrant) {
	if j.driver.ReportPlan == nil {
		return
	}
	if err := j.driver.ReportPlan(w); err != nil {
		j.warn(err.Error())
	}
}

// ReadSavedPlan returns the plan that is saved in file, for display. Unlike [Job.SavedPlan], it does not
// compare the plan's inputs with the checkout.
func (j *Job) ReadSavedPlan(ctx context.Context, file string) (*plan.Plan, error) {
	defer j.Stack.Wrapper.Stop()
	saved, err := j.Stack.Take(file)
	if err != nil {
		return nil, err
	}
	defer saved.Close()
	r, err := resumeRun(saved)
	if err != nil {
		return nil, err
	}

	b := r.Warrant.Binding
	j.Stack.Spec.RestoreTags(saved.Variables())
	if err := j.Stack.ResolvePlannedTool(ctx, b.Tool); err != nil {
		return nil, err
	}
	if err := j.Stack.ResumeUnit(ctx, b, false); err != nil {
		return nil, err
	}
	if err := j.Stack.RestoreVariables(b, saved.Variables()); err != nil {
		return nil, err
	}
	p, err := j.Stack.Read(ctx, saved, b)
	if err != nil {
		return nil, err
	}
	j.reportPlan(r.Warrant)
	return p, nil
}

func (o ApplyOptions) checkShown(k stack.Key, planDigest string) error {
	if o.CheckShown == nil {
		return nil
	}
	return o.CheckShown(k, planDigest)
}

// checkAllShown refuses a rollout before its first change if one of its saved plans was not shown. Each
// stack's apply repeats the check on the copy of the plan that it uses.
func (r *Rollout) checkAllShown(keys []stack.Key, o ApplyOptions, start applyStart) error {
	for _, k := range keys {
		w, saved := start.warrants[k]
		if !saved || o.refused[k] != nil {
			continue
		}
		if err := o.checkShown(k, w.Binding.Plan); err != nil && r.Unfinished(k) {
			return err
		}
	}
	return nil
}

// FindPlanDigest returns the digest of the plan that is saved in file or, if file is "", of the stack's saved plan
// or preview. It returns "" if there is no usable plan.
func (j *Job) FindPlanDigest(file string) string {
	if saved, err := j.SavedRun(file); err == nil {
		return saved.Warrant.Binding.Plan
	}
	if _, w, err := j.savedPreview(); err == nil && file == "" {
		return w.Binding.Plan
	}
	return ""
}

// SavedVerdicts returns the verdicts on the plan or preview that [Job.SavedPlan] has verified.
func (j *Job) SavedVerdicts(preview bool) ([]api.Verdict, error) {
	if preview {
		_, w, err := j.savedPreview()
		return w.Verdicts, err
	}
	saved, err := j.Stack.Take("")
	if err != nil {
		return nil, err
	}
	defer saved.Close()
	r, err := resumeRun(saved)
	return r.Warrant.Verdicts, err
}
