package spec

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue"

	"github.com/assize-iac/assize/internal/spec/naming"
	"github.com/assize-iac/assize/internal/spec/schema"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// A surveyResult is a survey's result: every provider and resource in a field of the specification, in
// source order.
type surveyResult struct {
	tools     Toolbox
	providers []entity
	items     []entity
	undecided []entity // fields whose resources depend on an open disjunction or an unknown value
	strays    []entity // fields that begin with $ and are invalid at their position

	// hasOwnPaths means that a resource is told from its aliases by its #path definition, because the guards of the
	// strict evaluation hide the references.
	hasOwnPaths bool
}

// An entity is a CUE value of the specification, such as a resource or a provider, with its path.
type entity struct {
	path              []cue.Selector // the field names and list indexes that lead to the value
	value             cue.Value
	kind, typ, source string   // #kind, #type and #source of the value
	position          Position // the value's source position, which forgetValues keeps when it releases the value
}

// forgetValues releases the values and their evaluation state, keeping only their positions.
func (f *surveyResult) forgetValues(where func(cue.Value) (file string, line int)) {
	for _, things := range [][]entity{f.providers, f.items, f.undecided, f.strays} {
		for i := range things {
			things[i].position.File, things[i].position.Line = where(things[i].value)
			things[i].value = cue.Value{}
		}
	}
}

// String formats the path as CUE does.
func (t entity) String() string {
	var names []string
	for _, s := range t.path {
		names = append(names, selectorName(s))
	}
	return strings.Join(names, ".")
}

// selectorName returns a field's name or an element's index.
func selectorName(s cue.Selector) string {
	switch s.LabelType() {
	case cue.IndexLabel:
		return strconv.Itoa(s.Index())
	case cue.StringLabel:
		return s.Unquoted()
	}
	return s.String()
}

// surveySpecification walks a specification, skipping unreadable values. The second evaluation reports those,
// with addresses.
func surveySpecification(v cue.Value, tools Toolbox) *surveyResult {
	f := &surveyResult{tools: tools}
	f.walkFields(v, nil)
	return f
}

// walkFields descends into regular fields and lists, stopping at providers and resources.
func (f *surveyResult) walkFields(v cue.Value, at []cue.Selector) {
	if v.IncompleteKind() == cue.ListKind {
		it, err := v.List()
		for i := 0; err == nil && it.Next(); i++ {
			f.visitValue(it.Value(), append(at, cue.Index(i)))
		}
		return
	}
	it, err := v.Fields()
	for err == nil && it.Next() {
		f.visitValue(it.Value(), append(at, it.Selector()))
	}
}

func (f *surveyResult) visitValue(v cue.Value, at []cue.Selector) {
	at = slices.Clone(at)
	chosen := choose(v)
	t := entity{path: at, value: chosen.Value, kind: definitionText(chosen.Value, "kind")}
	switch {
	case isUndecided(chosen) && !strings.HasPrefix(selectorName(at[0]), "$"):
		f.undecided = append(f.undecided, entity{path: at, value: v})
	case t.kind == "provider":
		t.source = definitionText(v, "source")
		f.providers = append(f.providers, t)
	case t.kind != "":
		t.typ = definitionText(v, "type")
		if f.isDeclaration(t, v) {
			f.items = append(f.items, t)
		}
	case strings.HasPrefix(selectorName(at[len(at)-1]), "$"):
		// A field whose name begins with $ cannot contain resources, so it is not searched.
		if !isKnownDollarField(at) {
			f.strays = append(f.strays, t)
		}
	case chosen.isStruct(), chosen.isList():
		f.walkFields(chosen.Value, at)
	}
}

// isDeclaration reports whether a field declares its resource, instead of being an alias.
func (f *surveyResult) isDeclaration(t entity, v cue.Value) bool {
	if !f.hasOwnPaths {
		return !isAlias(v)
	}
	path := definitionText(v, "path")
	return path == "" || path == t.String()
}

// isUndecided reports whether resources are in one of several alternatives, in a loop that only the tool can run, or
// in a default that an unknown value could rule out.
func isUndecided(v choice) bool {
	if len(v.rivals) == 0 && !v.isUnknown() {
		return false
	}
	if slices.ContainsFunc(members(definition(v.Value, "loops")), declaresResource) {
		return true
	}
	if isConcatenation := fieldOf(definition(v.Value, "call"), "ofLists").Exists(); isConcatenation {
		return slices.ContainsFunc(members(fieldOf(definition(v.Value, "call"), "args")), func(list cue.Value) bool {
			return declaresResource(list) || isUndecided(choose(list))
		})
	}
	return declaresResource(v.Value) || slices.ContainsFunc(v.rivals, declaresResource)
}

