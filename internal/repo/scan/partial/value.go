// Package partial evaluates Terraform expressions whose inputs are only partly
// known. HCL's own evaluator turns "${var.env}/network" into an unknown and has
// no cost limit; this one keeps the known parts and works within a budget.
//
// Besides ordinary cty values it produces strings that contain [Hole], choices
// between several values, and open collections, whose membership is uncertain.
// Inspect results with [Exact], [Strings], [Attr] and [Elements].
package partial

import (
	"reflect"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
)

// Hole stands for an unknown part of a string.
const Hole = "\x00"

// Limits of one evaluation. A value beyond them is unknown.
const (
	stepsMax   = 1_000_000 // expressions evaluated plus the size of the values built
	sizeMax    = 32 << 10  // elements of one value
	unitBytes  = 32        // bytes of a string that count as one element
	textMax    = sizeMax * unitBytes
	depthMax   = 2000 // nested expressions, through references
	choicesMax = 64
)

// An Element is one member of a collection.
type Element struct {
	Key, Value cty.Value
	Maybe      bool // the element may be absent, or may stand for several elements
}

var (
	choiceType = cty.Capsule("choice", reflect.TypeFor[[]cty.Value]())
	openType   = cty.Capsule("open collection", reflect.TypeFor[[]Element]())
	errorType  = cty.Capsule("error", reflect.TypeFor[bool]())

	unknown = cty.DynamicVal
	null    = cty.NullVal(cty.DynamicPseudoType)
	failed  = cty.CapsuleVal(errorType, new(bool)) // an error inside try or can
)

func isKnownOfType(v cty.Value, t cty.Type) bool { return v.Type() == t && v.IsKnown() && !v.IsNull() }

// isConcrete reports whether the outermost level of v is known and not null.
func isConcrete(v cty.Value) bool { return v.IsKnown() && !v.IsNull() && !v.Type().IsCapsuleType() }

func isIterable(v cty.Value) bool { return isConcrete(v) && v.CanIterateElements() }

func isMapping(v cty.Value) bool {
	return isConcrete(v) && (v.Type().IsObjectType() || v.Type().IsMapType())
}

func openCollection(elements []Element) cty.Value { return cty.CapsuleVal(openType, &elements) }

// possibleValues returns the values that v may have.
func possibleValues(v cty.Value) []cty.Value {
	if isKnownOfType(v, choiceType) {
		return *v.EncapsulatedValue().(*[]cty.Value)
	}
	return []cty.Value{v}
}

// oneOf returns a value that may be any of the given ones.
func oneOf(values ...cty.Value) cty.Value {
	var all []cty.Value
	for _, v := range values {
		for _, c := range possibleValues(v) {
			if isIterable(c) || !slices.ContainsFunc(all, c.RawEquals) {
				all = append(all, c)
			}
		}
		if len(all) > choicesMax {
			if slices.ContainsFunc(values, HasPending) {
				return Entangled
			}
			return unknown
		}
	}
	switch len(all) {
	case 0:
		return unknown
	case 1:
		return all[0]
	}
	return cty.CapsuleVal(choiceType, &all)
}

// distributeChoices calls f with every combination of the arguments' possible values. An argument that would make too
// many combinations is passed as unknown.
func distributeChoices(args []cty.Value, f func([]cty.Value) cty.Value) cty.Value {
	combinations := [][]cty.Value{args}
	for i, arg := range args {
		if !isKnownOfType(arg, choiceType) {
			continue
		}
		options := possibleValues(arg)
		if len(options)*len(combinations) > choicesMax {
			if HasPending(arg) {
				return Entangled
			}
			options = []cty.Value{unknown}
		}
		var next [][]cty.Value
		for _, c := range combinations {
			for _, option := range options {
				next = append(next, slices.Replace(slices.Clone(c), i, i+1, option))
			}
		}
		combinations = next
	}
	results := make([]cty.Value, len(combinations))
	for i, c := range combinations {
		results[i] = failed
		if !slices.ContainsFunc(c, isFailed) {
			results[i] = f(c)
		}
	}
	return oneOf(results...)
}

