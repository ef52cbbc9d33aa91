package report

import (
	"fmt"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/decision"
	"github.com/assize-iac/assize/internal/report/page"
)

// A writer lays out results on a page.
type writer struct {
	*page.Page
	scope ExceptionScope
}

func newWriter(o Options) writer {
	return writer{Page: page.New(o.pageOptions()), scope: o.Exceptions}
}

// Text writes a human-readable result: plan by plan, denies first, a rule with many findings once, then each
// policy's result, then a summary line (docs/reference/report.md#formats).
func Text(w io.Writer, c api.Check, o Options) error {
	p := newWriter(o)
	p.writeBody(c)
	p.Line(0, p.Paint(outcomeColor(effectiveOutcome(c)), summaryLine(c)))
	return p.flushTo(w)
}

// Findings is like [Text] without the summary line, for partial results.
func Findings(w io.Writer, c api.Check, o Options) error {
	p := newWriter(o)
	p.writeBody(c)
	return p.flushTo(w)
}

func (p writer) writeBody(c api.Check) {
	all := groupByPlan(c)
	for _, s := range all {
		if len(all) > 1 {
			p.Line(0, p.Paint(page.Bold, "Plan "+page.Visible(s.plan.Path)+":"))
		}
		p.writeSection(s)
		p.Line(0, "")
	}
	p.writeUnexplained(c)
}

// Violation explains, in the violation format, why a policy stops `assize plan` or `assize apply`. It writes only the
// denies that no exception covers, because warnings do not stop those commands. It uses no colours, since it writes to
// the error stream.
func Violation(w io.Writer, v api.Verdict, findings []api.Finding) error {
	p := newWriter(Options{})
	p.Line(0, "Error: the plan violates the "+v.Engine.Noun()+" "+policyLabel(v)+":")
	for _, g := range GroupByRule(findings) {
		if policy.Rank(g.Findings[0]) == 0 {
			p.writeViolations("", g)
		}
	}
	p.writeNotes(v)
	return p.flushTo(w)
}

// NonBlocking writes the warnings and excepted findings that [Violation] leaves out.
func NonBlocking(w io.Writer, findings []api.Finding) error {
	p := newWriter(Options{})
	for _, g := range GroupByRule(findings) {
		if f := g.Findings[0]; policy.Rank(f) > 0 {
			p.writeViolations(levelLabel(f)+" ", g)
		}
	}
	return p.flushTo(w)
}

// Satisfied writes the line of one policy. It reports "satisfied" only if the verdict passed.
func Satisfied(w io.Writer, v api.Verdict) error {
	p := newWriter(Options{})
	p.writeVerdict(v)
	return p.flushTo(w)
}

// Overridden writes the overrides of soft failures, with their expiry, author and reason.
func Overridden(w io.Writer, overrides []api.Override) error {
	p := newWriter(Options{})
	for _, o := range overrides {
		name := policyLabel(api.Verdict{Path: o.Policy, Digest: o.PolicyDigest})
		p.Prose(0, 2, page.Plain, fmt.Sprintf("Policy %s is overridden until %s by %s: %s", name, o.Expires, o.Actor, o.Justification))
	}
	return p.flushTo(w)
}

// Results writes one line per result, with the full digest that an override names.
func Results(w io.Writer, results []api.Result) error {
	p := newWriter(Options{})
	for _, r := range results {
		p.Line(2, r.Engine.Noun()+" "+policyLabel(api.Verdict{Path: r.Policy, Digest: r.PolicyDigest})+", result "+page.Visible(r.Digest))
	}
	return p.flushTo(w)
}

func (p writer) flushTo(w io.Writer) error {
	_, err := p.WriteTo(w)
	return err
}

// writeViolations writes a rule once, with its findings below it. Findings of the CUE engine are not grouped, and are
// written one by one.
func (p writer) writeViolations(label string, g RuleGroup) {
	first := g.Findings[0]
	if g.IsSingle() || first.Engine == api.CUE {
		for _, f := range g.Findings {
			p.writeViolation(label, f)
		}
		return
	}

	shared := g.sharedPositions()
	p.writeWithPositions(0, label+first.RuleName()+": "+g.Summary()+exceptionSuffix(first), shared)
	for i, f := range g.Findings {
		p.writeWithPositions(2, joinText(findingSubject(f), g.Details[i]), otherPositions(f, shared))
	}
}

// writeViolation writes one finding.
func (p writer) writeViolation(label string, f api.Finding) {
	message := findingMessage(f)
	// CUE's messages begin with a path into the plan document; other engines' messages do not name
	// their subject.
	if f.Engine != api.CUE {
		message = f.RuleName() + ": " + findingSubject(f) + ": " + messageBeforePositions(f)
	}
	p.writeWithPositions(0, label+message+exceptionSuffix(f), f.Positions)
}

func exceptionSuffix(f api.Finding) string {
	if note := ExceptionNote(f); note != "" {
		return " (" + note + ")"
	}
	return ""
}

