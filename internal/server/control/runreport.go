package control

import (
	"context"

	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/redact"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// cleanReport redacts a runner's report again, because the runner executes user code.
func (c *Control) cleanReport(ctx context.Context, a postgres.Attempt, result attempt.Result) (diagnostic.Report, error) {
	report := result.Report
	if result.Outcome == run.OutcomeSucceeded || result.Deferred {
		report = report.WithoutErrors()
	}
	if report.IsZero() {
		return report, nil
	}
	r, err := c.store.AttemptRun(ctx, a)
	if err != nil {
		return diagnostic.Report{}, err
	}
	inputs, err := c.runInputs(ctx, r)
	if err != nil && Retryable(err) {
		return diagnostic.Report{}, err
	} else if err != nil { // the outcome matters more
		return diagnostic.Report{Omitted: len(report.Diagnostics)}, nil
	}
	return report.Redact(diagnostic.Redactor(redact.New(inputs.Secrets()))), nil
}
