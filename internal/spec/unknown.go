package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/literal"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// These are the marks of unknown structs, from which a specification may select the fields that it has declared.
// #open means that a lookup of another field cannot be answered, and #partial that a loop would miss fields.
const (
	// unknownMap is the CUE text that marks an unknown map. The map stays an unresolved disjunction while it has no
	// field; a field rules out the second alternative, which is closed.
	unknownMap = `{#either: 1, #open: true, #partial: true, [__string]: ` + schema.Unknown + `} | __close({#either: 2}) | null & ` + schema.Unknown

	// declaredStruct is a format string for the mark of an unknown struct with some declared fields. Its argument is a
	// CUE pattern that matches the names of the undeclared fields.
	declaredStruct = `{#open: true, [%s]: {_, #undeclared: true} & ` + schema.Unknown + `}`
	partialStruct  = `{#partial: true}`

	// sourceMark numbers an unknown value, so that a guard can see that two were unified.
	sourceMark = `{_, #sources: {"%d": true, ...}}`
)

// unknowns lists the attributes whose values only the tool knows. Only attributes that the source names are listed,
// because a disjunction is expensive and no other attribute can be computed with.
type unknowns struct {
	words    map[string]bool
	marks    []string         // CUE declarations
	paths    [][]cue.Selector // the paths of the values that are marked as unknown
	readOnly [][]cue.Selector // the paths of the read-only attributes
	declared []declaration    // structs without a schema, such as another state's outputs
	lists    []declaration    // lists of fixed length without a schema
	hasMaps  bool
	item     string // the address of the item whose values are being marked
}

// A declaration is a struct of which a specification declares some fields, or all, or a list of which it declares
// the elements.
type declaration struct {
	path  []cue.Selector
	item  string // the address of the resource or data source
	names []string
}

// findUnknowns returns the attributes of the specification's resources, data sources and calls whose values only
// OpenTofu knows.
func (f *surveyResult) findUnknowns(words map[string]bool) *unknowns {
	u := &unknowns{words: words}
	for _, i := range f.items {
		u.item = i.address()
		if s := f.tools.schemaOf(i.kind, i.typ); s != nil {
			u.markBlock(i.value, &s.Block, i.path)
		} else if function := f.tools.functionOf(i.typ); function != nil {
			u.markValue(fieldOf(i.value, "result"), &function.Return, true, below(i.path, cue.Str("result")))
		}
	}
	return u
}

// functionOf returns a function of any provider that has it.
func (t Toolbox) functionOf(name string) *schema.Function {
	for _, source := range slices.Sorted(maps.Keys(t.Providers)) {
		if f := t.Providers[source].Functions[name]; f != nil {
			return f
		}
	}
	return nil
}

// file returns the generated CUE file that marks the unknown values for one evaluation attempt.
func (u *unknowns) file(a attempt) []byte {
	lines := slices.Concat(u.marks, a.defaults)
	for _, d := range a.partial {
		lines = append(lines, constraintAt(d.path, partialStruct))
	}
	if a.strict {
		for i, path := range u.paths {
			lines = append(lines, constraintAt(path, fmt.Sprintf(sourceMark, i)))
		}
	}
	return fmt.Appendf(nil, "package %s\n\n%s\n", Package, strings.Join(lines, "\n"))
}

func (u *unknowns) mark(path []cue.Selector, text string) {
	u.marks = append(u.marks, constraintAt(path, text))
	u.paths = append(u.paths, path)
}

// constraintAt returns a declaration that constrains the value at a path without creating it.
func constraintAt(path []cue.Selector, text string) string {
	for _, s := range slices.Backward(path) {
		if s.LabelType() == cue.IndexLabel {
			text = "[" + strings.Repeat("_, ", s.Index()) + text + ", ...]"
		} else {
			text = "{" + literal.String.Quote(s.Unquoted()) + "?: " + text + "}"
		}
	}
	return text[1 : len(text)-1]
}

func below(path []cue.Selector, s cue.Selector) []cue.Selector { return append(slices.Clip(path), s) }

// namedIn returns the keys of all that are also in words, sorted.
func namedIn[V any](all map[string]V, words map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return !words[name] })
}

func (u *unknowns) markBlock(v cue.Value, b *schema.Block, path []cue.Selector) {
	u.markAttributes(v, b.Attributes, path)
	for _, name := range namedIn(b.Blocks, u.words) {
		n := b.Blocks[name]
		eachObject(fieldOf(v, name), n.One(), below(path, cue.Str(name)), func(v cue.Value, path []cue.Selector) { u.markBlock(v, &n.Block, path) })
	}
}

func (u *unknowns) markAttributes(v cue.Value, all map[string]*schema.Attribute, path []cue.Selector) {
	for _, name := range namedIn(all, u.words) {
		a, field, path := all[name], fieldOf(v, name), below(path, cue.Str(name))
		if a.Computed && !a.Optional {
			u.readOnly = append(u.readOnly, path)
		}
		switch {
		case a.Nesting == nil && a.Computed:
			u.markValue(field, &a.Type, !a.Optional, path)
		case a.Nesting == nil:
		case a.Computed && a.Nesting.Mode != schema.Single && isLeftToProvider(field, !a.Optional):
			u.mark(path, schema.Unknown)
		default:
			eachObject(field, a.Nesting.Mode == schema.Single, path, func(v cue.Value, path []cue.Selector) { u.markAttributes(v, a.Nesting.Attributes, path) })
		}
	}
}

