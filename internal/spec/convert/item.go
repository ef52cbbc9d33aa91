package convert

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/spec/convert/native"
	"github.com/assize-iac/assize/internal/spec/schema"
)

// itemText renders a resource or data source.
func (c *converter) itemText(i *item) string {
	kind := "#Resource"
	if i.Mode == native.Data {
		kind = "#Data"
	}
	text := i.provider.name + "." + kind + stepSelector(step{name: i.Type})
	i.taken, i.omitted = map[string][]string{}, map[string]bool{}
	fields := c.blockFields(i, "", i.Values, i.Sensitive, []map[string]any{i.config.Expressions}, &i.schema.Block, c.sourceOf(i))
	fields = append(fields, c.metaArguments(i)...)
	c.recordFrozenBlock(i, "", c.sourceOf(i), &i.schema.Block)
	c.recordLoops(i)
	// CUE's formatter moves a comment out of an empty struct, to where it breaks the expression.
	i.hasComments = len(fields) > 0
	if !i.hasComments {
		return text
	}
	if notes := c.commentOn(func(address string) bool { return address == i.Address }); notes != "" {
		return text + " & {\n" + notes + strings.Join(fields, "\n") + "\n}"
	}
	return text + " & " + cueStruct(fields)
}

// sourceKey returns mode.type.name, the key under which native.Source lists the item's block.
func (i *item) sourceKey() string { return i.Mode + "." + i.Type + "." + i.Name }

func (c *converter) sourceOf(i *item) *native.Body {
	return c.sources[i.at.staticAddress()].Body(i.sourceKey())
}

// metaArguments returns an item's meta-arguments.
func (c *converter) metaArguments(i *item) []string {
	var fields []string
	if after := c.dependsOn(i); len(after) > 0 {
		fields = append(fields, "$depends_on: "+cueList(after))
	}
	if s := c.sources[i.at.staticAddress()]; s != nil {
		if l := s.Lifecycles[i.sourceKey()]; l != nil {
			fields = append(fields, c.lifecycleFields(i, l)...)
		}
	}
	if from := i.previousAddress(); from != "" {
		fields = append(fields, "$from: "+cueQuoted(from))
	}
	if len(i.config.Provisioners) > 0 {
		c.recordOmission(i.Address, "", "provisioners omitted: not supported in specifications")
	}
	return fields
}

func (c *converter) lifecycleFields(i *item, l *native.Lifecycle) []string {
	var fields, ignored []string
	for _, name := range l.True {
		fields = append(fields, name+": true")
	}
	for _, name := range l.Ignore {
		ignored = append(ignored, cueQuoted(name))
	}
	c.recordIgnoredChanges(i, l)
	if l.IgnoreAll {
		fields = append(fields, `ignore_changes: "all"`)
	} else if len(ignored) > 0 {
		fields = append(fields, "ignore_changes: "+cueList(ignored))
	}
	if len(l.Left) > 0 {
		c.recordOmission(i.Address, "", "lifecycle settings omitted: %s", strings.Join(l.Left, ", "))
	}
	if len(fields) == 0 {
		return nil
	}
	return []string{"$lifecycle: " + cueStruct(fields)}
}

