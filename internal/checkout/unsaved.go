package checkout

import (
	"context"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner"
)

// PlanUnsaved plans the stack for a policy's fixture. It evaluates no policy, so that it can return a plan that one
// would deny. The plan can never be applied, and the stack's saved plan stays.
func (j *Job) PlanUnsaved(ctx context.Context) (p *plan.Plan, err error) {
	err = j.runAlone(ctx, func() error {
		runID := newID("run_")
		if err := j.prePlan(ctx, runID); err != nil {
			return err
		}
		j.noteFormerInputs(ctx, PlanOptions{})
		planned, err := j.Stack.Plan(ctx, runner.Options{})
		if err != nil {
			return err
		}
		defer planned.Close()
		p = planned.Plan
		return j.Stack.FinishPlan(ctx, runner.AfterPlan{RunID: runID, File: planned.File(), Show: planned.Show})
	})
	return p, err
}
