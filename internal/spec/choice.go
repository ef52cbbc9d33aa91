package spec

import (
	"slices"

	"cuelang.org/go/cue"
)

// A choice is the alternative of a disjunction that CUE would use, or a value that is no disjunction.
// The two copies of an unknown value (schema.Unknown) count as one alternative.
type choice struct {
	cue.Value
	rivals    []cue.Value // further alternatives, between which CUE cannot decide
	byDefault bool
	written   cue.Value // the whole disjunction, which has the path and the position
}

// choose applies a value's default. Among undecided alternatives, it prefers one that is not null.
func choose(v cue.Value) choice {
	if v.IsConcrete() || v.Err() != nil {
		return choice{Value: v, written: v}
	}
	preferred, byDefault := v.Default()
	if preferred.IsConcrete() {
		return choice{Value: preferred, byDefault: byDefault, written: v}
	}
	op, all := preferred.Eval().Expr()
	if op != cue.OrOp {
		return choice{Value: preferred, byDefault: byDefault, written: v}
	}
	all = withoutCopies(all)
	first := max(0, slices.IndexFunc(all, func(a cue.Value) bool { return !a.IsNull() }))
	chosen := all[first]
	return choice{Value: chosen, rivals: slices.Delete(all, first, first+1), byDefault: byDefault, written: v}
}

// withoutCopies removes the second copy of each unknown alternative.
func withoutCopies(alternatives []cue.Value) []cue.Value {
	return slices.DeleteFunc(alternatives, func(a cue.Value) bool {
		n, _ := definition(a, "either").Int64()
		return n == 2
	})
}

// definition returns a definition that a value carries, such as #refs. It may not exist.
func definition(v cue.Value, name string) cue.Value {
	return v.LookupPath(cue.MakePath(cue.Def(name)))
}

// fieldOf returns a regular field of a struct. It may not exist.
func fieldOf(v cue.Value, name string) cue.Value { return v.LookupPath(cue.MakePath(cue.Str(name))) }

// lookupChosen returns the value at a path, and applies the defaults on the way.
func lookupChosen(v cue.Value, path []cue.Selector) cue.Value {
	for _, s := range path {
		v = choose(v).LookupPath(cue.MakePath(s))
	}
	return v
}

func (c choice) has(name string) bool { return definition(c.Value, name).Exists() }

// isUnknown reports whether the value is known only to the tool.
func (c choice) isUnknown() bool { return c.has("either") }

// isOpen reports whether the tool may find more in the value than CUE sees.
func (c choice) isOpen() bool { return c.isUnknown() || c.has("open") }

// isSettled reports whether CUE has one concrete value.
func (c choice) isSettled() bool { return len(c.rivals) == 0 && c.IsConcrete() }

func (c choice) isStruct() bool { return c.IncompleteKind() == cue.StructKind }

func (c choice) isList() bool { return c.IncompleteKind() == cue.ListKind }

// isScalar reports whether CUE has one string, number, boolean or null.
func (c choice) isScalar() bool { return c.isSettled() && !c.isStruct() && !c.isList() }

// members returns the regular fields of a struct, or the elements of a list.
func members(v cue.Value) []cue.Value {
	var all []cue.Value
	switch v.IncompleteKind() {
	case cue.ListKind:
		it, err := v.List()
		for err == nil && it.Next() {
			all = append(all, it.Value())
		}
	case cue.StructKind:
		it, err := v.Fields()
		for err == nil && it.Next() {
			all = append(all, it.Value())
		}
	}
	return all
}

// A labelledValue is a field, or a pattern constraint, with its label.
type labelledValue struct {
	label cue.Selector
	value cue.Value
}

// fieldsOfKind returns the pattern constraints of a struct, or its optional or required fields.
func fieldsOfKind(v cue.Value, kind cue.SelectorType) []labelledValue {
	if v.IncompleteKind() != cue.StructKind {
		return nil
	}
	var all []labelledValue
	it, err := v.Fields(cue.Patterns(true), cue.Optional(true))
	for err == nil && it.Next() {
		if it.Selector().ConstraintType()&kind != 0 {
			all = append(all, labelledValue{it.Selector(), it.Value()})
		}
	}
	return all
}

// presentFieldNames is [fieldNames] without the fields that are only required, as in port!: int. CUE lists those as errors.
func presentFieldNames(v cue.Value) []string {
	names := fieldNames(v)
	for _, required := range fieldsOfKind(v, cue.RequiredConstraint) {
		names = slices.DeleteFunc(names, func(name string) bool { return name == required.label.Unquoted() })
	}
	return names
}

// isOpenEmptyList reports whether a value is only the type of a list, such as [...string].
func isOpenEmptyList(v cue.Value) bool {
	return v.IncompleteKind() == cue.ListKind && len(members(v)) == 0 && v.LookupPath(cue.MakePath(cue.AnyIndex)).Exists()
}
