package comment

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/group"
)

// These limits keep a notification short enough to read in a mail program, in bytes.
const (
	problemsMax = 5000
	summaryMax  = 12_000
)

// Summary returns a rollout's stacks for a notification: their errors and denials, and a few lines for each change that is
// not applied. Nothing is folded, because mail programs differ in how they show a fold.
func Summary(r v1.Rollout) string {
	r.Stacks = slices.Clone(r.Stacks)
	for i, s := range r.Stacks {
		keepProblems(&s)
		s.Cost = nil
		s.Sections = nil
		if s.Status == api.StackApplied {
			s.Review = &v1.StackReview{}
			s.Apply = nil
		}
		r.Stacks[i] = s
	}

	l := newBlockLayout(r)
	l.risks.Lines = rolloutRisks(r)
	l.notes.Lines = waitingNotes(r.Stacks)
	for _, b := range l.blocks {
		for _, s := range b.sections {
			for _, e := range s.entries {
				if !e.urgent && !l.IsProse(s.part) && e.isLong() {
					e.rows.Lines = e.summary
					e.RowsOmitted = 0
				}
			}
		}
	}
	return l.fitWithin(summaryMax, func() string {
		m := &markdown{layout: l, elsewhere: linkRollout(r), withoutFolds: true}
		if c := r.PolicyChange; c != nil && c.Error != "" {
			m.WriteString(report.PolicyChange(c))
		}
		m.writeRisks()
		for _, b := range l.blocks {
			l.shortenBlock(b)
		}
		m.writeStacks()
		m.writeNotes()
		return m.String()
	})
}

// Problems returns only the errors and denials of a rollout and its stacks, in at most 5,000 bytes of Markdown.
func Problems(r v1.Rollout) string {
	only := v1.Rollout{Diagnostics: r.Diagnostics, DiagnosticsOmitted: r.DiagnosticsOmitted}
	for _, s := range r.Stacks {
		keepProblems(&s)
		s.Review = &v1.StackReview{}
		only.Stacks = append(only.Stacks, s)
	}

	l := newLayout(group.ByStack(only))
	return l.fitWithin(problemsMax, func() string {
		m := &markdown{layout: l, elsewhere: linkRollout(r)}
		m.writeSections(&l.Errors)
		m.writeSections(&l.Findings)
		return m.String()
	})
}

// keepProblems drops a stack's warnings, and the findings that do not block it.
func keepProblems(s *v1.RolloutStack) {
	errors := slices.DeleteFunc(slices.Clone(s.Diagnostics), func(d api.Diagnostic) bool { return d.Severity != api.SeverityError })
	// Errors are stored before warnings. So only if every stored diagnostic is an error may the omitted ones be errors too.
	if len(errors) < len(s.Diagnostics) {
		s.DiagnosticsOmitted = 0
	}
	s.Diagnostics = errors

	findings := report.StoredFindings(s)
	blocking := slices.DeleteFunc(slices.Clone(findings), func(f report.FindingLine) bool { return !f.Blocks() })
	if len(blocking) < len(findings) { // likewise, denials are stored first
		s.FindingsOmitted = 0
	}
	report.StoreFindings(s, blocking)
}
