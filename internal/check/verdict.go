package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// evaluator names this package and its version in verdicts. Increase the number whenever a code change can turn the
// same scanner report into a different verdict.
const evaluator = "assize-checks/12"

// The limits of a verdict, which apply after exceptions and masking.
const (
	maxShown   = 500  // findings of each kind: denied, warned and excepted
	maxMessage = 2000 // characters
	maxRule    = 200
	maxNoted   = 20 // the number of names that one note lists
)

// Verdict returns the verdict of a check, with exceptions applied and the plan's secrets masked.
// src supplies the check's name (Path), definition (Files), enforcement and run. The verdict
// of a cost estimate has its Cost.
func Verdict(src policy.Source, r Report, s Subject, exceptions ...policy.ExceptionMatcher) api.Verdict {
	src.Language = api.Checks
	var extended []policy.ExceptionMatcher
	for _, matcher := range exceptions {
		extended = append(extended, coverBlocks(matcher))
	}
	s.isExcepted = func(f api.Finding) bool {
		f.Policy, f.Engine = src.Path, src.Language
		return slices.ContainsFunc(extended, func(matcher policy.ExceptionMatcher) bool { return matcher(f) != nil })
	}
	v := policy.Evaluate([]policy.Engine{engine{r, s}}, src, s.Plan, extended...)
	limitFindings(&v)
	return v
}

// An engine presents a scanner's report as a policy, so that reports and policies get their verdicts from the same
// code.
type engine struct {
	report  Report
	subject Subject
}

func (engine) Language() api.Language          { return api.Checks }
func (engine) Evaluator() string               { return evaluator }
func (engine) Check(policy.Source) error       { return nil }
func (engine) Literals(policy.Source) []string { return nil }

func (e engine) Evaluate(_ policy.Source, p *plan.Plan) (api.Verdict, error) {
	if e.report.Format == Infracost && (e.report.Cost == nil || e.report.Cost.LacksPrior()) {
		return api.Verdict{}, malformedError(Infracost, "it has no estimate")
	}
	findings, unchanged := Findings(e.report, e.subject)
	v := api.Verdict{Findings: findings, Matched: len(p.Changes), Cost: e.report.Cost.Estimate(p), Unchanged: len(unchanged)}
	if len(unchanged) > 0 {
		v.Notes = []string{e.subject.describeUnchanged(unchanged)}
	}
	if e.report.BaseFailed {
		v.Notes = append(v.Notes, "the base commit is unknown or gave no report, so every result counts")
	}
	if n := e.report.Warnings; n > 0 {
		v.Notes = append(v.Notes, "the command printed "+problem.Count(n, "warning", "warnings, first")+": "+e.report.Warning)
	}
	return v, nil
}

func (s Subject) describeUnchanged(results []Result) string {
	var names []string
	seen := map[string]bool{}
	for _, r := range results {
		if name := r.Rule + " in " + r.File; !seen[name] {
			seen[name] = true
			names = append(names, name)
		}
	}

	code := "unchanged code"
	if s.Deleted {
		code = "deleted code"
	}
	return problem.Count(len(results), "result is on "+code+" and does", "results are on "+code+" and do") +
		" not block: " + joinFirst(names)
}

func joinFirst(names []string) string {
	if more := len(names) - maxNoted; more > 0 {
		return fmt.Sprintf("%s, and %d more", strings.Join(names[:maxNoted], ", "), more)
	}
	return strings.Join(names, ", ")
}

func limitFindings(v *api.Verdict) {
	for i, note := range v.Notes {
		v.Notes[i] = strings.Join(strings.Fields(clipText(note, maxMessage)), " ")
	}
	counts := map[string]int{}
	used := map[string]bool{} // keep at least one finding for each exception, or the exception would be reported as unused
	var kept []api.Finding
	for _, f := range v.Findings {
		kind := string(f.Level)
		if f.Excepted {
			kind = "excepted"
		}
		isFirstUse := f.Exception != nil && !used[f.Exception.At]
		if isFirstUse {
			used[f.Exception.At] = true
		} else {
			counts[kind]++
		}
		if isFirstUse || counts[kind] <= maxShown {
			f.Rule, f.Message = clipText(f.Rule, maxRule), clipText(f.Message, maxMessage)
			kept = append(kept, f)
		}
	}
	if more := counts[string(api.Deny)] - maxShown; more > 0 {
		kept = append(kept, api.Finding{Policy: v.Path, Engine: v.Engine, Rule: "more-findings", Level: api.Deny,
			Message: "and " + problem.Count(more, "more finding", "more findings") + "; run the tool to see them all"})
	}
	for _, kind := range []string{string(api.Warn), "excepted"} {
		if more := counts[kind] - maxShown; more > 0 {
			v.Notes = append(v.Notes, fmt.Sprintf("%s findings that are not shown: %d", kind, more))
		}
	}
	v.Findings = kept
}

func clipText(text string, characters int) string {
	for i := range text {
		if characters == 0 {
			return text[:i] + "…"
		}
		characters--
	}
	return text
}
