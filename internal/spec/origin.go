package spec

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/cuecontext"
	"cuelang.org/go/cue/literal"
)

// A value's origins are its references and its derivations. Unification keeps the origins of both sides, so a
// value may have become more than the attribute that it refers to. This file compares the two.

// derivations names the CUE definitions, such as #call, in which a value records the expression that computes it.
var derivations = []string{"call", "loops", "parts", "variable"}

// carriedReferences returns the addresses that a value carries, other than own and the addresses below own.
func carriedReferences(v cue.Value, own string) []string {
	refs := definition(v, "refs")
	if !refs.Exists() {
		return nil
	}
	return slices.DeleteFunc(fieldNames(refs), func(ref string) bool {
		return isWithin(ref, own) || strings.HasPrefix(ref, nowhere) || strings.HasPrefix(ref, "one("+nowhere)
	})
}

// isWithin reports whether an address is outer, or that of a part of outer.
func isWithin(address, outer string) bool {
	rest, found := strings.CutPrefix(address, outer)
	return outer != "" && found && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

// references returns the carried addresses at which the specification has a value. An entry that is added to
// a referenced map also gets an address in that map, although the map does not have the entry.
func (c *compiler) references(v choice, own string) []string {
	return slices.DeleteFunc(carriedReferences(v.Value, own), func(ref string) bool { return !c.lookupAddress(ref).Exists() })
}

// lookupAddress returns the value at an address of the tool.
func (c *compiler) lookupAddress(ref string) cue.Value {
	v, found := c.targets[ref]
	if !found {
		if item, path := c.resolveAddress(ref); item != nil {
			v = lookupChosen(item.value, path)
		}
		c.targets[ref] = v
	}
	return v
}

// target returns the value that the specification gives to the OpenTofu address ref, with its disjunction decided.
func (c *compiler) target(ref string) choice {
	chosen, _ := c.decide(c.lookupAddress(ref), ref)
	return chosen
}

// nearestReferences drops the references that a value inherits through another reference. For example, c: b.prefix
// carries references to both b and a if b took its prefix from a; only the reference to b is kept.
func (c *compiler) nearestReferences(refs []string) []string {
	if len(refs) < 2 {
		return refs
	}
	inherited := map[string]bool{}
	for _, ref := range refs {
		if !inherited[ref] {
			for _, earlier := range carriedReferences(c.target(ref).Value, ref) {
				inherited[earlier] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Sorted(slices.Values(refs)), func(ref string) bool { return inherited[ref] })
}

// hasOrigin reports whether a value at the address own comes from a reference or a derivation.
func (c *compiler) hasOrigin(v choice, own string) bool {
	return slices.ContainsFunc(derivations, v.has) || len(c.references(v, own)) > 0
}

// addsOrigin reports whether whole has a reference or a derivation that part lacks.
func (c *compiler) addsOrigin(part, whole choice, own string) bool {
	known := c.references(part, own)
	return slices.ContainsFunc(c.references(whole, own), func(ref string) bool { return !slices.Contains(known, ref) }) ||
		slices.ContainsFunc(derivations, func(name string) bool { return whole.has(name) && !part.has(name) })
}

// standsFor reports whether part has the same value as whole. whole is at the address own, and may have more
// constraints than part.
func (c *compiler) standsFor(part, whole choice, own string) bool {
	if c.addsOrigin(whole, part, own) || whole.has("failed") {
		return false
	}
	for _, name := range derivations {
		if part.has(name) && !c.memberStandsFor(definition(part.Value, name), definition(whole.Value, name), own) {
			return false
		}
	}
	isUnknown := part.isUnknown() && c.hasOrigin(part, own)
	switch {
	case isUnknown && fillsElements(whole.Value):
		return false
	case whole.isStruct() && whole.isSettled():
		isAlike := part.isStruct() || isUnknown
		return isAlike && !c.addsOrigin(part, whole, own) && c.fieldsStandFor(part, whole, own)
	case isUnknown:
		return true
	case !part.isSettled() || !whole.isSettled():
		return !whole.isSettled() && !c.addsOrigin(part, whole, own)
	case part.isList() && whole.isList():
		if isOpenEmptyList(whole.Value) || whole.isUnknown() && len(members(part.Value)) == 0 {
			return !c.addsOrigin(part, whole, own)
		}
		return slices.EqualFunc(members(part.Value), members(whole.Value), func(a, b cue.Value) bool { return c.memberStandsFor(a, b, own) })
	}
	a, errA := part.MarshalJSON()
	b, errB := whole.MarshalJSON()
	return errA == nil && errB == nil && bytes.Equal(a, b)
}

func (c *compiler) memberStandsFor(part, whole cue.Value, own string) bool {
	a, _ := c.decide(part, own)
	b, _ := c.decide(whole, own)
	// The unknown value in whole may turn out to select another alternative than the default, so a known scalar cannot
	// replace it.
	if a.isScalar() && !a.isUnknown() && b.byDefault && b.isUnknown() {
		return false
	}
	return part.Exists() && whole.Exists() && c.standsFor(a, b, own)
}

// fieldsStandFor reports whether the struct part has the same field values as the struct whole. whole may have further
// fields that are only constraints.
func (c *compiler) fieldsStandFor(part, whole choice, own string) bool {
	for _, name := range fieldNames(part.Value) {
		if !c.memberStandsFor(fieldOf(part.Value, name), fieldOf(whole.Value, name), own) {
			return false
		}
	}
	return !slices.ContainsFunc(fieldNames(whole.Value), func(name string) bool {
		added := choose(fieldOf(whole.Value, name))
		return !fieldOf(part.Value, name).Exists() && (added.isSettled() || added.has("failed") || c.hasOrigin(added, own))
	})
}

// fillsElements reports whether a collection sets a field in its elements, as [...{port: *80 | int}] does.
// In an unknown collection, that would need an edit of every element.
func fillsElements(v cue.Value) bool {
	var elements []cue.Value
	for _, pattern := range fieldsOfKind(v, cue.PatternConstraint) {
		elements = append(elements, pattern.value)
	}
	if v.IncompleteKind() == cue.ListKind {
		elements = append(members(v), v.LookupPath(cue.MakePath(cue.AnyIndex)))
	}
	return slices.ContainsFunc(elements, func(e cue.Value) bool { return e.Exists() && setsField(choose(e)) })
}

// setsField reports whether the type of an element gives a field a value, or derives a value from the element or its key.
func setsField(v choice) bool {
	if v.Err() != nil || v.has("usesKey") || v.isStruct() && copiesField(v.Value) {
		return true
	}
	return fillsElements(v.Value) || v.isStruct() && slices.ContainsFunc(presentFieldNames(v.Value), func(name string) bool {
		m := choose(fieldOf(v.Value, name))
		return m.isScalar() || m.isUnknown() || setsField(m)
	})
}

// copiesField reports whether a field of a struct is a reference to another field of that struct. It gives each field a
// distinct mark, and looks for a field that ends up with two marks.
func copiesField(v cue.Value) bool {
	names := fieldNames(v)
	if len(names) < 2 {
		return false
	}
	var marks strings.Builder
	for i, name := range names {
		fmt.Fprintf(&marks, "%s: {_, #marks: {\"%d\": true, ...}}\n", literal.String.Quote(name), i)
	}
	marked := v.Unify(cuecontext.New().CompileString(marks.String()))
	return slices.ContainsFunc(members(marked), func(field cue.Value) bool { return len(fieldNames(definition(choose(field).Value, "marks"))) > 1 })
}

// hasSeveralOrigins reports whether an unknown scalar or list is unified from several expressions. refs are its nearest references.
func (c *compiler) hasSeveralOrigins(v choice, refs []string, own string) bool {
	if !v.isUnknown() || v.isStruct() {
		return false
	}
	if len(refs) == 1 {
		return c.target(refs[0]).isUnknown() && c.addsOrigin(c.target(refs[0]), v, own)
	}
	carried := slices.DeleteFunc(slices.Clone(derivations), func(name string) bool { return !v.has(name) })
	return len(refs) > 1 || len(carried) > 1
}

// decide chooses a value's alternative for the address own. CUE keeps a default that an unknown value may yet
// contradict, such as "shared" in (string | *"shared") & key.id. If another alternative has the same value with
// fewer assumptions, that alternative is right in either case. isSafe is false if the unknown value decides.
func (c *compiler) decide(v cue.Value, own string) (chosen choice, isSafe bool) {
	chosen = choose(v)
	if !chosen.byDefault || !holdsUnknown(chosen) {
		return chosen, true
	}
	_, all := v.Eval().Expr()
	best, least, hasRival := chosen, c.countAssumptions(chosen, own), false
	var standIns []choice
	for _, alternative := range withoutCopies(all) {
		other := choice{Value: alternative, written: v}
		if !c.standsFor(other, chosen, own) {
			hasRival = hasRival || other.isStruct() || other.isList()
			continue
		}
		standIns = append(standIns, other)
		if n := c.countAssumptions(other, own); n < least {
			best, least = other, n
		}
	}
	// Two defaults can compete, as in (string | *key.id) & (string | *"shared"). CUE takes neither unless they are equal.
	if slices.ContainsFunc(standIns, func(other choice) bool { return !c.standsFor(best, other, own) }) {
		return best, false
	}
	return best, !best.byDefault || !hasRival || !isDoubtful(chosen)
}

func holdsUnknown(v choice) bool {
	return v.isUnknown() || slices.ContainsFunc(members(v.Value), func(m cue.Value) bool { return holdsUnknown(choose(m)) })
}

// isDoubtful reports whether a collection exists only if an unknown value in it equals a concrete one.
func isDoubtful(v choice) bool {
	return slices.ContainsFunc(members(v.Value), func(member cue.Value) bool {
		m := choose(member)
		isFixed := m.isScalar() && !m.byDefault
		return isFixed && (m.isUnknown() || v.isUnknown()) || isDoubtful(m)
	})
}

// countAssumptions counts the origins and concrete values that must all agree for a value to exist.
func (c *compiler) countAssumptions(v choice, own string) int {
	n := len(c.references(v, own))
	if v.isScalar() {
		n++
	}
	inner := members(v.Value)
	for _, name := range derivations {
		if v.has(name) {
			inner = append(inner, definition(v.Value, name))
		}
	}
	for _, member := range inner {
		n += 1 + c.countAssumptions(choose(member), own)
	}
	return n
}
