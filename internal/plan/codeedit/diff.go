package codeedit

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// A Diff is the masked edit of the code behind one argument.
type Diff struct {
	Block    string `json:"block"` // an address without instance keys
	Argument string `json:"argument"`
	// Rows start with '+', '-', ' ' for context, or '#' for the file and line of the next rows.
	Rows    []string `json:"rows,omitempty"`
	Omitted int      `json:"omitted,omitempty"` // the number of changed lines that the size limits leave out of Rows
}

// These constants limit the size of a stack's diffs, so that all of them fit into a runner's result beside its report.
const (
	contextLines = 2
	rowsMax      = 40  // rows in one diff
	rowMax       = 300 // bytes in one row
	textMax      = 10 << 10
	diffsMax     = 50
)

// Limit prepares untrusted diffs for storage with a run. It keeps at most [diffsMax] diffs, and replaces NUL bytes.
func Limit(diffs []Diff) (kept []Diff) {
	storable := func(text string) string { return strings.ReplaceAll(text, "\x00", "\ufffd") }
	for _, d := range diffs[:min(len(diffs), diffsMax)] {
		clean := Diff{Block: storable(d.Block), Argument: storable(d.Argument), Omitted: d.Omitted}
		for _, row := range d.Rows {
			clean.Rows = append(clean.Rows, storable(row))
		}
		kept = append(kept, clean)
	}
	return kept
}

func jsonSize(text string) int {
	data, _ := json.Marshal(text) // a string always encodes
	return len(data) + 1
}

// IsHiddenIn reports whether a planned change belongs to the diff's resource block, and has an unknown value in the diff's
// argument. A sensitive argument does not count, because its code may contain the secret.
func (d Diff) IsHiddenIn(c *plan.Change) bool {
	isMarked := func(marks any) bool {
		members, _ := marks.(map[string]any)
		return marks == true || mark.Any(members[d.Argument])
	}
	if !isMarked(c.AfterUnknown) || isMarked(c.AfterSensitive) || isMarked(c.BeforeSensitive) {
		return false
	}
	return c.BlockAddress() == d.Block
}

// Show returns a masked diff for each edit whose argument is unknown in the plan. The plan's own secrets are masked first, and
// the function mask removes any other secrets.
func Show(edits []Edit, p *plan.Plan, mask func(string) string) (diffs []Diff) {
	maskKnown := func(text string) string { return mask(p.RedactEncoded(p.Redact(text))) }
	room := textMax
	for _, e := range edits {
		d := Diff{Block: e.block, Argument: e.argument}
		if !slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return d.IsHiddenIn(&c) }) {
			continue
		}
		for _, r := range e.revisions {
			for _, row := range r.toRows(maskKnown) {
				if d.Omitted == 0 && len(d.Rows) < rowsMax && jsonSize(row) <= room {
					d.Rows = append(d.Rows, row)
					room -= jsonSize(row)
				} else if row[0] == '+' || row[0] == '-' {
					d.Omitted++
				}
			}
		}
		if len(d.Rows)+d.Omitted > 0 {
			diffs = append(diffs, d)
		}
	}
	return diffs
}

// toRows returns the rows of a diff between the old and the new lines of a changed declaration or file. Lines that
// differ only in white space count as equal.
func (r revision) toRows(maskKnown func(string) string) (rows []string) {
	if r.withheld {
		return []string{"#" + slices.Concat(r.after, r.before)[0].position(), "+" + masked + " changes"}
	}
	before, after := maskLines(r.before), maskLines(r.after)
	hunks := lcs.DiffLines(withoutSpace(r.before), withoutSpace(r.after))
	shown := 0 // the index of the first line of the new version that the diff does not show yet
	for i, h := range hunks {
		start := max(shown, h.ReplStart-contextLines)
		switch {
		case i > 0 && start == shown:
		case len(r.after) == 0:
			rows = append(rows, "#"+r.before[0].position())
		default:
			rows = append(rows, "#"+r.after[min(h.ReplStart, len(r.after)-1)].position())
		}

		removed, added := before[h.Start:h.End], after[h.ReplStart:h.ReplEnd]
		// If an added line holds a secret, the removed lines may hold its earlier value, which the plan cannot mask.
		maskRemoved := maskKnown
		if slices.ContainsFunc(added, func(text string) bool { return maskKnown(text) != text }) {
			maskRemoved = func(text string) string { return text[:indentation(text)] + masked }
		}
		shown = min(len(after), h.ReplEnd+contextLines)
		if i+1 < len(hunks) {
			shown = min(shown, hunks[i+1].ReplStart)
		}
		rows = appendRows(rows, " ", after[start:h.ReplStart], maskKnown)
		rows = appendRows(rows, "-", removed, maskRemoved)
		rows = appendRows(rows, "+", added, maskKnown)
		rows = appendRows(rows, " ", after[h.ReplEnd:shown], maskKnown)
	}
	return rows
}

func (l line) position() string { return fmt.Sprintf("%s:%d", l.file, l.number) }

func withoutSpace(lines []line) (texts []string) {
	for _, l := range lines {
		texts = append(texts, strings.Join(strings.Fields(l.text), " "))
	}
	return texts
}

// appendRows adds a masked row for each line, with op as its prefix. A line that is too long is left out rather than cut,
// because later masking would not recognise part of a secret.
func appendRows(rows []string, op string, lines []string, mask func(string) string) []string {
	for _, text := range lines {
		if text = mask(text); len(text) > rowMax {
			text = fmt.Sprintf("(a line of %d bytes is not shown)", len(text))
		}
		rows = append(rows, op+text)
	}
	return rows
}
