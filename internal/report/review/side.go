package review

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// A side is a value before or after a change, with the plan's marks for its unknown and sensitive parts.
type side struct {
	value, unknown, sensitive any
	exists                    bool
}

func (s side) isSensitive() bool { return mark.Fitted(s.sensitive, s.value) == true }

// isCollection reports whether the value is an object or a list whose members can be shown.
func (s side) isCollection() bool {
	return s.exists && (bothAbsentOr[map[string]any](s, s) || bothAbsentOr[[]any](s, s))
}

func (s side) childSide(step plan.Step) side {
	take := func(v any) (any, bool) {
		if step.Kind != plan.Index {
			object, _ := v.(map[string]any)
			e, ok := object[step.Key]
			return e, ok
		}
		if list, _ := v.([]any); step.Index < len(list) {
			return list[step.Index], true
		}
		return nil, false
	}
	var c side
	c.value, c.exists = take(s.value)
	if c.unknown, _ = take(s.unknown); s.unknown == true || c.value == nil && mark.Any(c.unknown) {
		c.unknown, c.exists = true, true
	}
	c.sensitive, _ = take(s.sensitive)
	if s.isSensitive() {
		c.sensitive = true
	}
	return c
}

func (s side) fieldSide(name string) side { return s.childSide(plan.Step{Key: name}) }

// elementSides returns a side for each element of a list, including unknown elements beyond the end of the known list.
func (s side) elementSides() (all []side) {
	s.sensitive = mark.Fitted(s.sensitive, s.value) // fit the marks to the list once, instead of once for each element
	for i := 0; s.unknown != true; i++ {
		e := s.childSide(plan.Step{Kind: plan.Index, Index: i})
		if !e.exists {
			break
		}
		all = append(all, e)
	}
	return all
}

// fieldNames returns the sorted keys of the given objects, including the keys whose values are unknown.
func fieldNames(sides ...side) (names []string) {
	for _, s := range sides {
		object, _ := s.value.(map[string]any)
		names = slices.AppendSeq(names, maps.Keys(object))
		unknown, _ := s.unknown.(map[string]any)
		for name, marks := range unknown {
			if mark.Any(marks) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// bothAbsentOr reports whether the old and the new value are each absent, or else of type T, known and not marked sensitive.
func bothAbsentOr[T any](before, after side) bool {
	fits := func(s side) bool {
		_, ok := s.value.(T)
		return (ok || !s.exists) && s.unknown != true && !s.isSensitive()
	}
	return fits(before) && fits(after)
}

func isEmpty(v any) bool {
	switch v := v.(type) {
	case string:
		return v == ""
	case []any:
		return len(v) == 0
	case map[string]any:
		return len(v) == 0
	}
	return v == nil
}

// A difference is the degree to which two values differ.
type difference int

const (
	equal      difference = iota
	normalised            // the values differ only between "" and null, which providers exchange freely
	different
)

// compareSides compares two values and their unknown and sensitive marks. inDocument says that they are inside a JSON or
// YAML document, where null differs from "".
func compareSides(before, after side, inDocument bool) difference {
	if before.unknown == true || after.unknown == true {
		// The old value can be unknown too only when two plans are compared with each other.
		return differentUnless(before.unknown == true && after.unknown == true)
	}
	if before.exists != after.exists {
		return different
	}
	if before.value == nil && after.value == nil {
		return equal
	}
	if before.isSensitive() != after.isSensitive() {
		return different
	}
	if !before.hasMarks() && !after.hasMarks() && sameValue(before.value, after.value) {
		return equal // fast path for the usual case, equal values without marks, which needs no allocations
	}
	_, oldObject := before.value.(map[string]any)
	_, nextObject := after.value.(map[string]any)
	_, oldList := before.value.([]any)
	_, nextList := after.value.([]any)
	worst := equal
	switch {
	case oldObject && nextObject:
		for _, name := range fieldNames(before, after) {
			if worst = max(worst, compareFields(before.fieldSide(name), after.fieldSide(name), inDocument)); worst == different {
				break
			}
		}
	case oldList && nextList:
		old, next := before.elementSides(), after.elementSides()
		worst = differentUnless(len(old) == len(next))
		for i := 0; i < len(old) && worst != different; i++ {
			worst = max(worst, compareSides(old[i], next[i], inDocument))
		}
	default:
		worst = differentUnless(!oldObject && !oldList && before.value == after.value)
	}
	return worst
}

func (s side) hasMarks() bool { return mark.Any(s.unknown) || mark.Any(s.sensitive) }

func sameValue(a, b any) bool {
	switch a := a.(type) {
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, sameValue)
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, sameValue)
	}
	return a == b
}

// compareFields is [compareSides] for a field of an object, where a change between "" and null is only normalisation. An
// absent key that becomes "" or null is a real change.
func compareFields(before, after side, inDocument bool) difference {
	if !inDocument && before.exists && after.exists && before.isBlank() && after.isBlank() && before.value != after.value {
		return normalised
	}
	return compareSides(before, after, inDocument)
}

func (s side) isBlank() bool { return s.unknown != true && (s.value == nil || s.value == "") }

func (s side) isNull() bool { return s.unknown != true && s.value == nil }

func differentUnless(same bool) difference {
	if same {
		return equal
	}
	return different
}

// elementFingerprints returns a string for each list element, which is equal for equal elements. With loose set, the strings
// ignore empty fields.
func elementFingerprints(elements []side, loose bool) []string {
	keys := make([]string, len(elements))
	for i, e := range elements {
		var b strings.Builder
		writeFingerprint(&b, e, loose)
		keys[i] = b.String()
	}
	return keys
}

func writeFingerprint(b *strings.Builder, s side, loose bool) {
	if s.unknown == true {
		b.WriteByte('?')
		return
	}
	switch s.value.(type) {
	case map[string]any:
		b.WriteByte('{')
		for _, name := range fieldNames(s) {
			if child := s.fieldSide(name); !loose || child.unknown == true || !isEmpty(child.value) {
				b.WriteString(scalarKey(name))
				writeFingerprint(b, child, loose)
			}
		}
		b.WriteByte('}')
	case []any:
		b.WriteByte('[')
		for _, e := range s.elementSides() {
			writeFingerprint(b, e, loose)
		}
		b.WriteByte(']')
	default:
		b.WriteString(scalarKey(s.value))
	}
}

// scalarKey returns a string that identifies a scalar. The string has a length or a terminator, so that several can be
// concatenated without ambiguity.
func scalarKey(v any) string {
	switch v := v.(type) {
	case string:
		return strconv.Itoa(len(v)) + `"` + v
	case json.Number:
		return "#" + string(v) + ";"
	}
	return fmt.Sprintf("%T(%[1]v)", v)
}
