package review

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// causeOf returns the cause of a change with masked paths, or nil if it has none.
func (b builder) causeOf(c *plan.Change) *api.Cause {
	cause := b.plan.ShownCauseOf(c)
	if cause != nil {
		for i, e := range cause.Edits {
			cause.Edits[i].Path = b.safeText(e.Path)
		}
	}
	return cause
}

// listMarkedEdits returns the inherited edits that need a note on their own lines, because the change has other edits too.
func (b builder) listMarkedEdits(c *plan.Change) []api.InheritedEdit {
	cause := b.plan.CauseOf(c)
	if cause == nil {
		return nil
	}
	differs := func(e api.InheritedEdit) bool { return e.Origin != cause.Origin }
	if cause.IsInherited() && !slices.ContainsFunc(cause.Edits, differs) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(cause.Edits), func(e api.InheritedEdit) bool { return e.Path == "" })
}

// markInherited adds a note to the line of each inherited edit.
func (d *differ) markInherited(edits []api.InheritedEdit) {
	marked := map[*Line]bool{}
	for _, e := range edits {
		if l := d.nearestLine(e.Path); l != nil && !marked[l] {
			marked[l] = true
			l.addNote("inherited: " + e.Origin.Describe())
		}
	}
}

// IsApart reports whether views list an item apart from the pull request's own changes. An inherited destroy or
// replacement stays with the others, because it does as much harm as any.
func (it Item) IsApart() bool {
	return it.Cause.IsInherited() && it.Kind() != "destroy" && it.Kind() != "replace"
}

// rank returns the keys by which items are sorted.
func (it Item) rank() []int {
	kind := slices.Index(Kinds, it.Kind())
	switch {
	case it.IsApart():
		return []int{slices.Index(Kinds, "unchanged"), 1, kind}
	case it.Cause.IsInherited():
		return []int{kind, 1}
	}
	return []int{kind}
}
