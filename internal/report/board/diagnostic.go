package board

import (
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
)

// writeFailure writes the errors of a stack and how far its apply got.
func (r *row) writeFailure(p *page.Page, afterOutput bool) {
	var errors []api.Diagnostic
	for _, d := range r.Diagnostics {
		if d.Severity == api.SeverityError && !afterOutput {
			errors = append(errors, d)
		}
	}
	for _, line := range report.ResultLines(errors, r.DiagnosticsOmitted, r.Apply) {
		p.Line(2, line)
	}
}

// writeOutputs writes the outputs that successful applies changed.
func writeOutputs(p *page.Page, rows []*row) {
	for _, r := range rows {
		if !r.Status.Good() || r.Apply == nil || r.destroying {
			continue
		}
		if lines := report.ApplyLines(*r.Apply); len(lines) > 0 {
			p.Line(0, p.Paint(page.Bold, displayLine(r.Stack)+":"))
			for _, line := range lines {
				p.Line(2, line)
			}
		}
	}
}

// writeToolWarnings writes each of the tool's warnings once, however many stacks have it.
func writeToolWarnings(p *page.Page, rows []*row) {
	var texts []string
	stacks := map[string][]string{}
	for _, r := range rows {
		for _, d := range r.Diagnostics {
			text := d.Summary
			if d.Severity == api.SeverityError {
				continue
			} else if where := report.DiagnosticPosition(d); where != "" {
				text += " (" + where + ")"
			}
			stacks[text] = append(stacks[text], r.Stack)
			if len(stacks[text]) == 1 {
				texts = append(texts, text)
			}
		}
		if r.Status.Good() && r.DiagnosticsOmitted > 0 {
			p.Prose(0, 2, page.Yellow, fmt.Sprintf("warning: %s: %s in %s", r.Stack, page.Plural(r.DiagnosticsOmitted, "more warning"), r.Log))
		}
	}
	for _, text := range texts {
		who := stacks[text][0]
		if n := len(stacks[text]) - 1; n > 0 {
			who += " and " + page.Plural(n, "more stack")
		}
		p.Prose(0, 2, page.Yellow, "warning: "+page.Visible(who)+": "+text)
	}
}
