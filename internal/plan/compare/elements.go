package compare

import (
	"maps"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// An elementList is a list or a set: a plan's JSON does not tell them apart.
type elementList struct {
	elements   []side
	known      map[string]int // the positions of wholly known elements, by key
	repeats    bool           // an element occurs twice, so its position is ambiguous
	inDocument bool
}

func indexElements(s side, inDocument bool) elementList {
	values, _ := s.value.([]any)
	l := elementList{known: map[string]int{}, inDocument: inDocument}
	for i := range listLength(values, s.unknown) {
		element := s.at(plan.Step{Index: i, Kind: plan.Index})
		l.elements = append(l.elements, element)
		l.repeats = l.repeats || l.has(element)
		if !mark.Any(element.unknown) {
			l.known[l.key(element)] = i
		}
	}
	return l
}

// key identifies an element. When a set changes, the provider SDK turns the empty strings of its
// untouched blocks into null, so those count as the same.
func (l elementList) key(element side) string {
	block, isBlock := element.value.(map[string]any)
	if !isBlock || l.inDocument {
		return plan.Quote(element.value)
	}
	block = maps.Clone(block)
	for name, value := range block {
		if value == "" {
			block[name] = nil
		}
	}
	return plan.Quote(block)
}

// find returns the position of a wholly known element.
func (l elementList) find(element side) (int, bool) {
	i, found := l.known[l.key(element)]
	return i, found && !mark.Any(element.unknown)
}

func (l elementList) has(element side) bool {
	_, found := l.find(element)
	return found
}

// hasOrderOf reports whether the elements that two lists share are in the same order. A block whose values the provider
// SDK rewrote can sort to another position in its set, so the order of rewritten blocks is checked separately.
func (l elementList) hasOrderOf(other elementList) bool {
	var same, rewritten []int
	for _, element := range l.elements {
		i, found := other.find(element)
		if !found {
			continue
		}
		if reflect.DeepEqual(element.value, other.elements[i].value) {
			same = append(same, i)
		} else {
			rewritten = append(rewritten, i)
		}
	}
	return slices.IsSorted(same) && slices.IsSorted(rewritten)
}

// A listEdit is the edit of a list or set.
type listEdit struct{ before, after elementList }

func newListEdit(e edit, inDocument bool) listEdit {
	return listEdit{indexElements(e.before, inDocument), indexElements(e.after, inDocument)}
}

func (e listEdit) adds(element side) bool { return e.after.has(element) && !e.before.has(element) }

func (e listEdit) removes(element side) bool { return e.before.has(element) && !e.after.has(element) }

// coversElements reports whether the current edit of a list makes the reviewed additions and removals that are still
// needed, and reorders nothing. Sets always pass the checks of order, because the tools sort them.
func (c coverage) coversElements(e edits) bool {
	shown, now := newListEdit(e.shown, e.inDocument), newListEdit(e.now, e.inDocument)
	if shown.before.repeats || shown.after.repeats || now.before.repeats || now.after.repeats {
		return false
	}
	if len(now.after.elements) == 0 && len(shown.after.elements) > 0 {
		return false // an empty list often means "no restriction", so it needs its own review
	}
	for _, element := range now.before.elements {
		if now.removes(element) != shown.removes(element) {
			return false
		}
	}
	for _, element := range shown.after.elements {
		if shown.adds(element) && !now.after.has(element) {
			return false // a reviewed addition is missing, such as a Deny that came with an Allow
		}
	}
	return now.after.hasOrderOf(now.before) && c.coversAdditions(shown, now)
}

// coversAdditions reports whether each added element has its own reviewed addition, and the
// reviewed elements are in the reviewed order.
func (c coverage) coversAdditions(shown, now listEdit) bool {
	next := 0 // the first position in the reviewed list that is not matched yet
	for _, element := range now.after.elements {
		position, found := shown.after.find(element)
		isAdded := !now.before.has(element)
		switch {
		case !found && !isAdded:
			continue // an existing element that was added outside this change
		case !found:
			offset := slices.IndexFunc(shown.after.elements[next:], func(s side) bool { return c.matches(s, element) })
			if offset < 0 {
				return false
			}
			position = next + offset
		case position < next, isAdded && !shown.adds(element):
			return false
		case !c.matches(shown.after.elements[position], element):
			return false // one plan has "" where the other has null, or a plan withholds a secret
		}
		next = position + 1
	}
	return true
}

// coversBlock compares the maps and blocks in a single nested block, such as a function's
// environment. Its other fields must be as reviewed, because it may be the only rule of a set,
// whose port and addresses were approved together.
func (c coverage) coversBlock(e edits) bool {
	for _, s := range e.sides() {
		if values, _ := s.value.([]any); listLength(values, s.unknown) != 1 {
			return false
		}
	}
	block := e.at(plan.Step{Kind: plan.Index})
	if e.inDocument || !hasParts[map[string]any](block) {
		return false
	}
	for _, step := range fieldSteps(block.sides()...) {
		field := block.at(step)
		if !holdsObjects(field.now.after.value) && !c.matches(field.shown.after, field.now.after) {
			return false
		}
	}
	return c.coversFields(block)
}

func holdsObjects(v any) bool {
	list, _ := v.([]any)
	_, isObject := v.(map[string]any)
	return isObject || slices.ContainsFunc(list, holdsObjects)
}
