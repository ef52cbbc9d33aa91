package checkout

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A planReview holds the steps that a checkout takes after a plan. [runner.Stack.FinishPlan] puts them in order.
type planReview struct {
	job      *Job
	options  PlanOptions
	source   policy.Run
	policies set.Set
	planned  *runner.Planned

	// The steps of the review fill in the following fields.
	results  checkResults
	verdicts []api.Verdict
	result   *PlanResult
}

func (p *planReview) steps() runner.AfterPlan {
	return runner.AfterPlan{
		RunID:            p.result.Warrant.Run,
		File:             p.planned.File(),
		Show:             p.planned.Show,
		Check:            p.runChecks,
		Evaluate:         p.evaluatePolicies,
		Accept:           p.acceptPlan,
		Store:            p.storePlan,
		ExplainHookError: notSaved,
	}
}

// runChecks runs the checks that need a plan, and binds the warrant to the results of all checks.
func (p *planReview) runChecks(ctx context.Context) error {
	if err := p.job.runChecks(ctx, p.policies, p.planned.Plan, p.results); err != nil {
		return notSaved(err)
	}
	p.planned.Binding.Checks = p.results.computeDigest()
	return p.result.RecordPlan(p.planned.Binding, p.planned.Plan.Summary())
}

func (p *planReview) evaluatePolicies(ctx context.Context) error {
	j := p.job
	policies := j.withRun(j.withChecks(p.policies, p.results), p.source, p.options.Policies.Trusted)
	p.verdicts = j.evaluatePolicies(ctx, policies, p.planned.Plan)
	if ctx.Err() != nil { // an interrupt also stops the policy evaluators, so their errors are not verdicts
		return notSaved(problem.New(api.Unavailable, "interrupted"))
	}
	return p.result.RecordVerdicts(p.policies.StackPath, p.verdicts)
}

// acceptPlan makes the last checks that can keep a plan from being saved.
func (p *planReview) acceptPlan(ctx context.Context) error {
	if err := p.job.checkFormerPolicies(p.planned.Binding.Moves); err != nil {
		return notSaved(err)
	}
	if err := p.job.checkLeftState(ctx, p.planned.Plan); err != nil {
		return notSaved(err)
	}
	if p.options.verify == nil {
		return nil
	}
	if err := p.options.verify(p.planned); err != nil {
		return notSaved(err)
	}
	return nil
}

func (p *planReview) storePlan(ctx context.Context) error {
	if err := p.job.saveFootprint(*p.result); err != nil {
		return notSaved(err)
	}
	return p.job.savePlan(ctx, &p.result.Run, p.planned, p.results, p.options.File)
}
