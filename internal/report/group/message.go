package group

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// addMessages adds a stack's errors, warnings, findings, cost, hook sections and apply result.
func (r *Report) addMessages(stack int, s *v1.RolloutStack) {
	last := &r.Warnings
	for _, d := range s.Diagnostics {
		op := "!"
		last = &r.Warnings
		if d.Severity == api.SeverityError {
			op, last = "-", &r.Errors
		}
		last.addMessage(stack, messageRows(op, report.DiagnosticLines(d)))
	}
	if len(s.Diagnostics) == 0 && s.Error != "" {
		last = &r.Errors
	}
	// Errors are stored before warnings, so if the last stored diagnostic is a warning, only warnings were omitted.
	last.addUnlisted(stack, s.DiagnosticsOmitted)
	if reason := ownError(s); reason != "" {
		r.Errors.addMessage(stack, messageRows("-", page.Paragraphs(reason)))
	}
	for _, f := range report.StoredFindings(s) {
		part := &r.Findings
		if f.IsNote() { // most plans have notes, so they get a later part and do not bury the changes
			part = &r.PolicyNotes
		}
		part.addMessage(stack, []string{f.Text}).finding = f
	}
	r.Findings.addUnlisted(stack, s.FindingsOmitted)
	if s.Cost != nil {
		r.Cost.addMessage(stack, messageRows("!", append([]string{report.CostSummary(s.Cost)}, report.UnpricedLines(s.Cost, 100)...)))
	}
	for _, section := range s.Sections {
		r.Hooks.addMessage(stack, messageRows("#", append([]string{section.Hook}, page.Paragraphs(section.Text)...)))
	}
	if s.Apply != nil {
		r.Results.addMessage(stack, resultRows(*s.Apply, s.Status == api.StackApplied))
	}
}

// mergeFindings merges the findings of each policy rule into one entry. The entry's first row names the rule, and each
// further row names one finding.
func (s *Section) mergeFindings() {
	var lines []report.FindingLine
	for _, e := range s.Entries {
		lines = append(lines, e.finding)
	}
	var merged []Entry
	for _, g := range report.GroupLines(lines) {
		e := s.Entries[g.Members[0]]
		for _, i := range g.Members[1:] {
			e.Count += s.Entries[i].Count
		}
		e.Rows = []string{g.Rows[0]}
		for _, row := range g.Rows[1:] {
			e.Rows = append(e.Rows, "  "+row)
		}
		merged = append(merged, e)
	}
	s.Entries = merged
}

func costTitle(total *api.Cost) string {
	if total == nil {
		return "Monthly cost"
	}
	return "Monthly cost: " + report.CostSummary(total)
}

// addScanErrors adds the errors in the repository that kept a rollout from being planned. It returns stacks with a
// placeholder stack appended for each directory that has such an error.
func (r *Report) addScanErrors(stacks []v1.RolloutStack, from v1.Rollout) []v1.RolloutStack {
	for i, d := range from.Diagnostics {
		if dir := path.Dir(d.File); i == 0 || stacks[len(stacks)-1].Key != dir {
			stacks = append(stacks, v1.RolloutStack{Key: dir})
		}
		r.Errors.addMessage(len(stacks)-1, messageRows("-", report.DiagnosticLines(d)))
	}
	if n := from.DiagnosticsOmitted; n > 0 && len(from.Diagnostics) > 0 {
		r.Errors.addMessage(len(stacks)-1, []string{"# " + page.Plural(n, "more error") + " in the repository; run assize stacks in a checkout"})
	}
	return stacks
}

// ownError returns the text of a stack's error that its diagnostics do not already show, such as a hint. It returns "" if
// the error only adds that the tool failed. The result is only displayed.
func ownError(s *v1.RolloutStack) string {
	quote := diagnostic.Report{Diagnostics: s.Diagnostics}.Quote()
	switch {
	case s.Status == api.StackBlocked:
		return ""
	case quote == "":
		return s.Error
	}
	reason := strings.Replace(s.Error, ": "+quote, "", 1)
	if diagnostic.IsPlainFailure(reason) && (s.Apply == nil || !s.Apply.Complete) {
		return ""
	}
	return reason
}

// addMessage counts one occurrence of a message in a stack, and returns the message's entry.
func (p *Part) addMessage(stack int, rows []string) *collected {
	entry := p.addDiff(stack, shortDigest(strings.Join(rows, "\n")), v1.Diff{Rows: rows})
	entry.Count++
	return entry
}

// messageRows marks the first line with op and indents the others.
func messageRows(op string, lines []string) (rows []string) {
	for _, line := range lines {
		rows, op = append(rows, strings.TrimRight(op+" "+page.Visible(line), " ")), " "
	}
	return rows
}

func resultRows(a api.ApplyResult, succeeded bool) (rows []string) {
	if succeeded || a.Complete {
		rows = []string{"+ Applied: " + page.Plural(a.Done.Count, "resource") + " done"}
	} else {
		rows = []string{fmt.Sprintf("- The apply did not complete: %d done, %d failed, %d never started", a.Done.Count, a.Failed.Count, a.NotStarted.Count)}
		rows = appendAddresses(rows, "-", "failed", a.Failed)
		rows = appendAddresses(rows, "!", "never started", a.NotStarted)
		rows = appendAddresses(rows, "+", "done", a.Done)
	}
	for _, o := range a.Outputs {
		if o.Value == "" {
			rows = append(rows, page.Visible("!   output."+o.Name+" changed"))
		} else {
			rows = append(rows, page.Visible("!   output."+o.Name+" = "+o.Value))
		}
	}
	if a.OutputsOmitted > 0 {
		rows = append(rows, "#   "+page.Plural(a.OutputsOmitted, "more output")+" changed; see the run")
	}
	return rows
}

func appendAddresses(rows []string, op, label string, l api.AddressList) []string {
	for _, address := range l.Addresses {
		rows = append(rows, op+"   "+label+": "+page.Visible(address))
	}
	if more := l.Count - len(l.Addresses); more > 0 {
		rows = append(rows, fmt.Sprintf("#   %d more %s; see the run", more, label))
	}
	return rows
}

// addMoves adds the moves of objects between states, each under the stack that receives the objects.
func (r *Report) addMoves(stack int, s *v1.RolloutStack) {
	bySource := map[string][]api.StateMove{}
	for _, m := range s.Moves {
		if m.Destination == s.Key {
			bySource[m.Source] = append(bySource[m.Source], m)
		}
	}
	for _, source := range slices.Sorted(maps.Keys(bySource)) {
		lines := statemove.Describe(bySource[source])
		for _, m := range bySource[source] {
			line := cmp.Or(m.From, "the whole stack")
			if m.To != m.From {
				line += " -> " + m.To
			}
			lines = append(lines, line)
		}
		r.Moves.addMessage(stack, messageRows("!", lines))
	}
}
