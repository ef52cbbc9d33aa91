package cueengine

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue"

	"github.com/assize-iac/assize/api"
)

// checkAddedField checks a field that the policy added to the document. A concrete value that the plan lacks
// unifies by being added, so a rule on it would always hold
// (docs/concepts/policy.md#missing-and-unknown-values).
//
// A required value that the plan lacks is therefore a violation. The exception is a name outside
// the document's fixed schema, which is a typo or a helper: it is noted, and the verdict is
// unchanged.
func (w *walk) checkAddedField(value cue.Value, name string, parent, at location) {
	_, isKnown := Field(parent.typ, name)
	switch {
	case isKnown && leftOut(at.typ, value):
	case !isKnown && isFixed(parent.typ):
		before := len(w.outcome.found)
		w.checkHelper(value, at.path, false)
		if len(w.outcome.found) == before {
			w.outcome.noted = append(w.outcome.noted, strings.Join(at.path, "."))
		}
	case !isKnown && parent.typ.Kind() == reflect.Struct:
		w.addViolation(value, at.path, "the document has no such field; a helper must be hidden, as in _"+name)
	default:
		w.reportMissing(value, at.path)
	}
}

// noteUnknownFields notes optional fields whose names are not in the document's schema. They never exist, so
// their constraints have no effect.
func (w *walk) noteUnknownFields(value cue.Value, at location) {
	if at.typ.Kind() != reflect.Struct {
		return
	}
	it, err := value.Fields(cue.Optional(true))
	for err == nil && it.Next() {
		if it.FieldType().ConstraintType() == 0 {
			continue
		}
		if _, isKnown := Field(at.typ, it.Selector().Unquoted()); !isKnown {
			path := append(slices.Clone(at.path), strings.TrimSuffix(it.Selector().String(), "?"))
			if _, isElement := changeIndex(path); isElement {
				path[1] = "N" // replace the index, so that all changes share one note
			}
			w.outcome.noted = append(w.outcome.noted, strings.Join(path, "."))
		}
	}
}

// reportMissing adds a violation for every leaf of value. An empty struct or list has none and requires
// nothing: `tags: [string]: =~"x"` leaves one if there are no tags. A default defines the meaning
// of an absent value.
func (w *walk) reportMissing(value cue.Value, path []string) {
	kind := value.IncompleteKind()
	if _, isDefault := value.Default(); isDefault && kind != cue.ListKind {
		// A field with a default is not missing. Lists are still checked, because CUE reports a list's closed form as
		// its default.
		return
	}
	switch kind {
	case cue.StructKind:
		for field, v := range regularFields(value) {
			w.reportMissing(v, append(path, field.String()))
		}
	case cue.ListKind:
		for i, v := range listElements(value) {
			w.reportMissing(v, append(path, strconv.Itoa(i)))
		}
	default:
		w.addViolation(value, path, "the plan does not have this value; the policy requires "+literalText(value))
	}
}

// addViolation adds a violation that CUE itself did not report.
func (w *walk) addViolation(value cue.Value, path []string, message string) {
	w.outcome.addViolation(violation{path: slices.Clone(path), pos: value.Pos(), message: message})
}

// isFixed reports whether the field names of this type come from the document's schema rather than
// the configuration.
func isFixed(typ reflect.Type) bool {
	return typ == reflect.TypeFor[api.Document]() || typ == reflect.TypeFor[api.Summary]() || typ == reflect.TypeFor[api.Stats]()
}

// leftOut reports whether value is the empty value that the plan document omits for a field of this type, so that an
// absent field implies value. An omitted pointer means that the tool reported nothing, and implies no value.
func leftOut(typ reflect.Type, value cue.Value) bool {
	empty := map[reflect.Kind]string{reflect.Bool: "false", reflect.Int: "0", reflect.String: `""`, reflect.Slice: "[]", reflect.Interface: "null"}
	text, err := value.MarshalJSON()
	return err == nil && string(text) == empty[typ.Kind()]
}

// literalText formats a policy's value for a message.
func literalText(value cue.Value) string {
	if text, err := value.MarshalJSON(); err == nil {
		return string(text)
	}
	return value.IncompleteKind().String()
}
