package compare

import (
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// HasSameResult reports whether two changes of one resource leave the same known value at a path, which may continue
// inside a JSON document. For the empty path, it compares whole objects, apart from what the first leaves unknown.
func HasSameResult(p *plan.Plan, first, second *plan.Change, at plan.Path) bool {
	c := comparison{first: p, second: p}
	a, b := newEdit(first).after, newEdit(second).after
	if len(at) == 0 {
		return c.matches(a, b)
	}
	for _, step := range at {
		a, b = openDocument(a).at(step), openDocument(b).at(step)
	}
	a, b = openDocument(a), openDocument(b)
	if mark.Any(a.unknown) || mark.Any(b.unknown) {
		return false
	}
	return isEmpty(a.value) && isEmpty(b.value) || c.matches(a, b)
}

// openDocument returns the value of the JSON document in a string, or else s itself.
func openDocument(s side) side {
	if document := decodeDocument(s.value); document != nil {
		return wholeSide(document, nil, nil)
	}
	return s
}
