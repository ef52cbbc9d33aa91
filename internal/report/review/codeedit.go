package review

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/report/page"
)

// withCodeDiffs inserts a diff of the edited source code below each attribute whose document, such as a policy, is known
// only after the apply.
func (b builder) withCodeDiffs(c *plan.Change, lines []Line) []Line {
	for _, d := range b.CodeDiffs {
		at := slices.IndexFunc(lines, func(l Line) bool { return l.Indent == "" && l.Key == d.Argument })
		if at < 0 || !d.IsHiddenIn(c) {
			continue
		}
		end := at + 1
		for end < len(lines) && isPartOf(lines[end], d.Argument) {
			end++
		}
		lines[at].addNote("its code is edited")
		lines = slices.Insert(lines, end, b.codeLines(d)...)
	}
	return lines
}

// isPartOf reports whether a line still belongs to the named top-level attribute above it, as a nested value or a closing
// bracket does.
func isPartOf(l Line, attribute string) bool {
	return l.Indent != "" || l.Key == attribute || l.Key == "" && !l.Omission
}

func (b builder) codeLines(d codeedit.Diff) (lines []Line) {
	note := func(text string) Line { return Line{Indent: indentFor(1), New: noteValue(text), Omission: true} }
	for _, row := range d.Rows {
		if row == "" {
			continue
		}
		text := b.safeText(b.redactEncoded(row[1:]))
		if row[0] == '#' {
			lines = append(lines, note("code at "+text))
		} else {
			lines = append(lines, Line{Op: map[byte]string{'+': OpAdd, '-': OpRemove}[row[0]], Indent: indentFor(1), New: Value{Text: text}})
		}
	}
	if d.Omitted > 0 {
		l := note(page.Plural(d.Omitted, "more edited line") + " of code; see the change's files")
		l.cut = true
		lines = append(lines, l)
	}
	return lines
}

// CodeRows returns the rows of a source code diff, as [Items] puts them below the attribute whose value the code produces.
func CodeRows(p *plan.Plan, d codeedit.Diff) []Row {
	b := builder{plan: p, plans: []*plan.Plan{p}}
	return TextOptions{}.appendRows(nil, b.codeLines(d))
}
