package control

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (c *Control) openRunFile(ctx context.Context, r *postgres.Run, f run.File) (*artifact.Reader, error) {
	switch {
	case r.Files[f] == "":
		return nil, problem.New(api.NotFound, "run %s has no %s; its status is %s", r.ID, f, r.Stage)
	case r.Expired && f != run.FileResults:
		return nil, problem.New(api.NotFound, "the %s of run %s was deleted after the retention period", f, r.ID)
	}
	return c.openArtifact(ctx, artifact.Name(r.Artifact(f)))
}

func (c *Control) readRunFile(ctx context.Context, r *postgres.Run, f run.File) ([]byte, error) {
	file, err := c.openRunFile(ctx, r, f)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(file)
}

func (c *Control) decodeRunFile(ctx context.Context, r *postgres.Run, f run.File, into any) error {
	text, err := c.readRunFile(ctx, r, f)
	if err != nil {
		return err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode(into)
}

// runPlan returns a run's plan and the values of its sensitive variables, which the plan
// need not mark.
func (c *Control) runPlan(ctx context.Context, r *postgres.Run) (p *plan.Plan, secrets secret.Catalog, err error) {
	raw, err := c.readRunFile(ctx, r, run.FilePlanJSON)
	if err != nil {
		return nil, secrets, err
	}
	if p, err = plan.Decode(raw); err != nil {
		return nil, secrets, err
	}
	if r.Files[run.FileSupplement] != "" {
		if err := c.decodeRunFile(ctx, r, run.FileSupplement, &p.Supplement); err != nil {
			return nil, secrets, err
		}
	}
	declared := r.Request.Reads
	if r.Rollout != nil {
		declared = declared.With(r.Rollout.DeclareOutputs())
	}
	p = p.WithOutside(p.Supplement.Outside, func() secret.Declarations { return declared })
	p.Flags = r.Request.Flags()
	p.Flags.Labels.Actor, p.Flags.Labels.Reason = r.Creator.Name, r.Request.Message
	inputs, err := c.runInputs(ctx, r)
	p = p.WithVariables(inputs.SensitiveNames(), inputs.CollectSecrets())
	if r.Request.Source != run.FromDrift { // a drift check reports outside changes in its own way
		p.Flags.Causes = cause.Find(p, r.DescribeEvidence())
	}
	return p, inputs.Secrets(), err
}

// reviewablePlan is like [Control.runPlan], but returns the plan for display. It also masks the variables that became
// sensitive after the run, and the secrets that the run inherits from earlier applies.
func (c *Control) reviewablePlan(ctx context.Context, r *postgres.Run) (*plan.Plan, error) {
	p, secrets, err := c.runPlan(ctx, r)
	if err != nil {
		return nil, err
	}
	late, err := c.lateSecrets(ctx, r)
	if err != nil {
		return nil, err
	}
	secrets = secrets.With(late.Secrets().Distinctive())
	inherited, err := c.inheritedSecrets(ctx, r)
	if err != nil {
		return nil, err
	}
	return p.WithSecrets(secrets.With(inherited)), nil
}

// A storedVerdict is a verdict as it is stored: with its findings, which the JSON of [api.Verdict] omits.
type storedVerdict struct {
	api.Verdict
	Findings []api.Finding `json:"findings"`
}

// RunResults returns the verdicts of a run that the caller has read, in the order of its
// policies. It is empty until they have been evaluated.
func (c *Control) RunResults(ctx context.Context, r *postgres.Run) (verdicts []api.Verdict, err error) {
	if r.Composition == nil {
		return nil, nil
	}
	var stored []storedVerdict
	err = c.decodeRunFile(ctx, r, run.FileResults, &stored)
	for _, s := range stored {
		s.Verdict.Findings = s.Findings
		verdicts = append(verdicts, s.Verdict)
	}
	return verdicts, err
}

// checkPlan evaluates the policies, outside any sandbox, against the plan JSON that a policy attempt has rendered.
// recordStep applies the attempt's own result to a run, and has already been applied to r.
func (c *Control) checkPlan(ctx context.Context, a postgres.Attempt, r *postgres.Run, recordStep func(*postgres.Run) error) error {
	release, err := c.admitPlan(ctx, r)
	if err != nil {
		return err
	}
	defer release()
	started := time.Now()
	p, secrets, err := c.runPlan(ctx, r)
	if err != nil {
		return err
	}
	verdicts, err := c.evaluatePolicies(ctx, r, r.Policies, p, secrets)
	if err != nil {
		return err
	}
	took := time.Since(started)
	results, err := c.storeResults(ctx, a.Stack, verdicts)
	if err != nil {
		return err
	}
	drift, err := c.listDriftFindings(ctx, r)
	if err != nil {
		return err
	}
	shared, err := c.findSharedObjects(ctx, r, p)
	if err != nil {
		return err
	}
	_, err = c.store.ChangeAttempt(ctx, a, func(r *postgres.Run, by run.Actor) error {
		r.Shared = shared
		r.Files[run.FileResults], r.DriftFindings = results, drift
		if err := recordStep(r); err != nil {
			return err
		}
		r.RecordPolicyTime(nil, took)
		return r.EndChecks(by, p, verdicts, r.Now, c.RunURL(r))
	})
	return err
}

// admitPlan limits how many large plans are evaluated in memory at once.
func (c *Control) admitPlan(ctx context.Context, r *postgres.Run) (release func(), err error) {
	file, err := c.openRunFile(ctx, r, run.FilePlanJSON)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if file.Size() < 8<<20 {
		return func() {}, nil
	}
	return c.Heavy(ctx)
}

func (c *Control) storeResults(ctx context.Context, stack string, verdicts []api.Verdict) (string, error) {
	var stored []storedVerdict
	for _, v := range verdicts {
		stored = append(stored, storedVerdict{v, v.Findings})
	}
	text, err := json.Marshal(stored)
	if err != nil {
		return "", err
	}
	return c.putArtifact(ctx, postgres.KindPolicyResult, stack, text)
}
