package cueengine

import (
	"iter"
	"reflect"
	"slices"
	"strconv"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/errors"

	"github.com/assize-iac/assize/api"
)

// A walk traverses the evaluation result alongside the document's data, and collects every
// violation. CUE's own validation is not enough: a conflict hides incomplete values next to it, so
// each field and element is validated separately, and it ignores added fields and constraints on
// unknown values (docs/concepts/policy.md#missing-and-unknown-values).
type walk struct {
	outcome *outcome
	part    part
	rule    *Rule
	alone   cue.Value            // the policy's value before it is unified with a plan
	leads   map[helperError]bool // whether an error depends on the document
}

// A location is a value in the document, with its Go type if it has one, and its path as CUE labels.
type location struct {
	have any
	typ  reflect.Type
	path []string
}

func (p location) child(label string, have any, typ reflect.Type) location {
	return location{have: have, typ: typ, path: append(slices.Clip(p.path), label)}
}

// walkResult looks for violations in value, the result of unifying a policy with the plan document.
func (w *walk) walkResult(value cue.Value, document map[string]any) {
	w.walkValue(value, location{have: document, typ: reflect.TypeFor[api.Document]()}, false)
}

// walkValue adds the violations at and below a place. holds means that CUE has already validated the whole
// value. A field's own errors replace CUE's errors for it, since they are never less complete.
func (w *walk) walkValue(value cue.Value, at location, holds bool) {
	var reported []errors.Error
	if !holds {
		err := value.Validate(cue.Concrete(true))
		holds, reported = err == nil, sortedErrors(err)
	}
	before := len(w.outcome.found)
	var spoke map[string]bool // the labels of the fields and elements in which a violation was found
	if holds || isWalkable(value, at) {
		spoke = w.walkChildren(value, at, holds)
	}
	depth := len(at.path)
	below := w.outcome.found[before:]
	for _, e := range reported {
		path := shiftIndex(e.Path(), w.part.from)
		if len(path) <= depth && !repeatsViolation(e, below) || len(path) > depth && !spoke[path[depth]] {
			w.outcome.addViolation(violation{path: path, pos: e.Position(), err: e})
		}
	}
	// Skip a nested value's hidden fields if the value has a violation: a hidden field that refers to the value would
	// repeat that violation.
	if len(w.outcome.found) == before || depth == 0 {
		w.checkHiddenFields(value, at.path)
	}
}

// repeatsViolation reports whether an error is one of those found below a value. CUE gives an
// error without a path of its own to every enclosing value, where no exception could match it.
func repeatsViolation(e errors.Error, below []violation) bool {
	format, _ := e.Msg()
	return e.Position().IsValid() && slices.ContainsFunc(below, func(v violation) bool {
		if v.err == nil || v.pos != e.Position() {
			return false
		}
		other, _ := v.err.Msg()
		return other == format
	})
}

// isWalkable reports whether a failing value has fields or elements to validate, one of which then
// has the error. The changes are always walked, since users want them listed.
func isWalkable(value cue.Value, at location) bool {
	if len(at.path) == 0 || isChanges(at.path) {
		return true
	}
	if _, isList := at.have.([]any); isList {
		_, err := value.List()
		return err == nil
	}
	_, err := value.Fields()
	return err == nil
}

func isChanges(path []string) bool { return len(path) == 1 && path[0] == "changes" }

// walkChildren walks through fields and elements, and returns the labels of those in
// which it found something.
func (w *walk) walkChildren(value cue.Value, at location, holds bool) map[string]bool {
	found := map[string]bool{}
	count := func(label string, walk func()) {
		before := len(w.outcome.found)
		walk()
		if len(w.outcome.found) > before {
			found[label] = true
		}
	}
	switch have := at.have.(type) {
	case map[string]any:
		if holds && isMarker(have) {
			w.checkUnknown(value, at.path)
		}
		for field, v := range regularFields(value) {
			count(field.String(), func() { w.walkField(v, field, at, holds) })
		}
		w.noteUnknownFields(value, at)
	case []any:
		typ, from := at.typ, 0
		if typ.Kind() == reflect.Slice {
			typ = typ.Elem()
		}
		if isChanges(at.path) {
			from = w.part.from
		}
		for i, v := range listElements(value) {
			i += from
			if i < len(have) {
				label := strconv.Itoa(i)
				count(label, func() { w.walkValue(v, at.child(label, have[i], typ), holds) })
			}
		}
	}
	return found
}

// walkField descends into a field of the document, or checks a field that the policy added.
func (w *walk) walkField(value cue.Value, field cue.Selector, parent location, holds bool) {
	name := field.Unquoted()
	have, exists := parent.have.(map[string]any)[name]
	known, isKnown := Field(parent.typ, name)
	at := parent.child(field.String(), have, reflect.TypeFor[any]())
	if isKnown {
		at.typ = known.Type
	}
	switch {
	case exists:
		w.walkValue(value, at, holds)
	case !holds && value.Validate(cue.Concrete(true)) != nil:
		w.walkValue(value, at, false)
	default:
		w.checkAddedField(value, name, parent, at)
	}
}

// listElements yields a list's values. If the list as a whole is in error, each is looked up
// separately, in linear time.
func listElements(list cue.Value) iter.Seq2[int, cue.Value] {
	return func(yield func(int, cue.Value) bool) {
		it, err := list.List()
		for i := 0; err == nil && it.Next() && yield(i, it.Value()); i++ {
		}
		for i := 0; err != nil; i++ {
			v := list.LookupPath(cue.MakePath(cue.Index(i)))
			if !v.Exists() || !yield(i, v) {
				return
			}
		}
	}
}

// regularFields yields a struct's regular fields. Unlike CUE's own iterator, it also works on structs with
// errors.
func regularFields(value cue.Value) iter.Seq2[cue.Selector, cue.Value] {
	return fieldsOfType(value, cue.StringLabel)
}

// hiddenFields yields a struct's hidden fields and definitions.
func hiddenFields(value cue.Value) iter.Seq2[cue.Selector, cue.Value] {
	return fieldsOfType(value, cue.HiddenLabel, cue.HiddenDefinitionLabel, cue.DefinitionLabel)
}

func fieldsOfType(value cue.Value, types ...cue.SelectorType) iter.Seq2[cue.Selector, cue.Value] {
	return func(yield func(cue.Selector, cue.Value) bool) {
		it, err := value.Fields(cue.Hidden(true), cue.Definitions(true), cue.Optional(true))
		for err == nil && it.Next() {
			isThere := it.FieldType().ConstraintType() == 0 && slices.Contains(types, it.Selector().LabelType())
			if isThere && !yield(it.Selector(), it.Value()) {
				return
			}
		}
	}
}

// sortedErrors returns the individual errors of a CUE error, in the order in which CUE prints them.
func sortedErrors(err error) []errors.Error {
	if e, ok := err.(errors.Error); ok {
		return errors.Errors(errors.Sanitize(e))
	}
	return errors.Errors(err)
}