// declaresResource reports whether a value is or holds a resource that is not an alias.
func declaresResource(v cue.Value) bool {
	if definitionText(v, "kind") != "" {
		return !isAlias(v)
	}
	return slices.ContainsFunc(members(choose(v).Value), declaresResource)
}

// ofPackage and ofResource list the $ fields allowed in a package and in a resource
// (docs/reference/spec.md#special-fields).
var (
	ofPackage  = []string{"$output", "$settings"}
	ofResource = []string{"$depends_on", "$from", "$import", "$lifecycle", "$version"}
)

// isKnownDollarField reports whether a field that begins with $ has a meaning at a path.
func isKnownDollarField(at []cue.Selector) bool {
	word := selectorName(at[len(at)-1])
	return len(at) == 1 && slices.Contains(ofPackage, word)
}

// isAlias reports whether a field is only an alias of a resource in another field, rather than a
// separate resource.
func isAlias(v cue.Value) bool {
	_, p := v.ReferencePath()
	selectors := p.Selectors()
	for _, s := range selectors {
		if s.IsDefinition() || s.PkgPath() != "" {
			return false
		}
	}
	return len(selectors) > 0
}

// addressFile returns a CUE file that gives every provider its name, and every resource and nested
// list object its address.
func (f *surveyResult) addressFile() []byte {
	root := &tree{}
	for _, p := range f.providers {
		root.nodeAt(p.path).text = fmt.Sprintf("#name: %q", p)
	}
	for _, i := range f.items {
		at := i.address()
		root.nodeAt(i.path).text = fmt.Sprintf("#path: %q, #at: %q%s", i, at, f.innerAddresses(i.value, i.kind, i.typ, at))
	}
	return fmt.Appendf(nil, "package %s\n\n%s\n", Package, root)
}

// address returns the tool's address of an item.
func (t entity) address() string {
	if t.kind == "call" {
		return "local." + naming.Tool(t.String())
	}
	return definitionText(t.value, "prefix") + t.typ + "." + naming.Tool(t.String())
}

// innerAddresses returns the addresses of the objects in the lists of a resource.
func (f *surveyResult) innerAddresses(v cue.Value, kind, typ, at string) string {
	s := f.tools.schemaOf(kind, typ)
	if s == nil {
		return ""
	}
	return blockAddresses(v, &s.Block, at)
}

// schemaOf returns a resource type's schema from any provider that has the type. Any provider will do, because only the
// names of the nested lists are needed, and those do not differ.
func (t Toolbox) schemaOf(kind, typ string) *schema.Schema {
	for _, p := range t.Providers {
		of := map[string]map[string]*schema.Schema{"managed": p.Resources, "data": p.Data, "ephemeral": p.Ephemeral}[kind]
		if of[typ] != nil {
			return of[typ]
		}
	}
	return nil
}

// blockAddresses returns, as CUE struct fields, the OpenTofu address of each object that is nested in the block v.
func blockAddresses(v cue.Value, b *schema.Block, at string) string {
	v = choose(v).Value
	var out strings.Builder
	for _, name := range slices.Sorted(maps.Keys(b.Blocks)) {
		n, field := b.Blocks[name], v.LookupPath(cue.MakePath(cue.Str(name)))
		if field.Exists() {
			out.WriteString(objectAddresses(field, name, n.Mode, n.One(), at+"."+name, func(v cue.Value, at string) string { return blockAddresses(v, &n.Block, at) }))
		}
	}
	out.WriteString(attributeAddresses(v, b.Attributes, at))
	return out.String()
}

func attributeAddresses(v cue.Value, all map[string]*schema.Attribute, at string) string {
	v = choose(v).Value
	var out strings.Builder
	for _, name := range slices.Sorted(maps.Keys(all)) {
		a, field := all[name], v.LookupPath(cue.MakePath(cue.Str(name)))
		if a.Nesting == nil && a.Computed && !a.Optional && a.Type.Name == "" && hasDeclaredParts(choose(field)) {
			out.WriteString(fmt.Sprintf(", %q: {%s}", name, partAddresses(field, at+"."+name)))
		}
		if a.Nesting != nil && field.Exists() {
			out.WriteString(objectAddresses(field, name, a.Nesting.Mode, a.Nesting.Mode == schema.Single, at+"."+name,
				func(v cue.Value, at string) string { return attributeAddresses(v, a.Nesting.Attributes, at) }))
		}
	}
	return out.String()
}

