package run

import (
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// newUncertainFailure returns the error of an apply whose result is unknown. Its summary is only the cause.
func (r *Remote) newUncertainFailure(cause string) problem.Notice {
	return problem.Notice{
		Message: "the result of the apply is unknown: " + cause + ". The stack stays locked",
		Hint:    "run: assize run recover " + r.ID,
		Summary: cause + ".",
	}
}

// ErrorParts returns the parts of Error. If the run was stored without them, all of Error is the message and the summary.
func (r *Remote) ErrorParts() problem.Notice {
	if r.Failure.Line() == r.Error {
		return r.Failure
	}
	return problem.Notice{Message: r.Error, Summary: r.Error}
}

// QuotedError returns Error with the tool's first error, which can contain values.
func (r *Remote) QuotedError() string { return r.quoteFirstError(r.Report) }

// quoteFirstError returns Error with the report's first error between the message and the hint.
func (r *Remote) quoteFirstError(report diagnostic.Report) string {
	quote := report.Quote()
	if quote == "" || r.Stage != StageFailed {
		return r.Error
	}
	parts := r.ErrorParts()
	return problem.Join(parts.Message+": "+quote, parts.Hint)
}

// RedactOutput masks secrets in the run's report and error.
func (r *Remote) RedactOutput(mask func(string) string) {
	parts := r.ErrorParts()
	r.Report = r.Report.Redact(mask)
	r.Error = mask(r.Error)
	r.Failure = problem.Notice{Message: mask(parts.Message), Hint: mask(parts.Hint), Summary: mask(parts.Summary)}
	// A secret spans the message and the hint, so masking them separately has missed it. Use the masked whole text
	// instead.
	if r.Failure.Line() != r.Error {
		r.Failure = problem.Notice{Message: r.Error, Summary: r.Error}
	}
}
