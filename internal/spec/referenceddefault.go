package spec

import (
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/literal"
)

// In CUE, a reference to an argument that has a default brings the whole disjunction along, so that another default can
// replace the resource's value. This file fixes such arguments at the values that their resources get.

// fixReferencedDefaults returns declarations that make each default of a referenced argument its only value. An
// argument that has references itself may change once their defaults are fixed, so such arguments are returned last.
func (c *compiler) fixReferencedDefaults() []string {
	var independent, dependent []string
	for _, i := range c.src.found.items {
		resource := choose(lookupChosen(c.value, i.path))
		own := selectorName(i.path[len(i.path)-1])
		for _, name := range fieldNames(resource.Value) {
			if !c.src.constructs.maySelect(own, name) {
				continue
			}
			argument := fieldOf(resource.Value, name)
			text := fixDefaults(argument, false)
			if text == "" {
				continue
			}
			declaration := constraintAt(below(i.path, cue.Str(name)), text)
			if refersOutside(argument, definitionText(resource.Value, "at")) {
				dependent = append(dependent, declaration)
			} else {
				independent = append(independent, declaration)
			}
		}
	}
	if len(independent) > 0 {
		return independent
	}
	return dependent
}

// refersOutside reports whether any part of a value carries a reference to another resource than the one at an address.
func refersOutside(v cue.Value, address string) bool {
	chosen := choose(v)
	return len(carriedReferences(chosen.Value, address)) > 0 ||
		slices.ContainsFunc(members(chosen.Value), func(member cue.Value) bool { return refersOutside(member, address) })
}

// maySelect reports whether any expression in the source may select the given attribute from the resource with the
// given name.
func (c *constructs) maySelect(resource, attribute string) bool {
	return slices.ContainsFunc(c.selectedFrom[attribute], func(from string) bool { return from == resource || !c.namesResource(from) })
}

// fixDefaults returns a constraint with the known parts of a value that a default has decided, or "" if it has none.
func fixDefaults(v cue.Value, inDefault bool) string {
	chosen := choose(v)
	inDefault = inDefault || chosen.byDefault
	switch {
	case !chosen.isSettled() || chosen.isOpen() || chosen.Err() != nil:
		return ""
	case chosen.isList():
		return fixElements(chosen.Value, inDefault)
	case chosen.isStruct():
		return fixFields(chosen.Value, inDefault)
	case inDefault:
		text, _ := chosen.MarshalJSON() // cannot fail, because the value is a concrete scalar
		return string(text)
	}
	return ""
}

func fixElements(list cue.Value, inDefault bool) string {
	// CUE treats [] as the default of a list type such as [...string]. That default must not become a fixed value.
	if isOpenEmptyList(list) {
		return ""
	}
	var elements []string
	hasDefault := inDefault
	for _, element := range members(list) {
		text := fixDefaults(element, inDefault)
		if text == "" {
			text = "_"
		} else {
			hasDefault = true
		}
		elements = append(elements, text)
	}
	if !hasDefault {
		return ""
	}
	return "[" + strings.Join(elements, ", ") + "]"
}

func fixFields(v cue.Value, inDefault bool) string {
	var fields []string
	for _, name := range fieldNames(v) {
		if text := fixDefaults(fieldOf(v, name), inDefault); text != "" {
			fields = append(fields, literal.String.Quote(name)+"?: "+text)
		}
	}
	if len(fields) == 0 {
		return ""
	}
	return "{" + strings.Join(fields, ", ") + "}"
}
