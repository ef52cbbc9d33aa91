package review

import (
	"iter"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// The operations of a [Line]. A line without one is context.
const (
	OpAdd    = "add"
	OpRemove = "remove"
	OpChange = "change"
)

// A Line is one row of a diff.
type Line struct {
	Op       string
	Indent   string
	Key      string
	Old, New Value // Old is set only when one value replaces another
	Note     string
	Forces   bool // the change on this line forces the resource's replacement
	Findings []api.Finding

	// Omission marks a line that only counts the content left out at this place. Folded holds the omitted lines, if
	// [Options.Folds] is set and the reader may see them.
	Omission bool
	Folded   []Line

	cut      bool // the omitted content is a part of a changed value
	specific bool // the line is context of one resource, and is left out when resources are grouped
}

func (l *Line) addNote(note string) { l.Note = joinNotes(l.Note, note) }

func joinNotes(first, second string) string {
	if first == "" || second == "" {
		return first + second
	}
	return first + "; " + second
}

// A Value is text to display. Mark is "unknown", "sensitive", "note" or, for a literal, "".
type Value struct {
	Text, Mark string
	Changed    [][2]int // byte ranges of Text that differ from the value it is compared with; nil if nearly all do
}

var (
	unknownValue   = Value{Text: "known after apply", Mark: "unknown"}
	sensitiveValue = Value{Text: "sensitive", Mark: "sensitive"}
)

func literalValue(text string) Value { return Value{Text: page.Visible(text)} }
func noteValue(text string) Value    { return Value{Text: text, Mark: "note"} }

// A Segment is a part of a value's text.
type Segment struct {
	Text    string
	Changed bool
}

// Segments divides the value's text into its changed and unchanged parts, so that a view can highlight the changes.
func (v Value) Segments() iter.Seq[Segment] {
	return func(yield func(Segment) bool) {
		at := 0
		for _, r := range v.Changed {
			if !yield(Segment{v.Text[at:r[0]], false}) || !yield(Segment{v.Text[r[0]:r[1]], true}) {
				return
			}
			at = r[1]
		}
		yield(Segment{v.Text[at:], false})
	}
}

func indentFor(depth int) string { return strings.Repeat("  ", depth) }
