package board

import (
	"io"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

// fullTableMax is the number of stacks above which the final table leaves out the idle ones.
const fullTableMax = 20

// Details are the texts that [Closing] prints in addition to a rollout's results.
type Details struct {
	Denials map[string]string // the blocking findings as they are printed, by stack
	Notes   []string          // notes that explain the statuses in the table
}

// Closing writes the final output of a command that ran on several stacks: the warnings, the reasons why each
// unsuccessful stack did not succeed, a table and a line of totals.
func Closing(w io.Writer, rollout api.Rollout, details Details, o Options) error {
	p, rows := page.New(o.Options), rowsOf(rollout)
	writeRemarks(p, rollout, rows)
	for _, note := range details.Notes {
		p.Prose(0, 2, page.Dim, note)
	}
	for _, r := range rows {
		r.writeReasons(p, details.Denials[r.Stack], o)
	}

	p.Line(0, "")
	writeResults(p, rows)
	writeTotals(p, rows)
	_, err := p.WriteTo(w)
	return err
}

// RecordClosing is [Closing] below the table of a [Record].
func RecordClosing(w io.Writer, rollout api.Rollout, o Options) error {
	p, rows := page.New(o.Options), rowsOf(rollout)
	writeRemarks(p, rollout, rows)
	for _, r := range rows {
		r.writeReasons(p, "", o)
	}

	p.Line(0, "")
	writeTotals(p, rows)
	_, err := p.WriteTo(w)
	return err
}

// writeRemarks writes drift, ignored changes, warnings, changed outputs and costs.
func writeRemarks(p *page.Page, rollout api.Rollout, rows []*row) {
	for _, r := range rows {
		if len(r.Drift) > 0 {
			p.Line(0, p.Paint(page.Bold, "drift in "+displayLine(r.Stack)+":"))
		}
		for _, d := range r.Drift {
			p.Line(2, displayLine(describeDrift(d)))
		}
		if len(r.Ignored) > 0 {
			p.Line(0, "ignored in "+displayLine(r.Stack)+", by ignore_changes:")
		}
		for _, d := range r.Ignored {
			p.Line(2, displayLine(describeDrift(d)))
		}
		for _, warning := range r.Warnings {
			p.Prose(0, 2, page.Yellow, "warning: "+page.Visible(r.Stack)+": "+warning)
		}
	}
	writeToolWarnings(p, rows)
	writeOutputs(p, rows)
	writeCost(p, rollout)
}

// writeReasons explains an unsuccessful stack, unless its row in the table says everything.
func (r *row) writeReasons(p *page.Page, denial string, o Options) {
	onlyWaits := r.Status == api.StackBlocked && r.Error == "" && r.Hint == ""
	needsReasons := !r.Status.Good() && r.Status != api.StackSkipped && !onlyWaits
	if !needsReasons && denial == "" {
		return
	}

	p.Line(0, "")
	p.Line(0, displayLine(r.Stack)+"  "+p.Paint(lookOf(r.displayStatus()).color, r.activityText()))
	for line := range strings.Lines(denial) {
		indent := 2 + len(line) - len(strings.TrimLeft(line, " "))
		p.Prose(indent, indent+2, page.Plain, strings.TrimSpace(line))
	}
	if r.Error != "" {
		p.Prose(2, 4, page.Plain, "error: "+r.Error)
	}
	if r.Hint != "" {
		p.Prose(2, 4, page.Plain, "hint: "+r.Hint)
	}
	for _, code := range r.RefusalCodes {
		p.Prose(2, 4, page.Plain, "see: "+problem.RefusalLink(code))
	}
	if r.Status == api.StackFailed && r.Log != "" {
		p.Line(2, "log: "+displayLine(r.Log))
	}
	r.writeFailure(p, o.AfterOutput)
}

// writeResults writes the final table. The table omits error messages, because they are printed above it. It is not cut
// to the terminal's width, because no other output shows each stack's changes.
func writeResults(p *page.Page, rows []*row) {
	lines := []cells{{text: titles}}
	for _, r := range rows {
		if len(rows) > fullTableMax && r.isIdle() {
			continue
		}
		brief := *r
		brief.Error = ""
		lines = append(lines, brief.tableCells(time.Time{}))
	}
	if len(lines) > 1 {
		writeRows(p, lines, 0)
	}
}

// isIdle reports whether a stack is unchanged or skipped and has nothing else to show, so that counting it is enough.
func (r *row) isIdle() bool {
	didNothing := r.Status == api.StackUnchanged || r.Status == api.StackSkipped
	return didNothing && r.SkipReason == "" && r.findingsText() == ""
}

// writeTotals counts the stacks, the applied changes and the planned ones.
func writeTotals(p *page.Page, rows []*row) {
	var done, left page.Totals
	color := page.Green
	for _, r := range rows {
		switch r.Status {
		case api.StackApplied:
			done.Add(r.Summary, r.OutputChanges)
		case api.StackPlanned, api.StackConditional, api.StackRefused, api.StackApplying:
			left.Add(r.Summary, r.OutputChanges)
			left.AddCauses(r.Causes)
		}
		if !r.Status.Good() {
			color = page.Red
		}
	}

	stacks := page.Plural(len(rows), "stack")
	if len(rows) > 0 {
		stacks += ": " + tallyRows(rows)
	}
	applied := done.Describe(true)
	if applied != "" && rows[0].destroying { // name the resources, because the count of stacks also says "destroyed"
		applied = "resources: " + applied
	}
	parts := []string{stacks, applied, left.Describe(false)}
	parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
	p.Line(0, p.Paint(color, strings.Join(parts, "; ")))
}
