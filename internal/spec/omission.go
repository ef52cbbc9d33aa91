package spec

import (
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/cuecontext"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// This file refuses values that a specification sets and the configuration would omit: a field that the provider's
// schema lacks, and a field that is declared but never set. CUE rejects such a field only in a closed struct, and a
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

// checkUnset refuses a field without a value, because the configuration would silently omit it or make it null. Only
// a provider, with its schema and its constraints, may declare a field that stays unset.
func (c *compiler) checkUnset(v choice) error {
	path := v.written.Path().Selectors()
	if slices.ContainsFunc(c.src.unknowns.readOnly, func(attribute []cue.Selector) bool { return hasPrefix(path, attribute) }) {
		return nil // the field declares the type of a value that the tool supplies
	}
	sources := c.src.referencesIn(v.written)
	count := countValues(v)
	// Most unset fields are computed attributes that the source never names, and looking at the provider is slow.
	if count == 0 && len(sources) == 0 && (v.isUnknown() || !c.src.words[selectorName(path[len(path)-1])]) && v.has("refs") {
		return nil
	}

	provided, isProvided := c.providerConstraint(path)
	if count > 0 && count != countValues(provided) {
		return c.src.valueError(v.written, "cannot decide between the alternatives of a disjunction").
			WithHint("set one of the values, or mark exactly one as the default with *; to only constrain the field, make it optional, as in size?: 1 | 2")
	}
	inherited := c.src.referencesIn(provided.written)
	sources = slices.DeleteFunc(sources, func(name string) bool { return slices.Contains(inherited, name) })
	switch {
	case len(sources) == 0 && (isProvided || v.isUnknown()), c.src.isNullable(v.written, referencesMax):
		return nil
	case len(sources) > 0:
		return c.src.valueError(v.written, "missing value: %s is never set", strings.Join(sources, " or ")).WithHint(unsetHint)
	}
	return c.src.valueError(v.written, "missing value").WithHint(unsetHint)
}

// referencesMax limits how far a chain of parameters is followed.
const referencesMax = 8

// isNullable reports whether the specification says that a field may stay unset, as string | *null does. An attribute's
// type rules out the null, so only the field's conjuncts show it. depth limits the references that are followed.
func (s *source) isNullable(v cue.Value, depth int) bool {
	return slices.ContainsFunc(conjunctsOf(v), func(conjunct cue.Value) bool {
		if preferred, hasDefault := conjunct.Default(); hasDefault && preferred.IsNull() {
			return true
		}
		if e := s.userExpression(conjunct); e != nil && slices.ContainsFunc(terms(e, token.OR), isNull) {
			return true
		}
		root, path := conjunct.ReferencePath()
		return depth > 0 && root.Exists() && s.isNullable(root.LookupPath(path), depth-1)
	})
}

// conjunctsOf returns the values from which v is unified, or else only v.
func conjunctsOf(v cue.Value) []cue.Value {
	if !v.Exists() {
		return nil
	}
	if op, conjuncts := v.Expr(); op == cue.AndOp {
		return conjuncts
	}
	return []cue.Value{v}
}

// userExpression returns the syntax of a conjunct, or nil if that is not in the user's files.
func (s *source) userExpression(conjunct cue.Value) ast.Expr {
	source := conjunct.Source()
	if field, is := source.(*ast.Field); is {
		source = field.Value
	}
	e, is := source.(ast.Expr)
	if !is || s.formatPosition(e.Pos()) == "" {
		return nil
	}
	return e
}

// isBareConstraint reports whether a field has only a type or a constraint that is written in its place.
func (c *compiler) isBareConstraint(v choice, at string) bool {
	isUnset := !v.isSettled() && !v.isUnknown() && v.Err() == nil && countValues(v) == 0
	return isUnset && !c.hasOrigin(v, at) && len(c.src.referencesIn(v.written)) == 0
}

// checkAddedFields refuses a field without a value that v adds to a referenced struct. If that struct is unknown, a
// constraint is about an entry that it may have.
func (c *compiler) checkAddedFields(v, referenced choice) error {
	if !v.isStruct() {
		return nil
	}
	for _, name := range fieldNames(v.Value) {
		field := choose(fieldOf(v.Value, name))
		isAdded := !fieldOf(referenced.Value, name).Exists() && !field.isSettled()
		if !isAdded || referenced.isOpen() && len(c.src.referencesIn(field.written)) == 0 {
			continue
		}
		if err := c.checkUnset(field); err != nil {
			return err
		}
	}
	return nil
}

const unsetHint = "set it, with --var if it has a @tag, or give it a default, as in string | *null; to only constrain a field, make it optional, as in name?: string"

// referencesIn returns the references in the user's files from which a value is unified, as they are written.
func (s *source) referencesIn(v cue.Value) []string {
	var names []string
	for _, conjunct := range conjunctsOf(v) {
		e := s.userExpression(conjunct)
		if e == nil {
			continue
		}
		for _, term := range terms(e, token.AND) {
			if name := lastName(term); name != "" && !isTypeName(name) && (isLookup(term) || len(operands(term)) == 0) {
				names = append(names, name)
			}
		}
	}
	return dropRepeats(names)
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

// providerConstraint returns the value that a field of the emitted resource has from its provider alone, and whether
// the provider declares it as a regular field. Such a constraint does not require a value
// (docs/reference/spec.md#provider-constraints).
func (c *compiler) providerConstraint(path []cue.Selector) (constraint choice, isDeclared bool) {
	i := c.items[c.emitting]
	if i == nil || !hasPrefix(path, i.value.Path().Selectors()) {
		return choice{}, false
	}
	section := map[string]string{"managed": "Resource", "data": "Data", "ephemeral": "Ephemeral", "call": "Function"}[i.kind]
	v := fieldOf(definition(i.provider.value, section), i.typ)
	for _, step := range path[len(i.value.Path().Selectors()):] {
		// Fill in a placeholder address, because an object is incomplete without one. Then create the field, because
		// patterns and optional fields apply only to a field that exists.
		if definition(v, "at").Exists() {
			v = v.FillPath(cue.MakePath(cue.Def("at")), nowhere)
		}
		isDeclared = lookupChosen(v, []cue.Selector{step}).Exists()
		v = v.FillPath(cue.MakePath(step), cuecontext.New().CompileString("_"))
		v = lookupChosen(v, []cue.Selector{step})
	}
	return choose(v), isDeclared
}

func hasPrefix(path, prefix []cue.Selector) bool {
	isSame := func(a, b cue.Selector) bool { return selectorName(a) == selectorName(b) }
	return len(path) >= len(prefix) && slices.EqualFunc(path[:len(prefix)], prefix, isSame)
}