// eachObject visits a single object, or those of a list or map.
func eachObject(v cue.Value, one bool, path []cue.Selector, visit func(cue.Value, []cue.Selector)) {
	chosen := choose(v)
	switch {
	case !v.Exists():
	case one:
		visit(chosen.Value, path)
	case chosen.isList():
		for i, element := range members(chosen.Value) {
			visit(choose(element).Value, below(path, cue.Index(i)))
		}
	default:
		for _, key := range fieldNames(chosen.Value) {
			visit(choose(fieldOf(chosen.Value, key)).Value, below(path, cue.Str(key)))
		}
	}
}

// isLeftToProvider reports whether a computed attribute has no value in the specification. An attribute that fails
// to evaluate is set, by an expression.
func isLeftToProvider(v cue.Value, isReadOnly bool) bool {
	chosen := choose(v)
	isEmpty := isReadOnly && len(members(chosen.Value)) == 0
	return v.Exists() && v.Err() == nil && (!chosen.isSettled() || isEmpty || isOpenEmptyList(chosen.Value))
}

// markValue marks a computed value of a type.
func (u *unknowns) markValue(v cue.Value, t *schema.Type, isReadOnly bool, path []cue.Selector) {
	switch {
	case t.Name == "object":
		for _, name := range namedIn(t.Fields, u.words) {
			u.markValue(fieldOf(choose(v).Value, name), t.Fields[name], isReadOnly, below(path, cue.Str(name)))
		}
	case !isReadOnly && !isLeftToProvider(v, false):
	case t.Name == "":
		u.markDeclared(v, path)
	case t.Name == "map":
		u.hasMaps = true
		u.mark(path, unknownMap)
	default:
		u.mark(path, schema.Unknown)
	}
}

// markDeclared marks a value without a schema. The specification may declare its fields, or the elements of a list
// of fixed length.
func (u *unknowns) markDeclared(v cue.Value, path []cue.Selector) {
	chosen := choose(v)
	if !hasDeclaredParts(chosen) {
		u.mark(path, schema.Unknown)
		return
	}
	if chosen.isStruct() {
		names, others := fieldNames(chosen.Value), "__string"
		for _, name := range names {
			others += " & !=" + literal.String.Quote(name)
		}
		u.mark(path, fmt.Sprintf(declaredStruct, others))
		u.declared = append(u.declared, declaration{path: path, item: u.item, names: names})
	} else {
		u.lists = append(u.lists, declaration{path: path, item: u.item})
	}
	eachObject(v, false, path, u.markDeclared)
}

// hasDeclaredParts reports whether a value without a schema is a struct with fields or a list of fixed length.
func hasDeclaredParts(v choice) bool {
	isOpenList := v.isList() && v.LookupPath(cue.MakePath(cue.AnyIndex)).Exists()
	return v.isSettled() && !v.byDefault && !isOpenList && len(members(v.Value)) > 0
}

// requireDeclared has the tool check that a struct has no fields other than the declared ones, since the
// specification loops over them.
func (c *compiler) requireDeclared(d declaration) error {
	i, v := c.items[d.item], lookupChosen(c.value, d.path)
	refs := slices.DeleteFunc(carriedReferences(v, ""), func(ref string) bool { return !isWithin(ref, d.item) })
	if i == nil || i.kind == "call" || len(refs) == 0 {
		return c.src.valueError(v, "cannot loop over the declared fields of a value that may have more").
			WithHint("declare it as a map, as in [string]: string, or list the names in the loop")
	}
	var names tuple
	for _, name := range d.names {
		names = append(names, plain(name))
	}
	self := addressExpression("self" + strings.TrimPrefix(refs[0], d.item))
	message := fmt.Sprintf("The specification loops over %s, which has more fields than it declares. Declare all of them, or declare a map, as in [string]: string.",
		entity{path: d.path})

	c.addCondition(i, "postcondition", code(fmt.Sprintf("length(setsubtract(keys(%s), %s)) == 0", self, names.toHCL())), message)
	return nil
}

// requireLengths has the tool check that each list of fixed length has the declared number of elements, since CUE sees
// only those.
func (c *compiler) requireLengths() {
	for _, d := range c.src.unknowns.lists {
		i, v := c.items[d.item], choose(lookupChosen(c.value, d.path))
		refs := slices.DeleteFunc(carriedReferences(v.Value, ""), func(ref string) bool { return !isWithin(ref, d.item) })
		if i == nil || len(refs) == 0 {
			c.refuse(c.src.valueError(v.written, "cannot check the length of this list").WithHint("declare it as an open list, as in [...string]"))
			continue
		}
		count := len(members(v.Value))
		// A list that is absent fails where it is used, unless its elements have defaults.
		hasLength := func(ref string) code { return codef("try(length(%s), %d) == %[2]d", addressExpression(ref), count) }
		if i.kind == "call" {
			c.require(v, hasLength(refs[0]))
			continue
		}
		message := fmt.Sprintf("The specification declares %s as a list of length %d, but it has another length. Declare each element, or declare an open list, as in [...string].",
			entity{path: d.path}, count)
		c.addCondition(i, "postcondition", hasLength("self"+strings.TrimPrefix(refs[0], d.item)), message)
	}
}
