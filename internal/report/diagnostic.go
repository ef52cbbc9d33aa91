package report

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// DiagnosticLines returns a diagnostic as visible plain text. All lines but the first are
// indented or empty, so that none can pass for another diagnostic.
func DiagnosticLines(d api.Diagnostic) []string {
	lines := []string{DiagnosticTitle(d)}
	if where := DiagnosticPosition(d); where != "" {
		lines = append(lines, "  "+where)
	}
	for line := range strings.Lines(DiagnosticBody(d)) {
		lines = append(lines, strings.TrimRight("  "+line, " \n"))
	}
	return lines
}

// DiagnosticBody returns the snippet and the detail as visible lines.
func DiagnosticBody(d api.Diagnostic) string {
	lines := strings.Split(strings.Trim(d.Snippet+"\n"+d.Detail, "\n"), "\n")
	for i, line := range lines {
		lines[i] = page.Visible(strings.ReplaceAll(line, "\t", "  "))
	}
	return strings.Join(lines, "\n")
}

// ResultLines returns diagnostics, the number omitted and an apply's result as visible plain text.
func ResultLines(diagnostics []api.Diagnostic, omitted int, apply *api.ApplyResult) (lines []string) {
	for _, d := range diagnostics {
		lines = append(lines, DiagnosticLines(d)...)
	}
	if omitted > 0 {
		lines = append(lines, "… "+page.Plural(omitted, "more diagnostic")+"; see the log")
	}
	if apply != nil {
		lines = append(lines, ApplyLines(*apply)...)
	}
	return lines
}

// DiagnosticTitle returns the severity and the summary.
func DiagnosticTitle(d api.Diagnostic) string {
	if d.Severity == api.SeverityError {
		return "Error: " + page.Visible(d.Summary)
	}
	return "Warning: " + page.Visible(d.Summary)
}

// DiagnosticPosition returns "FILE:LINE, in ADDRESS", as far as they are known.
func DiagnosticPosition(d api.Diagnostic) string {
	var parts []string
	if d.File != "" {
		parts = append(parts, fmt.Sprintf("%s:%d", d.File, d.Line))
	}
	if d.Address != "" {
		parts = append(parts, "in "+d.Address)
	}
	return page.Visible(strings.Join(parts, ", "))
}

// ApplyTally returns the counts of an apply, such as "2 done, 1 failed, 3 not started".
func ApplyTally(a api.ApplyResult) string {
	text := fmt.Sprintf("%d done", a.Done.Count)
	if a.Failed.Count+a.NotStarted.Count > 0 {
		text += fmt.Sprintf(", %d failed, %d not started", a.Failed.Count, a.NotStarted.Count)
	}
	return text
}

// ApplyLines returns the resources of a partial apply and the changed outputs as visible
// plain text. It counts what is not listed.
func ApplyLines(a api.ApplyResult) (lines []string) {
	section := func(title string, items []string, omitted int) {
		if len(items)+omitted == 0 {
			return
		}
		lines = append(lines, fmt.Sprintf("%s (%d):", title, len(items)+omitted))
		for _, item := range items {
			lines = append(lines, "  "+page.Visible(item))
		}
		if omitted > 0 {
			lines = append(lines, fmt.Sprintf("  … %d not listed; see the log", omitted))
		}
	}
	list := func(title string, l api.AddressList) { section(title, l.Addresses, l.Count-len(l.Addresses)) }
	if a.Failed.Count+a.NotStarted.Count > 0 {
		list("Failed", a.Failed)
		list("Not started", a.NotStarted)
		list("Done", a.Done)
	}
	var outputs []string
	for _, o := range a.Outputs {
		outputs = append(outputs, strings.TrimSuffix(o.Name+" = "+o.Value, " = "))
	}
	section("Changed outputs", outputs, a.OutputsOmitted)
	return lines
}
