package samecode

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"
)

// A Conflict holds the versions of a file that Git could not merge.
type Conflict struct {
	Ancestor, Ours, Theirs []byte
}

// KeepsBoth reports whether the resolved file has the edits of both sides of the conflict, and no other code. The sides may
// add lines at the same position, in either order, or edit adjacent lines. They must not edit the same line.
func (c Conflict) KeepsBoth(name string, resolved []byte) bool {
	ancestor := splitLines(c.Ancestor)
	ours, theirs := listEdits(ancestor, c.Ours), listEdits(ancestor, c.Theirs)
	for _, edits := range [][]edit{slices.Concat(ours, theirs), slices.Concat(theirs, ours)} {
		if merged, ok := applyEdits(ancestor, edits); ok && Equal(name, []byte(merged), resolved) {
			return true
		}
	}
	return false
}

// An edit replaces the lines from index start up to, but not including, end with text.
type edit struct {
	start, end int
	text       string
}

func splitLines(text []byte) []string { return slices.Collect(strings.Lines(string(text))) }

func listEdits(before []string, edited []byte) (edits []edit) {
	after := splitLines(edited)
	for _, d := range lcs.DiffLines(before, after) {
		edits = append(edits, edit{d.Start, d.End, strings.Join(after[d.ReplStart:d.ReplEnd], "")})
	}
	return edits
}

// applyEdits returns the text of lines after the edits. Insertions at the same position keep their order. ok is false if
// two different edits overlap.
func applyEdits(lines []string, edits []edit) (merged string, ok bool) {
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Or(a.start-b.start, a.end-b.end) })
	var out strings.Builder
	copied := 0
	for _, e := range slices.Compact(edits) {
		if e.start < copied {
			return "", false
		}
		out.WriteString(strings.Join(lines[copied:e.start], ""))
		out.WriteString(e.text)
		copied = e.end
	}
	return out.String() + strings.Join(lines[copied:], ""), true
}
