package review

import (
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
)

// afterOp separates the operation character of a stored row, such as '+', from the row's text.
const afterOp = "   "

// String returns the row as a rollout stores it.
func (r Row) String() string {
	if r.Op == 0 {
		return r.Text
	}
	return string(r.Op) + afterOp + r.Text
}

// StoreRows appends rows and their layouts to a diff.
func StoreRows(diff *v1.Diff, rows ...Row) {
	for _, r := range rows {
		diff.Rows = append(diff.Rows, r.String())
		diff.Layout = append(diff.Layout, r.Layout)
	}
}

// StoredRows returns the rows that [StoreRows] has put into a diff. A row without a fitting layout is plain text.
func StoredRows(diff v1.Diff) []Row {
	const textStart = 1 + len(afterOp)
	rows := make([]Row, len(diff.Rows))
	for i, stored := range diff.Rows {
		if len(stored) < textStart || stored[1:textStart] != afterOp {
			rows[i] = Row{Text: stored}
			continue
		}
		rows[i] = Row{Op: stored[0], Text: stored[textStart:]}
		if i < len(diff.Layout) && hasRoomFor(diff.Layout[i], len(rows[i].Text)) {
			rows[i].Layout = diff.Layout[i]
		}
	}
	return rows
}

// hasRoomFor reports whether a text of the given length has room for all the parts of a layout.
func hasRoomFor(l v1.RowLayout, length int) bool {
	needed := l.Indent
	if l.Key > 0 {
		needed += l.Key + len(afterKey)
	}
	if l.Old > 0 {
		needed += l.Old + len(afterOld)
	}
	if l.Forces {
		needed += len(beforeNote + forcesNote)
	}
	return min(l.Indent, l.Key, l.Old) >= 0 && max(l.Indent, l.Key, l.Old, needed) <= length
}

// HidesValues reports whether the setting plan_output has kept the values out of a diff.
func HidesValues(diff v1.Diff) bool {
	return slices.ContainsFunc(StoredRows(diff), func(r Row) bool { return r.Layout.ValuesHidden })
}

// StoredLines converts each stored row of a diff to a [Line], for views that mark up keys and values. No text is lost.
func StoredLines(diff v1.Diff) []Line {
	var lines []Line
	for _, r := range StoredRows(diff) {
		lines = append(lines, r.toLine())
	}
	return lines
}

func (r Row) toLine() Line {
	layout := r.Layout
	l := Line{Op: map[byte]string{'+': OpAdd, '-': OpRemove, '!': OpChange}[r.Op], Indent: r.Text[:layout.Indent], Forces: layout.Forces}
	text := r.Text[layout.Indent:]
	if r.Op == '#' {
		l.New = noteValue(text)
		return l
	}

	if layout.Forces {
		text = text[:len(text)-len(beforeNote+forcesNote)]
	}
	if layout.Key > 0 {
		l.Key = text[:layout.Key]
		text = text[layout.Key+len(afterKey):]
	}
	if layout.Old > 0 {
		l.Old = storedValue(text[:layout.Old], layout.OldMark)
		text = text[layout.Old+len(afterOld):]
	}
	l.New = storedValue(text, layout.NewMark)

	if strings.HasPrefix(l.Old.Text, `"`) && strings.HasPrefix(text, `"`) {
		whole := differ{inFold: true} // with inFold set, the word diff does not shorten long texts
		l.Old, l.New, _ = whole.diffWords(l.Old.Text, text)
	}
	return l
}

func storedValue(text, mark string) Value {
	if placeholder, ok := placeholderFor(mark); ok {
		return placeholder
	}
	return Value{Text: text}
}

// MergeRows merges two rows that give different values to the same key into one row, which has a note in place of the
// values. If the second row's value becomes unknown, the merged row says so too.
func MergeRows(first, second Row, note string) (merged Row, ok bool) {
	l, ok := first.assignedName()
	if !ok || first.Op != second.Op || !strings.HasPrefix(second.Text, l.label()) {
		return Row{}, false
	}
	isRecomputed := second.Layout.Old > 0 && second.Layout.NewMark == unknownValue.Mark && !second.Layout.Forces
	if isRecomputed {
		l.New = unknownValue
		return l.toRow(first.Op, noteValue(note)), true
	}
	l.New = noteValue(note)
	return l.toRow(first.Op, Value{}), true
}

// assignedName returns a line with only the indentation and the key of a row. A row from a user's multi-line string has no
// key, so the text before its first " = " serves as the key.
func (r Row) assignedName() (l Line, ok bool) {
	text := r.Text[r.Layout.Indent:]
	l.Indent = r.Text[:r.Layout.Indent]
	if r.Layout.Key > 0 {
		l.Key = text[:r.Layout.Key]
		return l, true
	}
	l.Key, _, ok = strings.Cut(text, afterKey)
	return l, ok && l.Key != ""
}
