package control

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// StoreRolloutInput stores a commit's archive or a policy bundle for the runs of a
// rollout, and returns its digest.
func (c *Control) StoreRolloutInput(ctx context.Context, organisation, kind string, data []byte) (string, error) {
	return c.putArtifact(ctx, kind, organisation, data)
}

// A ForgePlan is a run's plan for readers who may have no account on the server. They see
// changed values, but no other state.
type ForgePlan struct {
	*plan.Plan
	Run           string   // the run's ID
	UnusedOutputs []string // for [run.CompareStateReads]
	CodeDiffs     []codeedit.Diff
	History       cause.History
}

// ForgePlan reads the plan of a run in a rollout, for display on the forge.
func (c *Control) ForgePlan(ctx context.Context, r *postgres.Run) (ForgePlan, error) {
	p, err := c.reviewablePlan(ctx, r)
	if err != nil {
		return ForgePlan{}, err
	}
	planned := ForgePlan{Plan: p, Run: r.ID, CodeDiffs: r.CodeDiffs, History: r.DescribeEvidence().History}
	if r.Rollout != nil {
		planned.UnusedOutputs = r.Rollout.UnusedOutputs
	}
	return planned, nil
}

// Items returns the plan's masked changes.
func (p ForgePlan) Items(verdicts []api.Verdict) []review.Item {
	options := forgeOptions(p.Plan)
	options.CodeDiffs = p.CodeDiffs
	return review.Items(p.Plan, verdicts, options)
}

// Since returns the masked changes of this plan that an earlier plan does not cover.
func (p ForgePlan) Since(earlier ForgePlan, inputs compare.Inputs) []review.Item {
	first, second := earlier.WithSecrets(p.Given()), p.WithSecrets(earlier.Given())
	return review.Compare(compare.Uncovered(first, second, inputs), "reviewed", "now", forgeOptions(first, second))
}

// Differences is like [ForgePlan.Since], but compares with the plan of another commit. It also reports an unknown value
// that is now known, and a change that is gone.
func (p ForgePlan) Differences(earlier ForgePlan) []review.Item {
	first, second := earlier.WithSecrets(p.Given()), p.WithSecrets(earlier.Given())
	return review.Since(first, second, forgeOptions(first, second))
}

// forgeOptions are the [reviewOptions] for readers on the forge, who may not see the state.
func forgeOptions(plans ...*plan.Plan) review.Options {
	return review.Options{Folds: true, Scrub: plan.Scrubber(plans[0].Given(), plans...)}
}

// ToolText returns a run's plan as the tool printed it, or "" if that has more than limit bytes.
func (c *Control) ToolText(ctx context.Context, id string, limit int) (string, error) {
	if limit <= 0 {
		return "", nil
	}
	log, err := c.ReadLog(ctx, postgres.Server(), id, LogQuery{Phase: run.PhasePlan})
	if err != nil || int64(len(log.Text)) < log.Size {
		return "", err
	}
	if text := comment.ToolText(string(log.Text)); len(text) <= limit {
		return text, nil
	}
	return "", nil
}

// PlanVariables returns the variables that a repository stack's runs get.
func (c *Control) PlanVariables(ctx context.Context, stack string) ([]attempt.Variable, error) {
	inputs, err := c.collectInputs(ctx, postgres.Server(), stack, NewRun{})
	return inputs.Variables, err
}