func isFailed(v cty.Value) bool { return isKnownOfType(v, errorType) }

// Exact reports whether v is completely known.
func Exact(v cty.Value) bool {
	switch {
	case !isConcrete(v):
		return v.IsNull()
	case v.Type() == cty.String:
		return !strings.Contains(v.AsString(), Hole)
	case v.CanIterateElements():
		return allExact(v.AsValueSlice())
	}
	return true
}

func allExact(values []cty.Value) bool {
	return !slices.ContainsFunc(values, func(v cty.Value) bool { return !Exact(v) })
}

// stringPattern returns v as a string, with [Hole] for each unknown part.
func stringPattern(v cty.Value) string {
	if !isConcrete(v) || !v.Type().IsPrimitiveType() {
		return Hole
	}
	v, _ = convert.Convert(v, cty.String) // every primitive converts
	return v.AsString()
}

// Text returns v as a string, if it is a completely known primitive.
func Text(v cty.Value) (string, bool) {
	if text := stringPattern(v); !strings.Contains(text, Hole) {
		return text, true
	}
	return "", false
}

// Strings returns the possible values of v as strings, with [Hole] for each unknown part. Null gives "".
func Strings(v cty.Value) (all []string) {
	for _, c := range possibleValues(v) {
		if c.IsNull() {
			all = append(all, "")
		} else {
			all = append(all, stringPattern(c))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Elements returns the possible members of a collection. An unknown collection
// has one member, which is unknown.
func Elements(v cty.Value) (all []Element) {
	switch {
	case isKnownOfType(v, openType):
		return slices.Clone(*v.EncapsulatedValue().(*[]Element))
	case isKnownOfType(v, choiceType):
		for _, c := range possibleValues(v) {
			all = append(all, Elements(c)...)
		}
		for i := range all {
			all[i].Maybe = true
		}
	case isIterable(v):
		for key, value := range v.Elements() {
			all = append(all, Element{Key: key, Value: value})
		}
	case !v.IsNull():
		all = []Element{{unknown, unknown, true}}
	}
	return all
}

// Attr returns an attribute of an object, or null if it has none of that name.
func Attr(v cty.Value, name string) cty.Value { return indexCollection(v, cty.StringVal(name), null) }

// buildObject builds an object in which later elements replace earlier ones.
func buildObject(elements []Element) cty.Value {
	attrs := make(map[string]cty.Value, len(elements))
	for _, e := range elements {
		name, ok := Text(e.Key)
		if !ok || e.Maybe {
			return openCollection(elements)
		}
		attrs[name] = e.Value
	}
	return cty.ObjectVal(attrs)
}

// buildTuple builds a sequence of the elements' values.
func buildTuple(elements []Element) cty.Value {
	values, maybe := make([]cty.Value, len(elements)), false
	for i, e := range elements {
		values[i], maybe, elements[i].Key = e.Value, maybe || e.Maybe, unknown
	}
	if maybe {
		return openCollection(elements)
	}
	return cty.TupleVal(values)
}

// countElements counts the elements of v, and stops soon after limit.
func countElements(v cty.Value, limit int) int {
	var parts []cty.Value
	switch {
	case isKnownOfType(v, cty.String):
		return 1 + len(v.AsString())/unitBytes
	case isKnownOfType(v, cty.Number):
		// such a number has too many digits to print, so it counts as over the limit
		if exp := v.AsBigFloat().MantExp(nil); exp > 512 || exp < -512 {
			return limit + 1
		}
	case isKnownOfType(v, choiceType):
		parts = possibleValues(v)
	case isKnownOfType(v, openType), isIterable(v):
		for _, e := range Elements(v) {
			parts = append(parts, e.Value)
			if e.Key.Type() == cty.String {
				parts = append(parts, e.Key)
			}
		}
	}
	n := 1
	for _, part := range parts {
		if n > limit {
			break
		}
		n += countElements(part, limit-n)
	}
	return n
}
