package checkspec

import (
	"cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Result is the report of one run of a check, or why it has none. The zero value is a
// check that never reported.
type Result struct {
	Report check.Report `json:"report,omitzero"`
	Error  string       `json:"error,omitempty"` // may quote the plan's secrets, until it is in a verdict
	Hint   string       `json:"hint,omitempty"`

	Files FileState `json:"files,omitzero"` // the files that the check ran with; set only for a run in a local checkout

	KnowsScans bool `json:"knows_scans,omitempty"` // the last release's replicas need it for a check with [Definition.Scans]

	// ChangedInputs says that the failure has left the files in which the check ran unfit for a plan.
	ChangedInputs bool `json:"-"`
}

// A FileState identifies the scripts and configuration with which a check ran.
type FileState struct {
	Digest  string   `json:"digest"`
	Outputs []string `json:"outputs,omitempty"` // base names of files that the check itself wrote, which Digest leaves out
}

// NeedsCommittedRun reports whether the verdict could change if the check also ran with the
// ignore comments that were disabled for r.
func (r Result) NeedsCommittedRun() bool {
	return r.Error == "" && (r.Report.Format == check.SARIF || r.Report.Format == check.ExitCode && len(r.Report.Results) == 0)
}

// WithCommitted merges r, from a run with new ignore comments disabled, with the run on the code as committed. It adds
// the results that only the committed run has, or returns that run's failure.
func (r Result) WithCommitted(committed Result) Result {
	if committed.Error != "" {
		return committed
	}
	r.Report = r.Report.WithCommitted(committed.Report)
	return r
}

// WithBase returns r compared with the run on the base commit. If the run on the base has failed, every result counts
// as new.
func (r Result) WithBase(base Result) Result {
	r.Report = r.Report.WithBase(base.Report)
	r.Report.BaseFailed = base.Error != ""
	return r
}

// Failure returns the result of a check that produced no report.
func Failure(err error) Result { return Result{Error: err.Error(), Hint: problem.Hint(err)} }

// Verdict evaluates the result of the check that src defines. A failure blocks, and no
// exception covers it, unless the check is advisory.
func (r Result) Verdict(src policy.Source, subject check.Subject, exceptions ...policy.ExceptionMatcher) api.Verdict {
	spec, err := FromSource(src)
	switch {
	case err != nil:
		r = Failure(err)
	case r.Error == "" && r.Report.Format != spec.Format:
		r = Result{Error: "the check did not report", Hint: "plan again"}
	}
	subject.BlockUnchanged, subject.MinSeverity = spec.BlockUnchanged, spec.MinSeverity
	if r.Error == "" {
		return check.Verdict(src, r.Report, subject, exceptions...)
	}
	// As a finding, the error is masked and shortened like any other text of the check.
	failure := check.Report{Results: []check.Result{{Rule: "check-error", Level: api.Deny, Message: r.Error}}}
	v := check.Verdict(src, failure, subject)
	if src.Enforcement != api.Advisory && len(v.Findings) > 0 {
		v.Outcome, v.Error, v.Hint, v.Findings = api.Errored, v.Findings[0].Message, subject.Plan.Redact(r.Hint), nil
	}
	return v
}

// StopsPlan returns an error if a check that ran before the plan already denies the run. v is
// its verdict on an empty plan. A report's findings wait for the real plan, because exceptions
// name its resources.
func (r Result) StopsPlan(v api.Verdict) error {
	standing := policy.Stand(v)
	if standing == api.StandsErrored {
		return problem.New(api.Refused, "check %s could not run: %s", v.Path, v.Error).WithHint("%s", cmp.Or(v.Hint, "plan again"))
	}
	if standing == api.StandsHardFailed && r.Report.Format == check.ExitCode {
		return problem.New(api.Refused, "check %s stopped the plan: %s", v.Path, v.Findings[0].Message).WithHint("change the configuration and plan again")
	}
	return nil
}
