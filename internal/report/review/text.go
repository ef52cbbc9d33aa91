package review

import "strings"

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
}

// Rows returns the item's attribute diff as text, without its address, notes and findings.
func (it Item) Rows(o TextOptions) (rows []Row) {
	for _, l := range it.Lines {
		if l.Op != "" || !o.Shared {
			op := map[string]byte{"add": '+', "remove": '-', "change": '!', "": ' '}[l.Op]
			rows = append(rows, Row{op, l.Indent + strings.TrimSpace(l.Key+" "+l.Old.Text+" "+l.New.Text)})
		}
	}
	return rows
}
