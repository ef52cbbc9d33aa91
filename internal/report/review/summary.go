package review

import (
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
)

// Limits of a [Summary].
const (
	summaryNotesMax = 3
	summaryRowsMax  = 3
	summaryWidth    = 200 // characters of one row
)

// Summary returns the few rows that stand for a diff whose other rows are out of sight: its first notes, and then what
// identifies a destroyed object, what forces a replacement, or which attributes an update changes.
func Summary(diff v1.Diff) (lines []string) {
	rows := StoredRows(diff)
	notes := slices.IndexFunc(rows, func(r Row) bool { return r.Op != '#' })
	if notes < 0 {
		notes = len(rows)
	}
	kept := slices.Clone(rows[:min(notes, summaryNotesMax)])
	values := rows[notes:]

	switch {
	case slices.Contains(diff.Kinds, "destroy"):
		kept = append(kept, findIdentity(values)...)
	case slices.Contains(diff.Kinds, "replace"):
		forcing := slices.DeleteFunc(values, func(r Row) bool { return !r.Layout.Forces || r.Layout.Old == 0 })
		kept = append(kept, forcing[:min(len(forcing), summaryRowsMax)]...)
	case slices.Contains(diff.Kinds, "create"):
	default:
		if names := listChanged(values); len(names) > 0 {
			kept = append(kept, Row{Op: '#', Text: "changes " + strings.Join(names, ", ")})
		}
	}
	for _, r := range kept {
		lines = append(lines, page.Clip(r.String(), summaryWidth))
	}
	return lines
}

// key returns the name of the attribute that a row assigns, or "".
func (r Row) key() string { return r.Text[r.Layout.Indent : r.Layout.Indent+r.Layout.Key] }

// listChanged returns the top-level attributes in which rows change something.
func listChanged(rows []Row) (names []string) {
	attribute := ""
	for _, r := range rows {
		if r.Layout.Indent == 0 && r.key() != "" {
			attribute = r.key()
		}
		isChange := r.Op == '+' || r.Op == '-' || r.Op == '!'
		if isChange && attribute != "" && !slices.Contains(names, attribute) {
			names = append(names, attribute)
		}
	}
	return names
}

// findIdentity returns the rows that best tell which object a diff is about, each with another value.
func findIdentity(rows []Row) (found []Row) {
	tests := []func(r Row) bool{
		func(r Row) bool { return slices.Contains([]string{"name", "bucket", "identifier"}, r.key()) },
		func(r Row) bool { return r.key() == "Name" }, // the tag by which AWS names most objects
		func(r Row) bool { return r.key() == "id" },
		func(r Row) bool { return roleOf(r.key()) != roleNone || strings.HasSuffix(r.key(), "_name") },
	}
	useless := []string{`""`, "[", "{", "[]", "{}", "jsonencode({", sensitiveValue.String()}
	for _, identifies := range tests {
		for _, r := range rows {
			_, value, _ := strings.Cut(r.Text, afterKey)
			isOwn := r.Layout.Indent == 0 || r.key() == "Name"
			if isOwn && identifies(r) && len(found) < summaryRowsMax && !slices.Contains(useless, value) {
				found = append(found, Row{Op: r.Op, Text: r.Text[r.Layout.Indent:]})
				useless = append(useless, value)
			}
		}
	}
	return found
}
