package spec

import (
	"maps"
	"slices"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/cuecontext"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// This file refuses values that a specification sets and the configuration would omit: a field that the provider's
// schema lacks, and a choice of values that nothing decides. CUE rejects such a field only in a closed struct, and a
// type is not closed if it is embedded, or is selected through a let clause or a hidden field.

// checkNames refuses a field of a struct that is not among the names.
func (c *compiler) checkNames(v cue.Value, names []string) error {
	for _, name := range fieldNames(v) {
		if !slices.Contains(names, name) {
			return c.fieldError(fieldOf(v, name), name, names)
		}
	}
	return nil
}

// checkObjects refuses an attribute that an object's type lacks, which the tool would drop. e was compiled from v.
func (c *compiler) checkObjects(v cue.Value, e expression, t *schema.Type) error {
	if t == nil {
		return nil
	}
	var parts []expression
	partType := t.Element
	switch e := e.(type) {
	case loop:
		parts = []expression{e.value}
	case tuple:
		parts = e
		// A list in the place of an object is a nested list that flatten splices in, so it has the outer list's type.
		if t.Name == "object" {
			partType = t
		}
	case toolCall:
		if e.keepsElements() || e.name == "merge" {
			parts, partType = e.args, t
		}
	case object:
		for _, name := range slices.Sorted(maps.Keys(e)) {
			if t.Name != "object" {
				parts = append(parts, e[name])
			} else if t.Fields[name] == nil {
				return c.fieldError(v, name, slices.Sorted(maps.Keys(t.Fields)))
			} else if err := c.checkObjects(v, e[name], t.Fields[name]); err != nil {
				return err
			}
		}
	}
	for _, part := range parts {
		if err := c.checkObjects(v, part, partType); err != nil {
			return err
		}
	}
	return nil
}

func (c *compiler) fieldError(v cue.Value, name string, names []string) error {
	err := c.src.valueError(v, "field not allowed: the schema has no %s", name)
	if best := closestName(name, names); best != "" {
		return err.WithHint("did you mean %s?", best)
	}
	return err.WithHint("remove it; if other fields only read it, make it a hidden field or a definition, as in _%s or #%[1]s", name)
}

// checkUnset refuses an undecided choice between values, such as "a" | "b", because the configuration would silently
// omit the field.
func (c *compiler) checkUnset(v choice) error {
	count := countValues(v)
	if count == 0 {
		return nil
	}
	path := v.written.Path().Selectors()
	isDeclaration := slices.ContainsFunc(c.src.unknowns.readOnly, func(attribute []cue.Selector) bool { return hasPrefix(path, attribute) })
	if isDeclaration || count == countValues(c.providerConstraint(path)) {
		return nil
	}
	return c.src.valueError(v.written, "cannot decide between the alternatives of a disjunction").
		WithHint("set one of the values, or mark exactly one as the default with *; to only constrain the field, make it optional, as in size?: 1 | 2")
}

// countValues returns the number of strings, numbers and booleans among undecided alternatives.
func countValues(v choice) int {
	count := 0
	for _, alternative := range append(v.rivals, v.Value) {
		if (choice{Value: alternative}).isScalar() && !alternative.IsNull() {
			count++
		}
	}
	return count
}

// providerConstraint returns the value that a field of the emitted resource has from its provider alone. Such a
// constraint does not require a value (docs/reference/spec.md#provider-constraints).
func (c *compiler) providerConstraint(path []cue.Selector) choice {
	i := c.items[c.emitting]
	if i == nil || !hasPrefix(path, i.value.Path().Selectors()) {
		return choice{}
	}
	section := map[string]string{"managed": "Resource", "data": "Data", "ephemeral": "Ephemeral", "call": "Function"}[i.kind]
	v := fieldOf(definition(i.provider.value, section), i.typ)
	for _, step := range path[len(i.value.Path().Selectors()):] {
		// Fill in a placeholder address, because an object is incomplete without one. Then create the field, because
		// patterns and optional fields apply only to a field that exists.
		if definition(v, "at").Exists() {
			v = v.FillPath(cue.MakePath(cue.Def("at")), nowhere)
		}
		v = v.FillPath(cue.MakePath(step), cuecontext.New().CompileString("_"))
		v = lookupChosen(v, []cue.Selector{step})
	}
	return choose(v)
}

func hasPrefix(path, prefix []cue.Selector) bool {
	isSame := func(a, b cue.Selector) bool { return selectorName(a) == selectorName(b) }
	return len(path) >= len(prefix) && slices.EqualFunc(path[:len(prefix)], prefix, isSame)
}
