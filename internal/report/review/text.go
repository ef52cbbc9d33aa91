package review

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	v1 "github.com/assize-iac/assize/api/v1"
)

// rowWidth is the number of characters above which a change's old and new value each get a row of their own.
const rowWidth = 100

// A Row is one line of a diff as text.
type Row struct {
	// Op is '+', '-', '!' for a value that changes within the row, ' ' for context or '#' for a note.
	Op   byte
	Text string // indented, without control characters
	Cut  bool   // the row only counts an omitted part of a changed value

	Layout v1.RowLayout

	unknown bool // a value in the row is known only after the apply; not stored
}

// The separators between the parts of a row's text. A stored [v1.RowLayout] depends on their lengths.
const (
	afterKey   = " = "
	afterOld   = " → "
	beforeNote = " # "
	forcesNote = "forces replacement"
)

// TextOptions select what [Item.Rows] includes.
type TextOptions struct {
	// Shared leaves out the context that is specific to one object, such as its ID, so
	// that the same change to different objects has the same rows.
	Shared bool
	// Unfold writes the collapsed lines of a diff, if the item has kept them, instead of a count of those lines.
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

// withoutRecomputedValues hides the old values, such as an ID, that a replacement merely computes again. Those values would
// keep the replacements of several objects from being grouped.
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
			rows = append(rows, Row{Op: '#', Text: l.Indent + "(" + l.New.Text + ")", Cut: l.cut, Layout: v1.RowLayout{Indent: len(l.Indent)}})
		default:
			rows = append(rows, l.toRows()...)
		}
	}
	return rows
}

func (l Line) toRows() []Row {
	var none Value
	switch {
	case l.Op == OpAdd:
		return []Row{l.toRow('+', none)}
	case l.Op == OpRemove:
		return []Row{l.toRow('-', none)}
	case l.Op == "":
		return []Row{l.toRow(' ', none)}
	case l.Old.String() == "":
		return []Row{l.toRow('!', none)}
	case utf8.RuneCountInString(l.label()+l.Old.String()+l.New.String()) > rowWidth && l.New.Mark == "":
		removed := Line{Indent: l.Indent, Key: l.Key, New: l.Old}
		return []Row{removed.toRow('-', none), l.toRow('+', none)}
	}
	return []Row{l.toRow('!', l.Old)}
}

// label returns the text that precedes the line's values.
func (l Line) label() string {
	if l.Key == "" {
		return l.Indent
	}
	return l.Indent + l.Key + afterKey
}

// toRow returns a row with the line's new value and notes. If old is not empty, it precedes the new value.
func (l Line) toRow(op byte, old Value) Row {
	r := Row{Op: op, Text: l.label(), Layout: v1.RowLayout{Indent: len(l.Indent), Key: len(l.Key)}}
	r.unknown = old.placeholderMark() == unknownValue.Mark || l.New.placeholderMark() == unknownValue.Mark
	if text := old.String(); text != "" {
		r.Text += text + afterOld
		r.Layout.Old = len(text)
		r.Layout.OldMark = old.placeholderMark()
	}
	r.Text += l.New.String()

	if l.Note == "" { // in a row with a note, the layout treats all notes as a part of the value
		r.Layout.NewMark = l.New.placeholderMark()
		r.Layout.Forces = l.Forces
	}
	if l.Forces {
		l.addNote(forcesNote)
	}
	if l.Note != "" {
		r.Text += beforeNote + l.Note
	}
	return r
}

// placeholderMark returns the mark of a value that is only [unknownValue] or [sensitiveValue], or else "".
func (v Value) placeholderMark() string {
	if p, ok := placeholderFor(v.Mark); ok && p.Text == v.Text {
		return v.Mark
	}
	return ""
}

func placeholderFor(mark string) (placeholder Value, ok bool) {
	switch mark {
	case unknownValue.Mark:
		return unknownValue, true
	case sensitiveValue.Mark:
		return sensitiveValue, true
	}
	return Value{}, false
}

// ChangesOnlyMasked reports whether rows from [Item.Rows] change a masked value, and no visible value. Such rows cannot show
// whether two objects have the same change.
func ChangesOnlyMasked(rows []Row) (masked bool) {
	for _, r := range rows {
		isBracket := r.Text != "" && strings.ContainsAny(r.Text[len(r.Text)-1:], "{}[]")
		switch {
		case r.Op == ' ' || r.Op == '#':
		// A secret inside a string or a key can be detected only by the mask in the row's text.
		case strings.Contains(r.Text, mask):
			masked = true
		case !r.unknown && !isBracket:
			return false
		}
	}
	return masked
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
