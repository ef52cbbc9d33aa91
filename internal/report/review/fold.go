package review

import (
	"slices"

	"github.com/assize-iac/assize/api"
)

// foldMin is the least number of empty or unknown attributes that [Item.Fold] sets aside; fewer are shown in place.
const foldMin = 5

// A Folding divides an item's lines into those to read first and the rest.
type Folding struct{ Main, Folded []Line }

// Fold sets aside the attributes that are empty or unknown both before and after the change; a new AWS instance has about
// fifty. Updates are not folded, because each of their lines is a part of the change.
func (it Item) Fold() (f Folding) {
	blank := func(v Value) bool {
		return v.Mark == unknownValue.Mark || slices.Contains([]string{"", `""`, "[]", "{}"}, v.Text)
	}
	for _, l := range it.Lines {
		if l.Indent == "" && !l.Omission && l.Note == "" && blank(l.Old) && blank(l.New) && !l.Forces && len(l.Findings) == 0 {
			f.Folded = append(f.Folded, l)
		} else {
			f.Main = append(f.Main, l)
		}
	}
	if len(f.Folded) < foldMin || !slices.Contains([]string{"create", "replace", "destroy"}, it.Kind()) {
		return Folding{Main: it.Lines}
	}
	return f
}

// Denied reports whether a policy denies the item, and no exception covers that denial.
func (it Item) Denied() bool {
	denies := func(f api.Finding) bool { return f.Level == api.Deny && !f.Excepted }
	return slices.ContainsFunc(it.Findings, denies) || slices.ContainsFunc(it.Lines, func(l Line) bool { return slices.ContainsFunc(l.Findings, denies) })
}