// partAddresses returns the addresses of the fields and elements that a specification declares in a value without a
// provider schema, such as another state's outputs.
func partAddresses(v cue.Value, at string) string {
	chosen := choose(v)
	if !hasDeclaredParts(chosen) {
		return "_"
	}
	var parts []string
	withAddress := func(part cue.Value, address string) string {
		return fmt.Sprintf("{#refs: {%q: true, ...}, %s}", address, partAddresses(part, address))
	}
	if chosen.isList() {
		for i, element := range members(chosen.Value) {
			parts = append(parts, withAddress(element, fmt.Sprintf("%s[%d]", at, i)))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	for _, name := range fieldNames(chosen.Value) {
		address := at + "." + name
		if !identifier().MatchString(name) {
			address = addressOf(at, name)
		}
		parts = append(parts, fmt.Sprintf("%q: %s", name, withAddress(fieldOf(chosen.Value, name), address)))
	}
	return strings.Join(append(parts, "..."), ", ")
}

// identifier matches a name that an address can have after a dot.
var identifier = lazy.Regexp(`^[a-zA-Z_][a-zA-Z0-9_-]*$`)

// objectAddresses returns, as struct fields, the addresses of a single object or of the objects in a list
// or map.
func objectAddresses(v cue.Value, name string, mode schema.Mode, one bool, at string, inner func(cue.Value, string) string) string {
	v = choose(v).Value
	switch {
	case one:
		if in := inner(v, schema.OneOf(mode, at)); in != "" {
			return fmt.Sprintf(", %q: {%s}", name, in[2:])
		}
		return ""
	case mode == schema.Map:
		out := ""
		for _, key := range fieldNames(v) {
			if in := inner(v.LookupPath(cue.MakePath(cue.Str(key))), at+"["+strconv.Quote(key)+"]"); in != "" {
				out += fmt.Sprintf(", %q: %q: {%s}", name, key, in[2:])
			}
		}
		return out
	}
	var elements []cue.Value
	it, err := v.List()
	for err == nil && it.Next() {
		elements = append(elements, it.Value())
	}
	var out []string
	for i, e := range elements {
		at := elementAt(mode, at, i, len(elements))
		out = append(out, fmt.Sprintf("{#at: %q%s}", at, inner(e, at)))
	}
	if len(out) == 0 {
		return ""
	}
	return fmt.Sprintf(", %q: [%s]", name, strings.Join(out, ", "))
}

// nowhere stands for a missing address, as for an object in a set of several.
const nowhere = "?"

// elementAt returns an element's address. Set elements have no index.
func elementAt(mode schema.Mode, at string, i, of int) string {
	switch {
	case strings.HasPrefix(at, nowhere) || mode == schema.Set && of > 1:
		return nowhere
	case mode == schema.Set:
		return "one(" + at + ")"
	}
	return at + "[" + strconv.Itoa(i) + "]"
}

// A tree holds nested fields and list elements.
type tree struct {
	selector cue.Selector
	text     string
	children []*tree
}

// nodeAt returns the node at a path, creating it if necessary.
func (t *tree) nodeAt(path []cue.Selector) *tree {
	for _, s := range path {
		i := slices.IndexFunc(t.children, func(c *tree) bool { return c.selector == s })
		if i < 0 {
			i = len(t.children)
			t.children = append(t.children, &tree{selector: s})
		}
		t = t.children[i]
	}
	return t
}

// String formats the fields as CUE.
func (t *tree) String() string {
	if len(t.children) == 0 {
		return "{" + t.text + "}"
	}
	var out []string
	if t.children[0].selector.LabelType() != cue.IndexLabel {
		for _, c := range t.children {
			out = append(out, fmt.Sprintf("%s: %s", c.selector, c))
		}
		return "{" + strings.Join(out, ", ") + "}"
	}
	for _, c := range t.children {
		for len(out) < c.selector.Index() {
			out = append(out, "_")
		}
		out = append(out, c.String())
	}
	return "[" + strings.Join(out, ", ") + ", ...]"
}
