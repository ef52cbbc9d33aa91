package review

import (
	"fmt"
	"unicode/utf8"
)

// rowWidth is the length above which the two sides of a change get a row each.
const rowWidth = 100

// A Row is one line of a diff as text.
type Row struct {
	// Op is '+', '-', '!' for a value that changes within the row, ' ' for context or '#' for a note.
	Op   byte
	Text string // indented, without control characters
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
	rows := o.appendRows(nil, lines.Main)
	if n := len(lines.Folded); n > 0 {
		rows = append(rows, Row{'#', fmt.Sprintf("(%d attributes that are empty or known after apply)", n)})
	}
	return rows
}

func (o TextOptions) appendRows(rows []Row, lines []Line) []Row {
	for _, l := range lines {
		switch {
		case o.Shared && l.specific:
		case o.Unfold && len(l.Folded) > 0:
			rows = o.appendRows(rows, l.Folded)
		case l.Omission:
			rows = append(rows, Row{'#', l.Indent + "(" + l.New.Text + ")"})
		default:
			rows = append(rows, l.rows()...)
		}
	}
	return rows
}

func (l Line) rows() []Row {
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
		return []Row{{'+', start + next + end}}
	case l.Op == OpRemove:
		return []Row{{'-', start + next + end}}
	case l.Op == "":
		return []Row{{' ', start + next + end}}
	case old == "":
		return []Row{{'!', start + next + end}}
	case utf8.RuneCountInString(start+old+next) > rowWidth && l.New.Mark == "":
		return []Row{{'-', start + old}, {'+', start + next + end}}
	}
	return []Row{{'!', start + old + " → " + next + end}}
}

// String returns the value as plain text, in which parentheses set a placeholder apart.
func (v Value) String() string {
	if v.Mark == unknownValue.Mark || v.Mark == sensitiveValue.Mark {
		return "(" + v.Text + ")"
	}
	return v.Text
}