// writeWithPositions writes a colon before positions, and none without them, as CUE prints errors.
func (p writer) writeWithPositions(indent int, text string, positions []string) {
	lines := page.Paragraphs(text)
	if len(positions) > 0 {
		lines[len(lines)-1] += ":"
	}
	for i, line := range lines {
		p.Line(indent+min(i, 1)*2, line) // indented, so that a message cannot imitate a line of the report
	}
	for _, at := range positions {
		p.Line(indent+4, page.Visible(at))
	}
}

// writeSection writes one plan, starting with its error: policy results for an unreadable plan are
// meaningless.
func (p writer) writeSection(s section) {
	if s.plan.Error != "" {
		p.Prose(0, 2, page.Red, "Plan "+page.Visible(s.plan.Path)+" could not be evaluated: "+reasonOrDefault(s.plan.Error))
		p.writeHint(s.plan.Hint)
	}
	if text := describeInvocations(s.plan); text != "" {
		p.Prose(0, 2, page.Yellow, "Actions: "+text)
	}
	for _, g := range s.groupByRule() {
		p.writeFindings(g)
	}
	if len(s.groups) > 0 && len(s.verdicts) > 0 {
		p.Line(0, "")
	}
	for _, v := range s.verdicts {
		p.writeVerdict(v)
	}
	p.writeExceptionEntries(s.verdicts, p.scope)
}

// writeFindings writes level, rule, symbol, address and action in columns, and the advice below. A long
// rule name is not truncated, and shifts only its own line. A group lists its addresses last.
func (p writer) writeFindings(g RuleGroup) {
	first := g.Findings[0]
	color := [...]page.Color{page.Red, page.Yellow, page.Dim}[policy.Rank(first)]
	word := levelLabel(first)
	pad := max(0, 5-len(word))
	rule := fmt.Sprintf("%-*s", 30-len(word)-pad, page.Visible(first.RuleName()))
	subject := subjectColumns(first)
	if !g.IsSingle() {
		subject = "    " + page.Plural(len(g.Findings), "finding")
	}
	p.Line(0, fmt.Sprintf("%s%*s %s %s", p.Paint(color, word), pad, "", rule, subject))
	if g.IsSingle() || g.Message != "" {
		p.Prose(6, 6, page.Plain, g.Message)
	}
	if why := ExceptionNote(first); why != "" {
		p.Prose(6, 6, page.Dim, why)
	}
	shared := g.sharedPositions()
	for _, at := range shared {
		p.Line(10, page.Visible(at))
	}
	if g.IsSingle() {
		return
	}

	for i, f := range g.Findings {
		p.Line(6, subjectColumns(f))
		if g.Details[i] != "" {
			p.Prose(12, 12, page.Plain, g.Details[i])
		}
		for _, at := range otherPositions(f, shared) {
			p.Line(14, page.Visible(at))
		}
	}
}

func subjectColumns(f api.Finding) string {
	return fmt.Sprintf("%-3s %s", page.Symbol(f.Action), findingSubject(f))
}

// writeVerdict writes the line of one policy (with the first twelve digits of its digest), and below it
// any caveats to a pass.
func (p writer) writeVerdict(v api.Verdict) {
	head := verdictPrefix(v) + policyLabel(v) + " "
	if isConclusive(v.Outcome) {
		p.Line(0, head+p.Paint(outcomeColor(v.Outcome), describeResult(v)))
	} else {
		p.Prose(0, 2, page.Red, head+describeResult(v)+reasonOrDefault(decision.ErrorCause(v.Error)))
		p.writeHint(v.Hint)
	}
	p.writeCost(v.Cost)
	p.writeNotes(v)
}

func (p writer) writeNotes(v api.Verdict) {
	for _, note := range briefNotes(v) {
		p.Prose(2, 4, page.Dim, "note: "+note)
	}
}

// writeUnexplained writes the failures that no plan and no policy has a line for, such as a plan that no
// policy evaluated (docs/reference/report.md#every-format).
func (p writer) writeUnexplained(c api.Check) {
	for _, f := range listFailures(c) {
		if f.policy == "" && !isAlreadyReported(c, f) {
			p.Prose(0, 2, page.Red, f.text())
		}
	}
}

// isAlreadyReported reports whether the plan's section already shows the failure.
func isAlreadyReported(c api.Check, f failure) bool {
	for _, p := range c.Plans {
		if p.Path == f.plan && p.Error != "" {
			return true
		}
	}
	return false
}

// writeHint writes the suggested next step.
func (p writer) writeHint(hint string) {
	if hint != "" {
		p.Prose(2, 4, page.Plain, "hint: "+hint)
	}
}

// outcomeColor returns green for a pass and otherwise red, because an evaluation error blocks like a denial.
func outcomeColor(o api.Outcome) page.Color {
	if o == api.Passed {
		return page.Green
	}
	return page.Red
}
