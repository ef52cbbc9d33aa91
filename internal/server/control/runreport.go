package control

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// cleanReport redacts a runner's report again, because the runner executes user code.
func (c *Control) cleanReport(ctx context.Context, a postgres.Attempt, result attempt.Result) (diagnostic.Report, error) {
	report := result.Report
	if result.Outcome == run.OutcomeSucceeded || result.Deferred {
		report = report.WithoutErrors()
	}
	if len(report.Diagnostics) == 0 && report.Apply == nil && len(report.Sections) == 0 {
		return report, nil
	}
	r, err := c.store.AttemptRun(ctx, a)
	if err != nil {
		return diagnostic.Report{}, err
	}
	inputs, err := c.runInputs(ctx, r)
	inherited, errInherited := c.inheritedCredentials(ctx, r.ID)
	if err = cmp.Or(err, errInherited); err != nil && Retryable(err) {
		return diagnostic.Report{}, err
	} else if err != nil { // drop the diagnostics, because recording the outcome matters more
		return diagnostic.Report{Omitted: len(report.Diagnostics), Timings: report.Timings}, nil
	}
	return report.Redact(credentialsOf(inputs.Secrets()).With(inherited).ForLog().Text), nil
}

// credentialsOf returns the secrets that are never shown. The runner decides whether to mask the other sensitive
// values, such as the port in a sensitive object, because only the runner reads the configuration.
func credentialsOf(secrets secret.Catalog) secret.Catalog {
	return secrets.ExceptLiterals(secrets.Texts())
}
