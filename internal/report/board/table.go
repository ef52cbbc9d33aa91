package board

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rivo/uniseg"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// Maximum column widths. Longer cells are truncated.
const (
	stackMax = 60
	doingMax = 24
)

// titles are the column headings. The last column holds policy findings or the reason for a stack's
// status.
var titles = [...]string{"wave", "stack", "status", "time", "changes", "findings"}

// cells is one table row. Its text is already escaped for display.
type cells struct {
	text  [len(titles)]string
	color page.Color // the colour of the status cell
}

// Table writes the current state: a row for each stack, by wave and key. It fits the terminal's
// width and height by folding the least urgent rows into a count: successful stacks first, failed
// or running ones last (docs/reference/rollouts.md#output).
func (b *Board) Table(w io.Writer, now time.Time, o Options) error {
	p := page.New(o.Options)
	kept, folded := foldRows(b.rows, o.Height)
	lines := []cells{{text: titles, color: page.Plain}}
	for _, r := range kept {
		lines = append(lines, r.tableCells(now))
	}
	writeRows(p, lines, o.Width)
	if len(folded) > 0 {
		writeFullLine(p, page.Dim, fmt.Sprintf("%d more: %s", len(folded), tallyRows(folded)), o.Width)
	}
	writeFullLine(p, page.Bold, b.progressText(now), o.Width)
	_, err := p.WriteTo(w)
	return err
}

// Record writes a stored rollout, which need not be running: its description, then a row for each
// stack, by wave and key, with the time of its status (docs/reference/rollouts.md#output).
func Record(w io.Writer, rollout api.Rollout, o Options) error {
	p := page.New(o.Options)
	what := string(rollout.Kind) + ", " + rollout.Created
	if rollout.Base != "" {
		what += ", compared with " + rollout.Base
	}
	if rollout.Commit != "" {
		what += ", at commit " + rollout.Commit
	}
	writeFullLine(p, page.Bold, displayLine(what), o.Width)
	head := titles
	when := slices.Index(titles[:], "time")
	head[when] = "when"
	lines := []cells{{text: head, color: page.Plain}}
	for _, r := range rowsOf(rollout) {
		line := r.tableCells(time.Time{})
		line.text[when] = displayLine(r.At)
		lines = append(lines, line)
	}
	writeRows(p, lines, o.Width)
	_, err := p.WriteTo(w)
	return err
}

// progressText describes the rollout's progress.
func (b *Board) progressText(now time.Time) string {
	ended, wave := 0, len(b.waves)
	for _, r := range slices.Backward(b.rows) {
		if r.Status != "" {
			ended++
		} else {
			wave = r.Wave + 1
		}
	}
	return fmt.Sprintf("%d of %s done, wave %d of %d, %s", ended, page.Plural(len(b.rows), "stack"), wave, len(b.waves), formatDuration(now.Sub(b.began), false))
}

// foldRows keeps the most urgent rows that fit into height lines, and returns the other rows as folded. It reserves
// lines for the headings, the count of folded rows and the footer.
func foldRows(rows []*row, height int) (kept, folded []*row) {
	if height == 0 || len(rows) <= height-2 {
		return rows, nil
	}
	room, keep := max(0, height-3), make([]bool, len(rows))
	for u := busy; u >= well && room > 0; u-- {
		for i, r := range rows {
			if room > 0 && lookOf(r.displayStatus()).urgency == u {
				keep[i] = true
				room--
			}
		}
	}
	for i, r := range rows {
		if keep[i] {
			kept = append(kept, r)
		} else {
			folded = append(folded, r)
		}
	}
	return kept, folded
}

func (r *row) tableCells(now time.Time) cells {
	last := r.findingsText()
	if why := r.reasonText(); why != "" {
		last = strings.TrimPrefix(last+", "+why, ", ")
	}
	return cells{
		[...]string{strconv.Itoa(r.Wave + 1), clipStart(displayLine(r.Stack), stackMax), clipEnd(r.activityText(), doingMax), r.elapsedText(now), r.changesText(), last},
		lookOf(r.displayStatus()).color,
	}
}

// writeRows aligns the lines of a table. The first has the titles.
func writeRows(p *page.Page, lines []cells, width int) {
	widths := measureColumns(lines)
	for i, line := range lines {
		line.writeRow(p, widths, width, i == 0)
	}
}

// measureColumns returns how wide each column is.
func measureColumns(lines []cells) (widths [len(titles)]int) {
	for _, line := range lines {
		for i, text := range line.text {
			widths[i] = max(widths[i], uniseg.StringWidth(text))
		}
	}
	return widths
}

// writeRow lays out a line, with numbers right-aligned and the rest left-aligned. Long cells are
// truncated.
func (c cells) writeRow(p *page.Page, widths [len(titles)]int, width int, title bool) {
	line, used := "", 0
	for i, text := range c.text {
		column := widths[i]
		if width > 0 {
			column = min(column, width-used)
			text = clipEnd(text, column)
		}
		pad := strings.Repeat(" ", max(0, column-uniseg.StringWidth(text)))
		color := page.Plain
		switch {
		case title:
			color = page.Dim
		case titles[i] == "status":
			color = c.color
		}
		if titles[i] == "wave" || titles[i] == "time" {
			line += pad + p.Paint(color, text)
		} else {
			line += p.Paint(color, text) + pad
		}
		line += "  "
		used += column + 2
	}
	p.Line(0, line)
}

// writeFullLine writes a line without columns.
func writeFullLine(p *page.Page, c page.Color, text string, width int) {
	if width > 0 {
		text = clipEnd(text, width)
	}
	p.Line(0, p.Paint(c, text))
}

// clipEnd truncates text to a width and marks the cut.
func clipEnd(text string, width int) string {
	if uniseg.StringWidth(text) <= width {
		return text
	}
	var b strings.Builder
	for g, used := uniseg.NewGraphemes(text), 1; g.Next(); b.WriteString(g.Str()) {
		used += g.Width()
		if used > width {
			break
		}
	}
	if width < 1 {
		return ""
	}
	return b.String() + "…"
}

// clipStart truncates text from the start, since keys differ at their ends.
func clipStart(text string, width int) string {
	over := uniseg.StringWidth(text) - width
	if over <= 0 {
		return text
	}
	g := uniseg.NewGraphemes(text)
	for over++; over > 0 && g.Next(); over -= g.Width() {
	}
	_, end := g.Positions()
	return "…" + text[end:]
}

// Width returns a table line's width in terminal columns.
func Width(line string) int { return uniseg.StringWidth(ansi.Strip(line)) }
