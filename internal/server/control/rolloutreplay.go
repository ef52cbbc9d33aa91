package control

import (
	"context"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// ReplayProposedPolicies evaluates a run's plan under two lists of stored policies and checks, and compares the
// results. No check is executed: each uses the report that the run stored, and a check without a report is left out.
// The proposed policies are unreviewed and could quote the plan, so the result has no text that they compute: no
// messages, and only the addresses that the plan changes.
func (c *Control) ReplayProposedPolicies(ctx context.Context, r *postgres.Run, present, candidate []run.Policy) (api.ReplayedPlan, error) {
	release, err := c.admitPlan(ctx, r)
	if err != nil {
		return api.ReplayedPlan{}, err
	}
	defer release()
	p, secrets, err := c.runPlan(ctx, r)
	if err != nil {
		return api.ReplayedPlan{}, err
	}
	var sides [2][]api.Verdict
	for i, policies := range [][]run.Policy{present, candidate} {
		policies = slices.DeleteFunc(slices.Clone(policies), func(p run.Policy) bool { return p.IsCheck() && !r.HasCheckResult(p) })
		verdicts, err := c.evaluatePolicies(ctx, r, policies, p, secrets)
		if err != nil {
			return api.ReplayedPlan{}, err
		}
		// A passing verdict is added, so that an empty list of policies counts as passed.
		sides[i] = append(verdicts, api.Verdict{Outcome: api.Passed})
	}
	replayed := suite.Replay(sides[0], sides[1])
	p = p.WithSecrets(secrets)
	replayed.Added, replayed.Removed, replayed.Errors = withoutComputedText(replayed.Added, p), withoutComputedText(replayed.Removed, p), nil
	return replayed, nil
}

// HasReportsFor reports whether a run has executed every check in the given list of policies, with the same command and
// files.
func (c *Control) HasReportsFor(ctx context.Context, r *postgres.Run, policies []run.Policy) (bool, error) {
	for _, p := range policies {
		if !p.IsCheck() {
			continue
		}
		i := slices.IndexFunc(r.Policies, func(ran run.Policy) bool { return ran.Name == p.Name && r.HasCheckResult(ran) })
		if i < 0 {
			return false, nil
		}
		ran, err := c.readCheck(ctx, r, r.Policies[i])
		if err != nil {
			return false, err
		}
		wanted, err := c.readCheck(ctx, r, p)
		if err != nil {
			return false, err
		}
		// These two settings may differ, because they are applied only after the check has produced its report.
		wanted.BlockUnchanged, wanted.MinSeverity = ran.BlockUnchanged, ran.MinSeverity
		if !reflect.DeepEqual(ran, wanted) {
			return false, nil
		}
	}
	return true, nil
}

func withoutComputedText(findings []api.Finding, p *plan.Plan) (kept []api.Finding) {
	addresses := map[string]bool{}
	for _, c := range p.Changes {
		addresses[p.RedactAddress(c.Address)] = true
	}
	for _, f := range findings {
		plain := api.Finding{Policy: f.Policy, Level: f.Level, Excepted: f.Excepted}
		if addresses[f.Address] {
			plain.Address = f.Address
		}
		kept = append(kept, plain)
	}
	return kept
}