// dependsOn returns an item's explicit dependencies, and implicit ones whose references were lost in
// conversion.
func (c *converter) dependsOn(i *item) []string {
	var all []*item
	for _, ref := range i.config.DependsOn {
		all = append(all, c.dependencyItems(ref, i.at)...)
	}
	for up := &i.at; up != nil && up.call != nil; up = up.up {
		for _, ref := range up.call.DependsOn {
			all = append(all, c.dependencyItems(ref, *up.up)...)
		}
	}
	if i.Mode == native.Managed {
		for _, refs := range slices.Concat(native.References(i.config.Expressions), i.fromSource) {
			r := c.traceReferences(refs, i.at, i)
			if !slices.ContainsFunc(r.items, func(other *item) bool { return slices.Contains(i.used, other) }) {
				all = append(all, r.items...)
			}
		}
	}
	var out []string
	for _, other := range all {
		if text := c.referenceTo(other.path); other != i && !slices.Contains(i.used, other) && !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	return out
}

// dependencyItems resolves a depends_on entry to a resource, or to all resources of a module.
func (c *converter) dependencyItems(ref string, at scope) []*item {
	all := parseSteps(ref)
	if len(all) == 2 && all[0].name == "module" {
		var found []*item
		for _, other := range c.items {
			if beginsWith(other.at.steps, append(slices.Clone(at.steps), all[1])) && other.Mode == native.Managed {
				found = append(found, other)
			}
		}
		return found
	}
	return c.traceReferences([]string{ref}, at, nil).items
}

// blockFields returns the fields that the configuration sets in a block, with values from the state.
// Several expressions stand for blocks that cannot be matched up; a field that any of them sets
// counts as set. source is the HCL of the block and its siblings of the same type.
func (c *converter) blockFields(i *item, at string, values map[string]any, marks any, exprs []map[string]any, b *schema.Block, source *native.Body) []string {
	var fields []string
	for _, name := range slices.Sorted(maps.Keys(b.Attributes)) {
		e, set := mergeExpressions(exprs, name)
		if blocks := source.Blocks(name); blocks != nil && isBlockLike(b.Attributes[name]) && (blocks.Dynamic || !set) {
			e, set = c.attributeFromBlocks(i, joinPath(at, name), blocks, b.Attributes[name]), true
		}
		if a := b.Attributes[name]; set && (!a.Computed || a.Optional) {
			if text := c.attributeValue(i, joinPath(at, name), values[name], intoMarks(marks, step{name: name}), e, a); text != "" {
				c.nested[name] = true
				fields = append(fields, cueField(name)+": "+text)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b.Blocks)) {
		var inner []any
		for _, e := range exprs {
			if e[name] != nil {
				inner = append(inner, e[name])
			}
		}
		if text := c.nestedBlocks(i, joinPath(at, name), values[name], intoMarks(marks, step{name: name}), inner, b.Blocks[name], source.Blocks(name)); text != "" {
			c.nested[name] = true
			fields = append(fields, cueField(name)+": "+text)
		}
	}
	return fields
}

// isBlockLike reports whether HCL allows an attribute to be written as blocks, as a security group's ingress is.
func isBlockLike(a *schema.Attribute) bool {
	return (a.Type.Name == "list" || a.Type.Name == "set") && a.Type.Element.Name == "object"
}

// attributeFromBlocks returns the expression of an attribute that is written as blocks.
func (c *converter) attributeFromBlocks(i *item, at string, blocks *native.Body, a *schema.Attribute) native.Expression {
	var e native.Expression
	for _, refs := range native.References(c.sourceExpressions(i, at, blocks, slices.Sorted(maps.Keys(a.Type.Element.Fields)))) {
		e.References = append(e.References, refs...)
	}
	return e
}

// sourceExpressions returns the expressions of blocks that the plan does not describe.
func (c *converter) sourceExpressions(i *item, at string, blocks *native.Body, names []string) map[string]any {
	if blocks.Dynamic {
		c.recordOmission(i.Address, "", "dynamic block %s was replaced by its current values from the state", at)
	}
	all := blocks.Expressions(names)
	i.fromSource = append(i.fromSource, native.References(all)...)
	return all
}

// mergeExpressions combines several candidate expressions into one.
func mergeExpressions(exprs []map[string]any, name string) (e native.Expression, set bool) {
	for n, fields := range exprs {
		v, ok := fields[name]
		if !ok {
			continue
		}
		one := native.ExpressionOf(v)
		e.References = append(e.References, one.References...)
		e.Constant, e.IsConstant = one.Constant, one.IsConstant && n == 0 && len(exprs) == 1
		set = true
	}
	return e, set
}

// attributeValue returns an attribute's value, or "" if there is none to write.
func (c *converter) attributeValue(i *item, name string, value, marks any, e native.Expression, a *schema.Attribute) string {
	secretly := "set it in an uncommitted file, such as secrets.cue: " + valueAtPath(i.path, strings.ReplaceAll(name, ".", ": ")+": ...")
	if a.WriteOnly {
		i.omitted[name] = true
		c.recordOmission(i.Address, secretly, "%s omitted: write-only values are not stored in the state", name)
		return ""
	}
	if value == nil {
		if e.IsConstant && e.Constant != nil {
			c.recordOmission(i.Address, "set it by hand", "%s omitted: its value is not stored in the state", name)
		}
		return ""
	}
	if a.Nesting != nil {
		value = native.Prune(value, a.Nesting)
		if e.IsConstant && e.Constant != nil {
			value = e.Constant
		}
	}
	if a.Sensitive {
		marks = true
	}
	w := &valueWriter{reach: c.traceReferences(e.References, i.at, i), c: c}
	text := w.writeValue(value, marks)
	if w.secret {
		i.omitted[name] = true
		c.recordOmission(i.Address, secretly, "%s omitted: the value is sensitive", name)
		return ""
	}
	i.used = append(i.used, w.used...)
	i.taken[name] = append(i.taken[name], w.taken...)
	return text
}

// valueAtPath formats a value for setting at a path from another CUE file. A list element is preceded by
// placeholders for the earlier ones.
func valueAtPath(path []step, value string) string {
	for _, s := range slices.Backward(path) {
		if n, is := s.key.(int); is {
			value = "[" + strings.Repeat("_, ", n) + "{" + value + "}, ...]"
		} else {
			value = cueField(s.label()) + ": " + value
		}
	}
	return value
}

// nestedBlocks formats a nested block as a struct, a list or keyed structs.
func (c *converter) nestedBlocks(i *item, at string, values, marks any, exprs []any, n *schema.Nested, source *native.Body) string {
	if n.Mode == schema.Map {
		return c.keyedBlocks(i, at, values, marks, exprs, n)
	}
	objects, configured := native.Flat(values), native.Flat(exprs)
	if source != nil && (source.Dynamic || len(configured) == 0) {
		configured = []map[string]any{c.sourceExpressions(i, at, source, slices.Sorted(maps.Keys(n.Block.Attributes)))}
	}
	if len(configured) == 0 { // the provider has computed the blocks, if there are any
		return ""
	}
	if len(objects) == 0 {
		if source == nil || !source.Dynamic {
			c.recordOmission(i.Address, "add it by hand", "block %s omitted: it is not stored in the state", at)
		}
		return ""
	}
	var out []string
	for k, o := range objects {
		inner := configured
		if len(configured) == len(objects) && (n.Mode != schema.Set || len(configured) == 1) {
			inner = configured[k : k+1]
		}
		mark := marks
		if _, several := values.([]any); several {
			mark = intoMarks(marks, step{key: k})
		}
		out = append(out, cueStruct(c.blockFields(i, at, o, mark, inner, &n.Block, source)))
	}
	if n.One() {
		return out[0]
	}
	return cueList(out)
}

func (c *converter) keyedBlocks(i *item, at string, values, marks any, exprs []any, n *schema.Nested) string {
	entries, _ := values.(map[string]any)
	var fields []string
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		o, _ := entries[name].(map[string]any)
		var configured []map[string]any
		for _, e := range exprs {
			all, _ := e.(map[string]any)
			configured = append(configured, native.Flat(all[name])...)
		}
		if len(configured) == 0 {
			c.recordOmission(i.Address, "", "dynamic block %s was replaced by its current values from the state", at)
			configured = []map[string]any{native.Everything(o, &n.Block)}
		}
		c.nested[name] = true
		fields = append(fields, cueField(name)+": "+cueStruct(c.blockFields(i, at, o, intoMarks(marks, step{name: name}), configured, &n.Block, nil)))
	}
	if len(fields) == 0 {
		return ""
	}
	return "{\n" + strings.Join(fields, "\n") + "\n}"
}

func joinPath(at, name string) string {
	if at == "" {
		return name
	}
	return at + "." + name
}
