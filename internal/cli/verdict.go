package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report"
)

// blocksApply reports whether one verdict alone stops an apply.
func blocksApply(v api.Verdict) bool { return policy.Stand(v) != api.StandsPassed }

// printVerdicts prints every policy's result to out. Blocking findings are written last, to the writer why, in the
// violation format, unless an override in granted waives them.
func printVerdicts(out, why io.Writer, verdicts []api.Verdict, granted []api.Override, o report.Options) error {
	var rest []api.Verdict
	var against bytes.Buffer
	for _, v := range verdicts {
		v = report.WithoutIdleNotes(v)
		var err error
		_, passes := findOverride(v, granted)
		switch {
		case passes || !blocksApply(v):
			rest = append(rest, v)
		case v.Outcome == api.Failed:
			err = errors.Join(report.NonBlocking(out, v.Findings), report.Violation(&against, v, v.Findings))
		default:
			err = report.Satisfied(&against, v) // despite its name, Satisfied prints the evaluation error of this verdict
		}
		if err != nil {
			return err
		}
	}
	if against.Len() > 0 { // print warnings about exceptions with a denial, because an expired exception may be its cause
		for _, v := range rest {
			if !warnsOfExceptions(v) {
				continue
			}
			if err := report.NonBlocking(&against, v.Findings); err != nil {
				return err
			}
		}
		rest = slices.DeleteFunc(rest, warnsOfExceptions)
	}
	if err := printRest(out, rest, against.Len() > 0 || len(granted) > 0, o); err != nil {
		return err
	}
	if err := report.Overridden(out, granted); err != nil {
		return err
	}
	_, err := why.Write(against.Bytes())
	return err
}

func warnsOfExceptions(v api.Verdict) bool {
	isWarning := func(f api.Finding) bool { return f.Level == api.Warn }
	return v.Engine == api.Exceptions && slices.ContainsFunc(v.Findings, isWarning)
}

// withSourceLines returns a copy of the verdicts in which the findings of blocking policies say where their resources
// are declared. The copy is only for the terminal, because an override is bound to the unmodified findings.
func withSourceLines(j *checkout.Job, verdicts []api.Verdict) []api.Verdict {
	if !slices.ContainsFunc(verdicts, blocksApply) {
		return verdicts
	}

	locate := j.NewLocator()
	verdicts = slices.Clone(verdicts)
	for i, v := range verdicts {
		if !blocksApply(v) {
			continue
		}
		verdicts[i].Findings = slices.Clone(v.Findings)
		for n, f := range v.Findings {
			hasSourceLine := f.Engine == api.Checks && len(f.Positions) > 0
			if at := locate(f.Address); at != "" && !hasSourceLine {
				verdicts[i].Findings[n].Positions = slices.Concat(f.Positions, []string{"declared at " + at})
			}
		}
	}
	return verdicts
}

// printRest prints the verdicts that do not block. It omits the closing summary line if other verdicts block or would
// block, because that line would describe only these verdicts.
func printRest(out io.Writer, verdicts []api.Verdict, partial bool, o report.Options) error {
	check := policy.Collect([]policy.EvaluatedPlan{{Verdicts: verdicts}})
	// Only checks remain here, because the policies' verdicts are printed separately.
	if partial && countPolicyVerdicts(verdicts) == 0 {
		check.Outcome, check.Plans[0].Outcome = api.Passed, api.Passed
	}
	if len(check.Findings) > 0 {
		write := report.Text
		if partial {
			write = report.Findings
		}
		fmt.Fprintln(out) // tool output may not end with a newline
		return write(out, check, o)
	}
	for _, v := range verdicts {
		if err := report.Satisfied(out, v); err != nil {
			return err
		}
	}
	return nil
}

// countPolicyVerdicts counts policy verdicts, excluding those of exceptions files.
func countPolicyVerdicts(verdicts []api.Verdict) (n int) {
	for _, v := range verdicts {
		if v.Engine != api.Exceptions {
			n++
		}
	}
	return n
}

// findOverride returns the override that waives a verdict, among those that the gate accepted.
func findOverride(v api.Verdict, granted []api.Override) (api.Override, bool) {
	for _, o := range granted {
		if policy.Stand(v) == api.StandsSoftFailed && o.Policy == v.Path && o.PolicyDigest == v.Digest {
			return o, true
		}
	}
	return api.Override{}, false
}
