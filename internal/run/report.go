package run

import (
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// RecordReport adds a runner's report, which user code could have written. A retried
// attempt replaces the errors of the one before.
func (r *Remote) RecordReport(report diagnostic.Report) {
	if r.Granted == nil {
		report.Apply = nil
	}
	r.Report = r.Report.WithoutErrors().Merge(report).Limit(diagnostic.RunBytes)
	r.Report.Untouched = report.Untouched
}

// RecordPolicyTime adds the timings of the policy phase's runner, and the server's evaluation.
func (r *Remote) RecordPolicyTime(runner *api.Timings, evaluation time.Duration) {
	phase := diagnostic.Report{Timings: runner}.Merge(diagnostic.Report{Timings: &api.Timings{Policy: evaluation.Seconds()}})
	r.Report = r.Report.Merge(phase).Limit(diagnostic.RunBytes)
}

// Published returns the error and the report for a forge or a job's log, in about size
// bytes. summaryOnly is the setting plan_output: summary.
func (r *Remote) Published(summaryOnly bool, size int) (string, diagnostic.Report) {
	report := r.Report
	if summaryOnly {
		report = report.WithoutValues()
	}
	reason := r.quoteFirstError(report)
	report.Diagnostics = append(r.Shared.publicWarnings(summaryOnly), report.Diagnostics...)
	if onlyStoredAreUndeclared(r.Report.Diagnostics) {
		report.Diagnostics = slices.DeleteFunc(slices.Clone(report.Diagnostics), isUndeclaredWarning)
	}
	return reason, report.Limit(size)
}

func isUndeclaredWarning(d api.Diagnostic) bool {
	return d.Severity == api.SeverityWarning && (d.Summary == "Value for undeclared variable" || d.Summary == "Values for undeclared variables")
}

// onlyStoredAreUndeclared reports whether there are warnings about undeclared variables, and all of them concern the
// variable files that the runner writes. Such warnings are expected, because a stack may use only a part of a variable
// set, and a reviewer cannot change that.
func onlyStoredAreUndeclared(all []api.Diagnostic) (only bool) {
	for _, d := range all {
		// Skip the warning "Values for undeclared variables" too: it names no file, and only counts further undeclared
		// variables.
		if !isUndeclaredWarning(d) || strings.HasPrefix(d.Summary, "Values") {
			continue
		}
		if !strings.Contains(d.Detail, "/stack.tfvars.json") && !strings.Contains(d.Detail, "/run.tfvars.json") {
			return false
		}
		only = true
	}
	return only
}
