package control

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// replayPageTime ends a page early, before a client or proxy gives up on the request.
const replayPageTime = 10 * time.Second

// ReplayPolicyVersion evaluates a policy version against the stored plans of a page of runs. next is the cursor for the
// following page, or 0 after the last page. A policy can reveal a plan's values, so the caller must be allowed to
// manage the organisation's policies.
func (c *Control) ReplayPolicyVersion(ctx context.Context, who identity.Principal, id string, q postgres.RunQuery) (plans []api.ReplayedPlan, next int64, err error) {
	version, err := c.managedPolicyVersion(ctx, who, id)
	if err = cmp.Or(err, version.RequirePublished()); err != nil {
		return nil, 0, err
	}
	q.Organisation = version.Organisation
	var runs []*postgres.Run
	var left int
	err = c.View(ctx, func(v *postgres.View) error {
		runs, left, err = v.Runs(ctx, who, q)
		return err
	})
	start := time.Now()
	for _, r := range runs {
		if r.Organisation.ID != version.Organisation {
			return nil, 0, problem.New(api.NotFound, "the stack belongs to another organisation")
		}
		if r.Files[run.FileResults] != "" && !r.Expired && r.Request.Source != run.FromDrift {
			replayed, err := c.replayRun(ctx, r, version)
			if err != nil {
				return nil, 0, err
			}
			plans = append(plans, replayed)
		}
		next, left = r.Position, left-1
		if time.Since(start) > replayPageTime {
			break
		}
	}
	if left == 0 {
		next = 0
	}
	return plans, next, err
}

func (c *Control) replayRun(ctx context.Context, r *postgres.Run, version postgres.PolicyVersion) (out api.ReplayedPlan, err error) {
	p, secrets, err := c.runPlan(ctx, r)
	if err != nil {
		return out, err
	}
	stored, err := c.RunResults(ctx, r)
	if err != nil {
		return out, err
	}
	present := []api.Verdict{{Outcome: api.Passed}} // A run that did not have this policy set counts as having passed it.
	for i, v := range stored {
		if r.Policies[i].Set == version.Set && !r.Policies[i].IsCheck() {
			present = append(present, v)
		}
	}
	var policies []run.Policy
	for _, built := range version.Policies {
		policies = append(policies, run.Policy{Name: version.SetName + "/" + built.Path, Kind: run.PolicyPublished,
			Enforcement: api.HardMandatory, Version: version.ID, Digest: version.BundleDigest, Path: built.Path, CheckStage: built.CheckStage})
	}
	// Checks are left out, because they can run only on a runner.
	candidate, err := c.evaluatePolicies(ctx, r, slices.DeleteFunc(policies, run.Policy.IsCheck), p, secrets)
	if len(candidate) == 0 {
		candidate = []api.Verdict{{Outcome: api.Passed}}
	}
	out = suite.Replay(present, candidate)
	out.Path, out.Digest = r.Stack.Name+"/"+r.ID, p.Digest
	return out, err
}
