package runner

import (
	"context"

	"github.com/assize-iac/assize/internal/runner/hooks"
)

// AfterPlan has the steps that follow a successful plan. The caller, which plans in a checkout or in a remote job,
// supplies them. [Stack.FinishPlan] runs them in order after [Stack.PlanAt].
type AfterPlan struct {
	RunID string
	File  string // the plan file
	// Show returns the plan's JSON. It is called only if there is a post-plan hook.
	Show func(context.Context) ([]byte, error)

	// Check runs the caller's checks of the plan, before the policies are evaluated.
	Check Step
	// Evaluate runs the policies. A denial is not an error here, because the hooks also run for a denied plan.
	Evaluate Step
	// Accept makes the last checks that can refuse the plan. It follows the post-plan hook.
	Accept Step
	// Store saves or uploads the plan.
	Store Step

	// ExplainHookError returns the error to report for a hook that has failed. It may be nil.
	ExplainHookError func(error) error
}

// A Step is one action of [AfterPlan]. It is nil if the checkout or remote job has nothing to do at that point.
type Step func(context.Context) error

func (step Step) run(ctx context.Context) error {
	if step == nil {
		return nil
	}
	return step(ctx)
}

// FinishPlan is the sequence after every successful plan, in a checkout, in CI, in a drift check and
// on a server. It stops at the first error.
func (s *Stack) FinishPlan(ctx context.Context, a AfterPlan) error {
	if err := a.Check.run(ctx); err != nil {
		return err
	}
	if err := a.Evaluate.run(ctx); err != nil {
		return err
	}
	if err := s.runPostPlanHook(ctx, a); err != nil {
		return a.explainHook(err)
	}
	if err := a.Accept.run(ctx); err != nil {
		return err
	}
	// A unit's after hooks can fail the plan, so they run before the plan is stored.
	if err := s.Wrapper.FinishPlan(a.File); err != nil {
		return a.explainHook(err)
	}
	return a.Store.run(ctx)
}

func (s *Stack) runPostPlanHook(ctx context.Context, a AfterPlan) error {
	if !s.Hooks.Has("post-plan") {
		return nil
	}
	document, err := a.Show(ctx)
	if err != nil {
		return err
	}
	return s.Hooks.Run(ctx, "post-plan", hooks.Input{RunID: a.RunID, PlanJSON: document, PlanFile: a.File})
}

func (a AfterPlan) explainHook(err error) error {
	if a.ExplainHookError == nil {
		return err
	}
	return a.ExplainHookError(err)
}
