package comment

import (
	"fmt"
	"io"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/budget"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
)

// TerminalOptions select what [Terminal] prints.
type TerminalOptions struct {
	page.Options
	Limit int // approximate bytes; 0 prints all that the rollout stores
	// Elsewhere returns the command or address that shows a stack's complete report. Its argument is nil if the omitted
	// text belongs to several stacks.
	Elsewhere func(*v1.RolloutStack) string
}

type terminal struct {
	*page.Page
	TerminalOptions
}

// Terminal prints a grouped report.
func Terminal(w io.Writer, g *group.Report, o TerminalOptions) error {
	l, t := newLayout(g), terminal{page.New(o.Options), o}
	if o.Limit == 0 {
		o.Limit = 16 << 20
	}
	budget.Spend(o.Limit, l.spendingOrder())
	for _, p := range g.Parts() {
		if len(p.Sections) == 0 {
			continue
		}
		t.Line(0, "")
		t.Line(0, t.Paint(page.Bold, p.Title))
		for _, s := range l.parts[p] {
			if s.heading.Shown > 0 {
				t.writeSection(p, s)
			}
		}
		t.notShown(l.hiddenSections(p), nil)
	}
	_, err := t.WriteTo(w)
	return err
}

func (t terminal) writeSection(p *group.Part, s *section) {
	heading, only := "In ", s.Stacks[0]
	if s.Further {
		heading = "Also in "
	}
	if len(s.Stacks) > 1 {
		heading, only = heading+fmt.Sprintf("each of %d stacks: ", len(s.Stacks)), nil
	}
	keys := s.heading.Lines
	if len(s.stacks.Lines) > 0 {
		keys = s.stacks.Visible()
	}
	t.Line(0, "")
	t.Prose(2, 4, page.Cyan, heading+strings.Join(keys, ", "))
	t.notShown(describeOmission("stack name", s.stacks.Hidden(), 0), nil)
	for _, e := range s.entries {
		if e.head.Shown == 0 {
			continue
		}
		for _, line := range e.visibleLines() {
			t.Line(4, t.Paint(rowColor(line), page.Visible(line)))
		}
		for _, address := range e.addresses.Visible() {
			t.Line(8, "at "+page.Visible(address))
		}
		t.notShown(describeOmission("resource name", e.addresses.Hidden(), 0), only)
	}
	entries, lines := s.countOmitted()
	t.notShown(describeOmission(p.Noun, entries, lines), only)
}

func (t terminal) notShown(counts string, stack *v1.RolloutStack) {
	if counts != "" {
		t.Line(4, "Not shown: "+counts+". See "+page.Visible(t.Elsewhere(stack)))
	}
}

func rowColor(row string) page.Color {
	op, _, _ := strings.Cut(row, " ")
	switch op {
	case "+":
		return page.Green
	case "-":
		return page.Red
	case "!":
		return page.Yellow
	case "#":
		return page.Dim
	}
	return page.Plain
}
