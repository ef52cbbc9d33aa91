package checkout

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/checkrun"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// checkResults holds the results of one plan's checks, by [resultKey].
type checkResults map[string]checkspec.Result

// resultKey includes the definition's digest, so that an edited check runs again.
func resultKey(c set.Policy) string { return c.Source.Path + " " + c.Source.Digest() }

// runChecks runs the checks that have no result yet. If p is nil, it runs only the checks that come before the plan, and
// returns an error if one of those checks forbids planning. A check that changes the plan's inputs is always an error.
func (j *Job) runChecks(ctx context.Context, policies set.Set, p *plan.Plan, results checkResults) error {
	for _, c := range policies.Checks {
		spec, err := checkspec.FromSource(c.Source)
		if err != nil {
			return err
		}
		if _, done := results[resultKey(c)]; done || p == nil && !spec.BeforePlan {
			continue
		}
		result := j.runCheck(ctx, spec, p)
		if ctx.Err() != nil {
			return problem.New(api.Unavailable, "interrupted")
		}
		if result.ChangedInputs { // this is an error at any enforcement level, because the check ran in the checkout itself
			return &run.PolicyError{Err: problem.New(api.Refused, "check %s: %s", spec.Name, result.Error).WithHint("%s", result.Hint)}
		}
		results[resultKey(c)] = result
		if p != nil {
			continue
		}
		alone := set.Set{Checks: []set.Policy{c}, Now: policies.Now}
		if err := result.StopsPlan(j.withChecks(alone, results).EvaluatePlan(ctx, &plan.Plan{})[0]); err != nil {
			return &run.PolicyError{Err: err}
		}
	}
	return nil
}

func (j *Job) runCheck(ctx context.Context, spec checkspec.Spec, p *plan.Plan) checkspec.Result {
	defer j.Stack.Console.Stopwatch.Start(diagnostic.Policy)()
	c := j.newCheckRun(spec)
	if !spec.BeforePlan {
		c.PlanJSON = p.Raw
	}
	// Only these checks compare with the base commit; the others count old findings too, and pipelines rely on that.
	if spec.Scans != nil && !spec.BlockUnchanged {
		c.FormerDir = j.formerDir
		c.CopyBase = func(ctx context.Context, dir string) error { return j.Config.CopyBase(ctx, j.freshness.Ref, dir) }
	}
	return j.Stack.RunCheck(ctx, c)
}

func (j *Job) newCheckRun(spec checkspec.Spec) checkrun.Check {
	return checkrun.Check{Spec: spec, Root: j.Config.Root, Dir: j.Key.Path, Key: j.Key.String(), Tool: j.Stack.Work.Tool(), Environ: j.driver.Environ}
}

// dropOutdated removes the results of checks whose scripts or configuration have changed, so that they run again.
func (j *Job) dropOutdated(policies set.Set, results checkResults) {
	for _, c := range policies.Checks {
		spec, err := checkspec.FromSource(c.Source)
		if err != nil || !j.newCheckRun(spec).HasSameFiles(results[resultKey(c)]) {
			delete(results, resultKey(c))
		}
	}
}

// withChecks returns the policies together with the checks and their results.
func (j *Job) withChecks(policies set.Set, results checkResults) set.Set {
	byName := map[string]checkspec.Result{}
	for _, c := range policies.Checks {
		byName[c.Source.Path] = results[resultKey(c)]
	}
	return policies.WithChecks(set.CheckResults{ByName: byName, Dir: j.Key.Path})
}

func (r checkResults) encode() []byte {
	data, _ := json.Marshal(r) // cannot fail: check results hold only plain values
	return data
}

// computeDigest returns the digest of the check results, which the plan's warrant records. It returns "" if
// there are no results.
func (r checkResults) computeDigest() string {
	if len(r) == 0 {
		return ""
	}
	return digestOfResults(r.encode())
}

func digestOfResults(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }
