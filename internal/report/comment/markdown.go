package comment

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/budget"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// foldedLines is the number of lines from which a section's created resources are collapsed.
const foldedLines = 40

// markdown writes a layout for GitHub and Gitea.
type markdown struct {
	strings.Builder
	*layout
	elsewhere string // Markdown that says where to find the complete report

	withoutFolds bool // leave out the folds with the whole diffs
}

func (m *markdown) writeParagraph(format string, args ...any) {
	fmt.Fprintf(m, "\n"+format+"\n", args...)
}

func (m *markdown) writeFold(summary string, content func()) {
	m.writeParagraph("<details><summary>%s</summary>", summary)
	content()
	m.writeParagraph("</details>")
}

var backticks = lazy.Regexp("`{3,}")

// writeDiff writes a coloured code block that its lines cannot close.
func (m *markdown) writeDiff(lines []string) {
	if len(lines) == 0 {
		return
	}
	text, length := strings.Join(lines, "\n"), 3
	if strings.Contains(text, "```") {
		text = backticks().ReplaceAllStringFunc(text, func(run string) string {
			if len(run) > 64 { // parsers limit the length of a fence
				return strings.Repeat(`\x60`, len(run))
			}
			length = max(length, len(run)+1)
			return run
		})
	}
	if strings.Contains(text, " ::") || strings.Contains(text, "\n::") || strings.HasPrefix(text, "::") || strings.Contains(text, "##") {
		text = string(page.Disarm([]byte(text)))
	}
	fence := strings.Repeat("`", length)
	m.WriteString("\n" + fence + "diff\n" + text + "\n" + fence + "\n")
}

func (m *markdown) writePart(p *group.Part) {
	if len(p.Sections) == 0 {
		return
	}
	m.writeParagraph("#### %s", p.Title)
	m.writeSections(p)
}

func (m *markdown) writeSections(p *group.Part) {
	for _, s := range m.parts[p] {
		if s.heading.Shown > 0 {
			m.writeSection(p, s)
		}
	}
	if hidden := m.hiddenSections(p); hidden != "" {
		m.writeParagraph("Not shown: %s. See %s.", hidden, m.elsewhere)
	}
}

func (m *markdown) writeSection(p *group.Part, s *section) {
	m.sectionHeading(s)
	shown := s.listShown()
	if m.IsProse(p) {
		m.WriteString("\n")
		for _, e := range shown {
			m.writeFinding(e)
		}
	} else {
		m.writeEntries(shown)
	}
	m.writeOmissions(p, s)
}

// writeOmissions counts what a section leaves out.
func (m *markdown) writeOmissions(p *group.Part, s *section) {
	elsewhere := m.elsewhere
	if len(s.Stacks) == 1 && s.Stacks[0].RunURL != "" {
		elsewhere = "[the run](" + s.Stacks[0].RunURL + ")"
	}
	entries, lines := s.countOmitted()
	if omitted := describeOmission(p.Noun, entries, lines); omitted != "" {
		m.writeParagraph("Not shown: %s. See %s.", omitted, elsewhere)
	}
}

// writeFinding writes a list item. The findings of a rule follow it, in a collapsed section if there are many.
func (m *markdown) writeFinding(e *entry) {
	m.WriteString("- " + report.Prose(e.head.Lines[0]) + "\n")
	if e.rows.Shown == 0 {
		return
	}
	folded := !fitsInline(e.rows.Lines)
	if folded {
		m.writeParagraph("  <details><summary>Addresses of these %s</summary>\n", page.Plural(len(e.rows.Lines), "finding"))
	}
	for _, row := range e.rows.Visible() {
		m.WriteString("  - " + report.Prose(row) + "\n")
	}
	if folded {
		m.writeParagraph("  </details>\n")
	}
}

func (m *markdown) sectionHeading(s *section) {
	in := "In"
	if s.Further {
		in = "Also in"
	}
	switch url := s.Stacks[0].RunURL; {
	case len(s.Stacks) == 1 && url != "":
		m.writeParagraph("**%s** %s · [run](%s)", in, codeSpans(s.heading.Lines), url)
	case len(s.Stacks) == 1:
		m.writeParagraph("**%s** %s", in, codeSpans(s.heading.Lines))
	case len(s.stacks.Lines) == 0:
		m.writeParagraph("**%s each of %d stacks:** %s", in, len(s.Stacks), codeSpans(s.heading.Lines))
	default:
		m.writeFold(fmt.Sprintf("<b>%s each of %d stacks</b>", in, len(s.Stacks)), func() {
			if s.stacks.Shown > 0 {
				m.writeParagraph("%s", codeSpans(s.stacks.Visible()))
			}
			m.writeRemainder(s.stacks, "stack name")
		})
	}
}

func codeSpans(texts []string) string {
	spans := make([]string, len(texts))
	for i, text := range texts {
		spans[i] = report.Code(text)
	}
	return strings.Join(spans, ", ")
}

// writeRemainder counts the lines of a list that are not shown.
func (m *markdown) writeRemainder(l *budget.List, noun string) {
	if l.Hidden() > 0 {
		m.writeParagraph("Not shown: %s. See %s.", page.Plural(l.Hidden(), noun), m.elsewhere)
	}
}

// writeEntries writes a section's entries, and folds a long run of creations.
func (m *markdown) writeEntries(all []*entry) {
	isCreation := func(e *entry) bool { return slices.Equal(e.Kinds, []string{"create"}) }
	var creations []*entry
	lines := 0
	for _, e := range all {
		if isCreation(e) {
			creations, lines = append(creations, e), lines+e.head.Shown+e.rows.Shown
		}
	}
	if lines < foldedLines {
		m.writeDiffs(all, wholeForm)
		return
	}
	m.writeDiffs(slices.DeleteFunc(all, isCreation), wholeForm)
	m.writeFold(page.Plural(len(creations), "new resource"), func() { m.writeDiffs(creations, wholeForm) })
}

// writeDiffs writes entries as one code block, interrupted by the collapsed sections that hold long address lists.
// formOf says how much of each entry to write. The lines in last end the block.
func (m *markdown) writeDiffs(entries []*entry, formOf func(*entry) form, last ...string) {
	var lines []string
	title := ""
	hadRows := false
	for _, e := range entries {
		own := e.visibleLines()
		if formOf(e) == short {
			own = e.shortLines()
		}
		if hadRows && len(lines) > 0 {
			lines = append(lines, "")
		}
		if e.title != title {
			title = e.title
			lines = append(lines, "@@ "+title+" @@")
		}
		lines = append(lines, own...)
		hadRows = len(own) > e.head.Shown
		if len(e.addresses.Lines) == 0 || formOf(e) == short {
			continue
		}
		m.writeDiff(lines)
		lines = nil
		m.writeFold("Addresses of these "+page.Plural(e.Count, "resource"), func() {
			m.writeDiff(e.addresses.Visible())
			m.writeRemainder(e.addresses, "resource name")
		})
	}
	m.writeDiff(append(lines, last...))
}
