package review

import (
	"fmt"
	"slices"
	"unicode/utf8"
)

// rowWidth is the length above which the two sides of a change get a row each.
const rowWidth = 100

// A Row is one line of a diff as text.
type Row struct {
	// Op is '+', '-', '!' for a value that changes within the row, ' ' for context or '#' for a note.
	Op   byte
	Text string // indented, without control characters
	Cut  bool   // the row counts a part of a changed value that is left out
}

// TextOptions select what [Item.Rows] includes.
type TextOptions struct {
	// Shared leaves out the context that is specific to one object, such as its ID, so
	// that the same change to different objects has the same rows.
	Shared bool
	// Unfold writes the content of folds, where the item has it, instead of their counts.
	Unfold bool
}

// Rows returns the item's attribute diff as text. It does not include the address, notes,
// findings or the count of omitted lines.
func (it Item) Rows(o TextOptions) []Row {
	if o.Unfold {
		return o.appendRows(nil, it.Lines)
	}
	lines := it.Fold()
	if o.Shared && it.Kind() == "replace" {
		lines.Main = withoutRecomputedValues(lines.Main)
	}
	rows := o.appendRows(nil, lines.Main)
	if n := len(lines.Folded); n > 0 {
		rows = append(rows, Row{Op: '#', Text: fmt.Sprintf("(%d attributes that are empty or known after apply)", n)})
	}
	return rows
}

// withoutRecomputedValues hides the old values, such as an ID, that a replacement merely computes again.
func withoutRecomputedValues(lines []Line) []Line {
	lines = slices.Clone(lines)
	for i, l := range lines {
		if l.Op == OpChange && l.Indent == "" && l.Old.Mark == "" && l.New.Mark == unknownValue.Mark && !l.Forces {
			lines[i].Old = noteValue("(the old value; see each run)")
		}
	}
	return lines
}

func (o TextOptions) appendRows(rows []Row, lines []Line) []Row {
	for _, l := range lines {
		switch {
		case o.Shared && l.specific:
		case o.Unfold && len(l.Folded) > 0:
			rows = o.appendRows(rows, l.Folded)
		case l.Omission:
			rows = append(rows, Row{Op: '#', Text: l.Indent + "(" + l.New.Text + ")", Cut: l.cut})
		default:
			rows = append(rows, l.toRows()...)
		}
	}
	return rows
}

func (l Line) toRows() []Row {
	start, end := l.Indent, ""
	if l.Key != "" {
		start += l.Key + " = "
	}
	if l.Forces {
		l.addNote("forces replacement")
	}
	if l.Note != "" {
		end = " # " + l.Note
	}
	old, next := l.Old.String(), l.New.String()
	switch {
	case l.Op == OpAdd:
		return []Row{{Op: '+', Text: start + next + end}}
	case l.Op == OpRemove:
		return []Row{{Op: '-', Text: start + next + end}}
	case l.Op == "":
		return []Row{{Op: ' ', Text: start + next + end}}
	case old == "":
		return []Row{{Op: '!', Text: start + next + end}}
	case utf8.RuneCountInString(start+old+next) > rowWidth && l.New.Mark == "":
		return []Row{{Op: '-', Text: start + old}, {Op: '+', Text: start + next + end}}
	}
	return []Row{{Op: '!', Text: start + old + " → " + next + end}}
}

// String returns the value as plain text, in which parentheses set a placeholder apart.
func (v Value) String() string {
	if v.Mark == unknownValue.Mark || v.Mark == sensitiveValue.Mark {
		return "(" + v.Text + ")"
	}
	return v.Text
}

// CutsValue reports whether the item's rows leave out a part of a changed value.
func (it Item) CutsValue() bool {
	return slices.ContainsFunc(it.Lines, func(l Line) bool { return l.cut && !l.specific })
}
