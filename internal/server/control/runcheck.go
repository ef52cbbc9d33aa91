package control

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/policyset"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// describeCheck adds the run's next check to an attempt's manifest, with only the variables that the check declares.
func (c *Control) describeCheck(ctx context.Context, r *postgres.Run, m *attempt.Manifest) error {
	p, due := r.NextCheck()
	if !due {
		return problem.New(api.Conflict, "run %s has no check left to run", r.ID)
	}
	spec, err := c.readCheck(ctx, r, p)
	if err != nil {
		return err
	}
	inputs, err := c.runInputs(ctx, r)
	for _, v := range inputs.Variables {
		if v.Env && (slices.Contains(spec.Secrets, v.Key) || v.Key == "TF_WORKSPACE" && m.Repository != nil) {
			m.Inputs.Variables = append(m.Inputs.Variables, v)
		}
	}
	m.Check, m.Inputs.Ignores, m.Inputs.Changed, m.Inputs.FormerDir = &spec, inputs.Ignores, inputs.Changed, inputs.FormerDir
	return err
}

func (c *Control) readCheck(ctx context.Context, r *postgres.Run, p run.Policy) (checkspec.Spec, error) {
	bundle, err := c.readPolicyArtifact(ctx, artifact.Name{Kind: postgres.KindPolicyBundle, Owner: r.Stack.Organisation, Digest: p.Digest})
	if err != nil {
		return checkspec.Spec{}, err
	}
	return policyset.ReadCheck(bundle, p.Path)
}

// toolInputs returns the inputs of a plan or an apply. The secrets of checks are
// left out, because the configuration's code could read them.
func (c *Control) toolInputs(ctx context.Context, r *postgres.Run) (attempt.Inputs, error) {
	inputs, err := c.runInputs(ctx, r)
	if err != nil {
		return attempt.Inputs{}, err
	}
	inputs.Variables = slices.Clone(inputs.Variables)
	isSecret := func(v attempt.Variable) bool { return v.Env && v.Sensitive }
	var withheld []string
	if r.Rollout != nil {
		withheld = slices.Clone(r.Rollout.CheckSecrets)
	}
	for _, p := range r.Policies {
		if !p.IsCheck() || !slices.ContainsFunc(inputs.Variables, isSecret) {
			continue
		}
		spec, err := c.readCheck(ctx, r, p)
		if err != nil {
			return attempt.Inputs{}, err
		}
		withheld = append(withheld, spec.Secrets...)
	}
	inputs.Variables = slices.DeleteFunc(inputs.Variables, func(v attempt.Variable) bool { return isSecret(v) && slices.Contains(withheld, v.Key) })
	return inputs, nil
}

// endStep ends a successful attempt of the policy or check phase. After the run's last such attempt, it also evaluates
// the plan.
func (c *Control) endStep(ctx context.Context, a postgres.Attempt, runner *api.Timings, unusedOutputs []string) error {
	record := func(r *postgres.Run) error {
		if r.Rollout != nil && a.Phase == run.PhasePolicy {
			r.Rollout.UnusedOutputs = unusedOutputs
		}
		r.RecordPolicyTime(runner, 0)
		return r.RecordStep(a.Phase)
	}
	r, err := c.store.AttemptRun(ctx, a)
	if err != nil {
		return err
	}
	ended, _ := r.NextCheck()
	if err := record(r); err != nil {
		return err
	}
	if !r.Rendered {
		err = c.guardPlan(ctx, r, ended)
	} else if _, more := r.NextCheck(); !more {
		return c.checkPlan(ctx, a, r, record)
	}
	if err != nil {
		return err
	}
	return c.store.AdvanceAttempt(ctx, a, record)
}

// guardPlan evaluates the result of a check that runs before the plan, and returns an error if that result forbids
// planning.
func (c *Control) guardPlan(ctx context.Context, r *postgres.Run, p run.Policy) error {
	inputs, err := c.runInputs(ctx, r)
	if err != nil {
		return err
	}
	results, err := c.readCheckResults(ctx, r)
	if err != nil {
		return err
	}
	verdicts, err := c.evaluatePolicies(ctx, r, []run.Policy{p}, &plan.Plan{}, inputs.Secrets())
	if err != nil {
		return err
	}
	return results.ByName[p.Name].StopsPlan(verdicts[0])
}

// readCheckResults returns the results that a run's checks have reported so far, by the names that the run has stored
// for the checks.
func (c *Control) readCheckResults(ctx context.Context, r *postgres.Run) (set.CheckResults, error) {
	results := set.CheckResults{ByName: map[string]checkspec.Result{}, Dir: r.Provenance.Source.WorkingDirectory}
	for f := range r.Files {
		name, isResult := f.CheckName()
		if !isResult {
			continue
		}
		data, err := c.readRunFile(ctx, r, f)
		if err != nil {
			return results, err
		}
		var result checkspec.Result
		if json.Unmarshal(data, &result) != nil {
			result = checkspec.Result{Error: "the runner sent an invalid result", Hint: "start a new run"}
		}
		results.ByName[name] = result
	}
	if len(results.ByName) == 0 {
		return results, nil
	}
	inputs, err := c.runInputs(ctx, r)
	results.Changed, results.Deleted = inputs.Changed, inputs.Deleted
	return results, err
}
