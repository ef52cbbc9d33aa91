// Package testreport formats the results of `policy test` and `policy replay`.
package testreport

import (
	"fmt"
	"io"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/decision"
	"github.com/assize-iac/assize/internal/report/page"
)

// Test writes policy test results: for each policy the items that need attention, then a summary
// line.
func Test(w io.Writer, t api.PolicyTest, o page.Options) error {
	p := writer{page.New(o)}
	for _, policy := range t.Policies {
		p.writePolicy(policy)
	}
	_, err := p.WriteTo(w)
	return err
}

type writer struct{ *page.Page }

// outcomeMark returns an outcome as the first word of a line.
func (p writer) outcomeMark(o api.Outcome) string {
	word, color := "ERROR", page.Red
	switch o {
	case api.Passed:
		word, color = "ok", page.Green
	case api.Failed:
		word = "FAIL"
	case api.Skipped:
		word = "SKIP"
	}
	return p.Paint(color, word) + strings.Repeat(" ", 6-len(word))
}

func (p writer) writePolicy(t api.TestedPolicy) {
	name := page.Visible(t.Path)
	if t.Error != "" {
		p.writeUpdatedFiles(t.Plans)
		p.writeFailure("Policy "+name+" could not be tested", decision.ErrorCause(t.Error), t.Hint)
		return
	}
	for _, plan := range t.Plans {
		p.writePlan(plan)
	}
	for _, test := range t.Tests {
		p.writeTest(test)
	}
	for _, what := range t.Untested {
		p.Line(0, p.outcomeMark(api.Failed)+"untested: there is "+what)
	}
	if t.Coverage != nil {
		p.writeCoverage(*t.Coverage)
	}
	if t.Mutation != nil {
		p.writeMutation(*t.Mutation)
	}
	if t.Unmutated != "" {
		p.Line(0, p.Paint(page.Yellow, "mutants: not tried, because "+page.Visible(t.Unmutated)))
	}
	color := page.Red
	if t.Outcome == api.Passed {
		color = page.Green
	}
	p.Line(0, p.Paint(color, fmt.Sprintf("Policy %s: %s", name, policySummary(t))))
	p.writeUpdatedFiles(t.Plans)
}

// writeUpdatedFiles lists the rewritten files, which need review.
func (p writer) writeUpdatedFiles(plans []api.TestedPlan) {
	var paths []string
	for _, plan := range plans {
		if plan.Wrote != "" {
			paths = append(paths, plan.Wrote)
		}
	}
	for _, path := range paths {
		p.Line(0, "wrote "+page.Visible(path))
	}
	if len(paths) > 0 {
		p.Line(0, "Review the diff: these files record the current findings, which may be wrong.")
	}
}

func (p writer) writePlan(t api.TestedPlan) {
	p.Line(0, p.outcomeMark(t.Outcome)+page.Visible(t.Name))
	for _, line := range t.Missing {
		p.Line(6, "missing: "+page.Visible(line))
	}
	for _, line := range t.Unexpected {
		p.Line(6, "unexpected: "+page.Visible(line))
	}
	p.writeError(t.Error, t.Hint)
}

func (p writer) writeTest(t api.RegoTest) {
	p.Line(0, p.outcomeMark(t.Outcome)+page.Visible(t.Name+" ("+t.Position+")"))
	p.writeError(t.Error, "")
}

func (p writer) writeFailure(what, text, hint string) {
	p.Prose(0, 2, page.Red, what+": "+text)
	if hint != "" {
		p.Prose(2, 4, page.Plain, "hint: "+hint)
	}
}

func (p writer) writeCoverage(c api.Coverage) {
	for _, r := range c.Rules {
		p.Line(0, fmt.Sprintf("rule  %s looked at %s", page.Visible(r.Rule), page.Plural(r.Matched, "change")))
	}
	for _, f := range c.Files {
		all := len(f.Covered) + len(f.Missed)
		p.Line(0, fmt.Sprintf("lines %s: %d of %d", page.Visible(f.File), len(f.Covered), all))
		if len(f.Missed) > 0 {
			p.Line(6, "not evaluated: "+formatRanges(f.Missed))
		}
	}
	for _, rule := range c.Idle {
		p.Line(0, p.Paint(page.Yellow, "idle")+"  "+page.Visible(rule)+" found nothing in any plan")
	}
}

func (p writer) writeMutation(m api.Mutation) {
	for _, s := range m.Survivors {
		rule := ""
		if s.Rule != "" {
			rule = s.Rule + ": "
		}
		p.Line(0, p.outcomeMark(api.Failed)+page.Visible(s.Position+": "+rule+s.Change)+": no test detects this change")
		if s.Tell != "" {
			p.Line(6, "add "+page.Visible(s.Tell))
		}
	}
	p.Line(0, fmt.Sprintf("mutants: %d, survived: %d", m.Mutants, len(m.Survivors)))
	if m.Left > 0 {
		p.Line(0, p.Paint(page.Yellow, fmt.Sprintf("mutants: %d more were not tried; raise --max-mutants", m.Left)))
	}
}

// policySummary returns one policy's result as a line.
func policySummary(t api.TestedPolicy) string {
	passed := 0
	for _, p := range t.Plans {
		if p.Outcome == api.Passed {
			passed++
		}
	}
	out := fmt.Sprintf("%s: %s%d of %s as expected", t.Outcome, describeShortfall(t), passed, page.Plural(len(t.Plans), "plan"))
	if t.Engine != api.Rego {
		return out
	}
	passed = 0
	for _, test := range t.Tests {
		if test.Outcome == api.Passed {
			passed++
		}
	}
	return out + fmt.Sprintf(", %d of %s in Rego passed", passed, page.Plural(len(t.Tests), "test"))
}

// describeShortfall describes the gaps that fail a policy even if all its expectations hold.
func describeShortfall(t api.TestedPolicy) string {
	switch m := t.Mutation; {
	case len(t.Untested) > 0:
		return "untested, "
	case m != nil && len(m.Survivors) > 0:
		return fmt.Sprintf("%d of %s survived, ", len(m.Survivors), page.Plural(m.Mutants, "mutant"))
	}
	return ""
}

// formatRanges formats sorted line numbers as a list, and joins consecutive numbers into ranges such as 3-5.
func formatRanges(lines []int) string {
	var parts []string
	for i := 0; i < len(lines); {
		j := i
		for j+1 < len(lines) && lines[j+1] == lines[j]+1 {
			j++
		}
		part := fmt.Sprint(lines[i])
		if j == i {
			parts = append(parts, part)
		} else {
			parts = append(parts, fmt.Sprintf("%s-%d", part, lines[j]))
		}
		i = j + 1
	}
	return strings.Join(parts, ", ")
}
