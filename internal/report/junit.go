package report

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// The JUnit dialect that CI systems have in common: one failure at most in a
// test case, counts in attributes.
type (
	junitSuites struct {
		XMLName  xml.Name      `xml:"testsuites"`
		Name     string        `xml:"name,attr"`
		Tests    int           `xml:"tests,attr"`
		Failures int           `xml:"failures,attr"`
		Errors   int           `xml:"errors,attr"`
		Skipped  int           `xml:"skipped,attr"`
		Suites   []*junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Errors   int         `xml:"errors,attr"`
		Skipped  int         `xml:"skipped,attr"`
		Cases    []junitCase `xml:"testcase"`
		Output   string      `xml:"system-out,omitempty"`
	}
	junitCase struct {
		Name    string        `xml:"name,attr"`
		Class   string        `xml:"classname,attr"`
		Failure *junitProblem `xml:"failure"`
		Error   *junitProblem `xml:"error"`
		Skipped *junitProblem `xml:"skipped"`
		Output  string        `xml:"system-out,omitempty"`
	}
	junitProblem struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr,omitempty"`
		Text    string `xml:",chardata"`
	}
)

// JUnit writes a result for CI systems that show tests: a suite for each plan and policy, a case
// for each rule that found nothing and for each finding. A result that did not pass has at least
// one failure or error in it, and a pass at least one case (docs/reference/report.md#formats).
func JUnit(w io.Writer, c api.Check, _ Options) error {
	doc := junitSuites{Name: "assize"}
	weight := weighPolicies(c)
	for _, f := range listFailures(c) {
		if f.policy == "" {
			doc.Suites = append(doc.Suites, &junitSuite{Name: orElse(page.Visible(f.plan), "assize"), Cases: []junitCase{f.junitCase()}})
		}
	}
	for _, s := range groupByPlan(c) {
		doc.Suites = append(doc.Suites, s.junitSuites(weight)...)
	}
	doc.countCases()
	// A CI system treats a report without failures as a pass, so add a failure if the result did not pass.
	if c.Outcome != api.Passed && doc.Failures+doc.Errors == 0 {
		problem := &junitProblem{Message: summaryLine(c), Type: "deny"}
		doc.Suites = append(doc.Suites, &junitSuite{Name: "assize", Cases: []junitCase{{Name: "outcome", Class: "assize", Failure: problem}}})
		doc.countCases()
	}
	text, err := xml.MarshalIndent(doc, "", "  ")
	if err != nil {
		return fmt.Errorf("encoding the report: %w", err)
	}
	_, err = w.Write(bytes.Join([][]byte{[]byte(xml.Header), page.DisarmXML(text), []byte("\n")}, nil))
	return err
}

// junitSuites returns the suites of one plan, one for each policy, in the order in which the policies
// were named. Their counts are filled in when all cases are there.
func (s section) junitSuites(weight weight) []*junitSuite {
	var out []*junitSuite
	at := map[string]*junitSuite{}
	suite := func(policy string) *junitSuite {
		if at[policy] == nil {
			name := strings.Trim(page.Visible(s.plan.Path)+": "+page.Visible(policy), ": ")
			at[policy] = &junitSuite{Name: orElse(name, "assize")}
			out = append(out, at[policy])
		}
		return at[policy]
	}
	reported := map[[2]string]bool{}
	for _, v := range s.verdicts {
		to := suite(v.Path) // keeps the order of the policies
		if text := strings.TrimSpace(describeInvocations(s.plan) + "\n" + noteLines(v)); text != "" {
			to.Output = escapeLines(text)
		}
	}
	for _, g := range s.groups {
		for _, f := range g.findings {
			reported[[2]string{f.Policy, f.Rule}] = true
			to := suite(f.Policy)
			to.Cases = append(to.Cases, findingCase(f, weight))
		}
	}
	for _, v := range s.verdicts {
		to := suite(v.Path)
		// A policy with a contract returns one decision, which counts as a single rule although its findings have their
		// own IDs. If it has findings, do not add a passing case for that rule.
		if v.Contract != nil && isConclusive(v.Outcome) && len(to.Cases) > 0 {
			continue
		}
		to.Cases = append(to.Cases, verdictCases(s, v, reported)...)
	}
	return out
}

// verdictCases returns a policy's cases other than its findings. A policy that passed without rules
// gets one case, because an empty suite would look as if it had not run.
func verdictCases(s section, v api.Verdict, reported map[[2]string]bool) []junitCase {
	if !isConclusive(v.Outcome) {
		return []junitCase{failure{s.plan.Path, v.Path, reasonOrDefault(v.Error), v.Hint}.junitCase()}
	}
	var out []junitCase
	for _, r := range v.Rules {
		if !reported[[2]string{v.Path, r.Rule}] {
			out = append(out, junitCase{Name: orElse(page.Visible(r.Rule), "rule"), Class: page.Visible(v.Path)})
		}
	}
	if len(out) == 0 && v.Outcome == api.Passed {
		out = append(out, junitCase{Name: "satisfied", Class: page.Visible(v.Path)})
	}
	return out
}

// findingCase returns the case for one finding. A non-blocking finding passes and is noted in the
// output, since a failure would fail the build.
func findingCase(f api.Finding, weight weight) junitCase {
	c := junitCase{Name: page.Visible(f.Rule) + ": " + findingSubject(f), Class: page.Visible(f.Policy)}
	text := escapeLines(levelLabel(f) + " " + page.Visible(f.Rule) + ": " + annotationText(f))
	switch {
	case f.Excepted:
		c.Skipped = &junitProblem{Message: "excepted: " + page.Visible(findingMessage(f)), Text: escapeLines(ExceptionNote(f))}
	case weight.isBlocking(f):
		c.Failure = &junitProblem{Message: page.Visible(findingMessage(f)), Type: strings.ToLower(levelLabel(f)), Text: text}
	default:
		c.Output = text
	}
	return c
}

// junitCase returns an error case. JUnit's distinction between errors and failures matches that
// between evaluation errors and denials.
func (f failure) junitCase() junitCase {
	return junitCase{
		Name:  "could not be evaluated",
		Class: orElse(page.Visible(f.policy), "assize"),
		Error: &junitProblem{Message: page.Visible(f.why), Type: "errored", Text: escapeLines(f.textWithHint())},
	}
}

// orElse returns other if text is empty, because an unnamed test case cannot be found.
func orElse(text, other string) string {
	if text == "" {
		return other
	}
	return text
}

// escapeLines escapes text but keeps its line breaks. encoding/xml escapes those, so no line can start
// a CI workflow command.
func escapeLines(text string) string { return strings.Join(page.Paragraphs(text), "\n") }

// countCases fills in the numbers from the cases, so that they cannot disagree.
func (d *junitSuites) countCases() {
	d.Tests, d.Failures, d.Errors, d.Skipped = 0, 0, 0, 0
	for _, s := range d.Suites {
		s.Tests, s.Failures, s.Errors, s.Skipped = len(s.Cases), 0, 0, 0
		for _, c := range s.Cases {
			switch {
			case c.Failure != nil:
				s.Failures++
			case c.Error != nil:
				s.Errors++
			case c.Skipped != nil:
				s.Skipped++
			}
		}
		d.Tests, d.Failures = d.Tests+s.Tests, d.Failures+s.Failures
		d.Errors, d.Skipped = d.Errors+s.Errors, d.Skipped+s.Skipped
	}
}
