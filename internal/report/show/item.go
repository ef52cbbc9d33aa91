package show

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
)

// A sheet lays out diffs for a terminal.
type sheet struct {
	*page.Page
	Options
	folded bool // some content was left out of the printed diffs
}

// Options say how much of a diff is printed.
type Options struct {
	page.Options
	Full bool // also print unchanged values

	FullCommand string // a command that the user can run to print the omitted parts; may be ""
	ToolCommand string // prints the tool's own text of the plan; "" if there is none

	CodeDiffs []codeedit.Diff // see [review.Options]
}

func (o Options) reviewOptions() review.Options {
	return review.Options{State: true, Folds: o.Full, Unlimited: true, CodeDiffs: o.CodeDiffs}
}

// writeTitle begins a section.
func (s *sheet) writeTitle(text string) {
	s.Line(0, "")
	s.Line(0, s.Paint(page.Bold, text))
}

// writeSection writes the items of one kind, if there are any.
func (s *sheet) writeSection(title string, color page.Color, all []review.Item, kind string) {
	var items []review.Item
	for _, it := range all {
		if it.Kind() == kind {
			items = append(items, it)
		}
	}
	if len(items) > 0 {
		s.writeTitle(fmt.Sprintf("%s (%d)", title, len(items)))
	}
	for _, it := range items {
		s.writeItem(it, color)
	}
}

// writeItem writes an object's action, the reason and its diff.
func (s *sheet) writeItem(it review.Item, color page.Color) {
	indent := 6
	if it.Kind() == "output" { // show the output's name in place of the key "value"
		indent, it.Lines = 4, slices.Clone(it.Lines)
		for i, l := range it.Lines {
			if l.Indent == "" && l.Key != "" {
				it.Lines[i].Key = strings.TrimPrefix(it.Address, "output.")
			}
		}
	} else {
		s.Line(2, s.Paint(color, fmt.Sprintf("%3s", page.Symbol(it.Label)))+" "+it.Address)
	}
	for _, note := range it.Notes {
		s.Line(8, s.Paint(page.Cyan, "# "+note))
	}
	if len(it.ForcedBy) > 0 {
		s.Line(8, s.Paint(page.Cyan, "# replaced because of "+strings.Join(it.ForcedBy, ", ")))
	}
	for _, row := range it.Rows(review.TextOptions{Unfold: s.Full}) {
		s.folded = s.folded || row.Op == '#'
		writeRow(s.Page, indent, row)
	}
}

// writeRow writes one row of a diff with the tools' symbols and colours.
func writeRow(p *page.Page, indent int, row review.Row) {
	switch row.Op {
	case '+':
		p.Line(indent, p.Paint(page.Green, "+ "+row.Text))
	case '-':
		p.Line(indent, p.Paint(page.Red, "- "+row.Text))
	case '!':
		p.Line(indent, p.Paint(page.Yellow, "~ "+row.Text))
	case '#':
		text := strings.TrimLeft(row.Text, " ")
		p.Line(indent+2+len(row.Text)-len(text), p.Paint(page.Dim, "# "+text))
	default:
		p.Line(indent+2, row.Text)
	}
}

// writeFooter names the commands that show more.
func (s *sheet) writeFooter() {
	var lines []string
	if s.folded && s.FullCommand != "" {
		lines = append(lines, "To see what is counted in parentheses: "+s.FullCommand)
	}
	if s.ToolCommand != "" {
		lines = append(lines, "To see the tool's own text: "+s.ToolCommand)
	}
	if len(lines) > 0 {
		s.Line(0, "")
	}
	for _, line := range lines {
		s.Line(0, s.Paint(page.Dim, page.Visible(line)))
	}
}
