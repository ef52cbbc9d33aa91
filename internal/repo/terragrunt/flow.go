package terragrunt

import (
	"cmp"
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// A flow says which dependency outputs a value may depend on. It follows the syntax, since
// a function or a condition can hide an output in the value, and errs towards too many.
// The nil flow depends on none.
type flow struct {
	refs    []Ref            // the outputs that every part of the value may depend on
	fields  map[string]*flow // the flows of the attributes that depend on further outputs
	outputs []string         // the value may be the outputs object of these dependencies

	flat []Ref // the cached result of allRefs
}

// traceDepthMax bounds the nesting of expressions, through references.
const traceDepthMax = 2000

// allRefs returns the outputs that any part of the value depends on.
func (f *flow) allRefs() []Ref {
	if f == nil {
		return nil
	}
	if f.flat == nil {
		f.flat = f.wholeRefs()
		for _, field := range f.fields {
			f.flat = append(f.flat, field.allRefs()...)
		}
		f.flat = sortRefs(f.flat)
	}
	return f.flat
}

// wholeRefs returns the dependency outputs that the value as a whole may depend on, rather than just one of its
// attributes.
func (f *flow) wholeRefs() []Ref {
	if f == nil {
		return nil
	}
	refs := slices.Clone(f.refs)
	for _, name := range f.outputs {
		refs = append(refs, Ref{Dependency: name})
	}
	return sortRefs(refs)
}

func sortRefs(refs []Ref) []Ref {
	slices.SortFunc(refs, func(a, b Ref) int { return cmp.Or(cmp.Compare(a.Dependency, b.Dependency), cmp.Compare(a.Key, b.Key)) })
	return slices.Compact(refs)
}

// blendFlows returns the dependency outputs behind a value that is computed from the given values in an arbitrary way:
// any part of the result may depend on any of their outputs.
func blendFlows(flows ...*flow) *flow {
	var refs []Ref
	for _, f := range flows {
		refs = append(refs, f.allRefs()...)
	}
	if len(refs) == 0 {
		return nil
	}
	return &flow{refs: sortRefs(refs)}
}

// withField returns the flow of an object with one attribute.
func withField(name string, f *flow) *flow {
	if f == nil {
		return nil
	}
	return &flow{fields: map[string]*flow{name: f}}
}

// unionFlows returns the dependency outputs behind a value that may be any of the given values.
func (e *evaluation) unionFlows(flows ...*flow) *flow {
	flows = slices.Compact(slices.DeleteFunc(slices.Clone(flows), func(f *flow) bool { return f == nil }))
	switch {
	case len(flows) == 0:
		return nil
	case len(flows) == 1:
		return flows[0]
	case e.budget.Exhausted():
		return blendFlows(flows...)
	}
	out, fields := &flow{fields: map[string]*flow{}}, map[string][]*flow{}
	for _, f := range flows {
		e.budget.Spend(1 + len(f.fields))
		out.refs, out.outputs = append(out.refs, f.refs...), append(out.outputs, f.outputs...)
		for name, field := range f.fields {
			fields[name] = append(fields[name], field)
		}
	}
	for name, options := range fields {
		out.fields[name] = e.unionFlows(options...)
	}
	out.refs, out.outputs = sortRefs(out.refs), sortedSet(out.outputs)
	return out
}

// fieldFlow returns the flow of an attribute. key may be unknown.
func (e *evaluation) fieldFlow(f *flow, key cty.Value) *flow {
	name, known := partial.Text(key)
	if f == nil || !known {
		return blendFlows(f)
	}
	refs := slices.Clone(f.refs)
	for _, dependency := range f.outputs {
		refs = append(refs, Ref{dependency, name})
	}
	return e.unionFlows(blendFlows(&flow{refs: refs}), f.fields[name])
}

func (e *evaluation) traverseFlow(f *flow, steps hcl.Traversal) *flow {
	for _, step := range steps {
		key := unknown
		switch step := step.(type) {
		case hcl.TraverseAttr:
			key = cty.StringVal(step.Name)
		case hcl.TraverseIndex:
			key = step.Key
		}
		f = e.fieldFlow(f, key)
	}
	return f
}

// traceExpression returns the dependency outputs that an expression may depend on. The scope s evaluates the conditions
// and keys that are known.
func (c *config) traceExpression(s partial.Scope, expr hclsyntax.Expression) *flow {
	if c.traceDepth > traceDepthMax {
		c.unit.Incomplete = cmp.Or(c.unit.Incomplete, formatPosition(startOf(c.file.name)))
		c.noteUnread(Unread{Position: c.unit.Incomplete})
		return nil
	}
	c.traceDepth++
	defer func() { c.traceDepth-- }()
	switch e := expr.(type) {
	case nil, *hclsyntax.LiteralValueExpr:
		return nil
	case *hclsyntax.ParenthesesExpr:
		return c.traceExpression(s, e.Expression)
	case *hclsyntax.TemplateWrapExpr:
		return c.traceExpression(s, e.Wrapped)
	case *hclsyntax.ScopeTraversalExpr:
		return c.traceReference(e.Traversal)
	case *hclsyntax.RelativeTraversalExpr:
		return c.traverseFlow(c.traceExpression(s, e.Source), e.Traversal)
	case *hclsyntax.IndexExpr:
		return c.traceIndex(s, e.Collection, e.Key)
	case *hclsyntax.ObjectConsExpr:
		return c.traceObject(s, e)
	case *hclsyntax.ConditionalExpr:
		var branches []*flow
		value, known := partial.Truth(s.Eval(e.Condition))
		if value || !known {
			branches = append(branches, c.traceExpression(s, e.TrueResult))
		}
		if !value {
			branches = append(branches, c.traceExpression(s, e.FalseResult))
		}
		return c.unionFlows(append(branches, blendFlows(c.traceExpression(s, e.Condition)))...)
	case *hclsyntax.ForExpr:
		inner := s.With(e.KeyVar, unknown).With(e.ValVar, unknown)
		return blendFlows(c.traceExpression(s, e.CollExpr), c.traceExpression(inner, e.KeyExpr), c.traceExpression(inner, e.ValExpr), c.traceExpression(inner, e.CondExpr))
	case *hclsyntax.FunctionCallExpr:
		return c.traceCall(s, e)
	}
	children := &childCollector{}
	hclsyntax.Walk(expr, children)
	return blendFlows(c.traceAll(s, children.found)...)
}

func (c *config) traceAll(s partial.Scope, exprs []hclsyntax.Expression) []*flow {
	flows := make([]*flow, len(exprs))
	for i, expr := range exprs {
		flows[i] = c.traceExpression(s, expr)
	}
	return flows
}

// A childCollector finds the direct children of an expression.
type childCollector struct {
	depth int
	found []hclsyntax.Expression
}

func (c *childCollector) Enter(node hclsyntax.Node) hcl.Diagnostics {
	c.depth++
	if expr, ok := node.(hclsyntax.Expression); ok && c.depth == 2 {
		c.found = append(c.found, expr)
	}
	return nil
}

func (c *childCollector) Exit(hclsyntax.Node) hcl.Diagnostics {
	c.depth--
	return nil
}

func (c *config) traceIndex(s partial.Scope, collection, key hclsyntax.Expression) *flow {
	f := c.traceExpression(s, collection)
	if f != nil {
		f = c.fieldFlow(f, s.Eval(key))
	}
	return c.unionFlows(f, blendFlows(c.traceExpression(s, key)))
}

func (c *config) traceObject(s partial.Scope, e *hclsyntax.ObjectConsExpr) *flow {
	var parts []*flow
	for _, item := range e.Items {
		value, key := c.traceExpression(s, item.ValueExpr), blendFlows(c.traceExpression(s, item.KeyExpr))
		if value == nil && key == nil {
			continue
		}
		if name, known := partial.Text(s.Eval(item.KeyExpr)); known {
			parts = append(parts, key, withField(name, value))
		} else {
			parts = append(parts, blendFlows(key, value))
		}
	}
	return c.unionFlows(parts...)
}

func (c *config) traceCall(s partial.Scope, e *hclsyntax.FunctionCallExpr) *flow {
	if e.Name == "lookup" && len(e.Args) >= 2 && !e.ExpandFinal {
		return c.unionFlows(append(c.traceAll(s, e.Args[2:]), c.traceIndex(s, e.Args[0], e.Args[1]))...)
	}
	args := c.traceAll(s, e.Args)
	if ref, varies := volatileFunctions[e.Name]; varies {
		args = append(args, &flow{refs: []Ref{ref}})
	}
	switch {
	case e.Name == "read_terragrunt_config":
		flows := []*flow{blendFlows(args...)}
		for _, read := range c.reads[e.Range().Start] {
			flows = append(flows, read.traceConfig())
		}
		return c.unionFlows(flows...)
	case e.ExpandFinal:
	case e.Name == "merge":
		// An attribute of the merged object need not be a dependency's output, so its name must not be reported as an
		// output's name.
		for i, f := range args {
			if f != nil {
				args[i] = &flow{refs: f.wholeRefs(), fields: f.fields}
			}
		}
		return c.unionFlows(args...)
	case e.Name == "try":
		// Any part of an argument can make the argument fail, so try's result depends on all the parts. A plain
		// reference and a call of read_terragrunt_config are exempt.
		for i, arg := range e.Args {
			call, isCall := arg.(*hclsyntax.FunctionCallExpr)
			if _, isReference := arg.(*hclsyntax.ScopeTraversalExpr); !isReference && !(isCall && call.Name == "read_terragrunt_config") {
				args[i] = blendFlows(args[i])
			}
		}
		return c.unionFlows(args...)
	}
	return blendFlows(args...)
}

func (c *config) traceReference(t hcl.Traversal) *flow {
	names := partial.Names(t)
	switch {
	case names[0] == "local" && len(names) > 1:
		return c.traverseFlow(c.traceLocal(names[1]), t[2:])
	case names[0] == "local":
		return c.traverseFlow(c.traceLocals(), t[1:])
	case names[0] == "dependency" && len(names) > 1:
		return c.traverseFlow(c.traceDependency(names[1]), t[2:])
	case names[0] == "dependency":
		return c.traverseFlow(c.traceDependencies(), t[1:])
	case names[0] == "include":
		var flows []*flow
		for _, in := range c.includes {
			flows = append(flows, withField(in.label, in.traceConfig()))
			if in.label == "" {
				flows = append(flows, in.traceConfig())
			}
		}
		return c.traverseFlow(c.unionFlows(flows...), t[1:])
	}
	return nil
}

// traceOnce returns the result of trace, and caches it under key. If a flow depends on itself, that reference adds no
// outputs.
func (c *config) traceOnce(key string, trace func() *flow) *flow {
	if c.flows == nil {
		c.flows = map[string]*flow{}
	}
	if _, done := c.flows[key]; !done {
		c.flows[key] = nil
		c.flows[key] = trace()
	}
	return c.flows[key]
}

func (c *config) traceLocal(name string) *flow {
	return c.traceOnce("local."+name, func() *flow { return c.traceExpression(c.newScope(), c.file.locals[name]) })
}

func (c *config) traceSection(name string) *flow {
	return c.traceOnce(name, func() *flow { return c.traceExpression(c.newScope(), c.file.sections[name]) })
}

func (c *config) traceLocals() *flow {
	var flows []*flow
	for _, name := range slices.Sorted(maps.Keys(c.file.locals)) {
		flows = append(flows, withField(name, c.traceLocal(name)))
	}
	return c.unionFlows(flows...)
}

// traceDependency returns the dependency outputs that the expression dependency.LABEL may depend on.
func (c *config) traceDependency(label string) *flow {
	outputsOf := func(name string) *flow { return withField("outputs", &flow{outputs: []string{c.dependencyName(name)}}) }
	var copies []*flow
	for _, b := range c.visibleDependencies() {
		if b.label == label && b.unknownKeys {
			copies = append(copies, blendFlows(outputsOf(label)))
		} else if b.label == label && b.expanded {
			copies = append(copies, withField(b.key, outputsOf(b.name())))
		}
	}

	expands := func(layer *include) bool {
		return findMember(findMember(layer.file.sections["dependency"], label), "expansion") != nil
	}
	if len(copies) > 0 || slices.ContainsFunc(c.mergedLayers(), expands) {
		return c.unionFlows(copies...)
	}
	return outputsOf(label)
}

func (c *config) traceDependencies() *flow {
	var flows []*flow
	for _, b := range slices.CompactFunc(c.visibleDependencies(), func(a, b block) bool { return a.label == b.label }) {
		flows = append(flows, withField(b.label, c.traceDependency(b.label)))
	}
	return c.unionFlows(flows...)
}

// traceConfig returns the dependency outputs that the value of [config.configValue] may depend on.
func (c *config) traceConfig() *flow {
	return c.traceOnce("", func() *flow {
		flows := []*flow{withField("locals", c.traceLocals()), withField("dependency", c.traceDependencies())}
		for _, layer := range c.mergedLayers() {
			for name := range layer.file.sections {
				if name != "include" {
					flows = append(flows, withField(name, layer.traceSection(name)))
				}
			}
		}
		return c.unionFlows(flows...)
	})
}

// traceUnit fills in the references of the unit's inputs and blocks.
func (c *config) traceUnit() {
	c.tracing = true
	defer func() { c.tracing = false }()
	defer c.separateVolatile()
	u, overridden := c.unit, map[string]bool{}
	for _, layer := range c.mergedLayers() {
		if inputs := layer.traceSection("inputs"); inputs != nil {
			u.AnyInput = sortRefs(append(u.AnyInput, inputs.wholeRefs()...))
			for name, f := range inputs.fields {
				if !overridden[name] || layer.strategy == "deep" {
					u.Inputs[name] = sortRefs(append(u.Inputs[name], f.allRefs()...))
				}
			}
		}
		if v := layer.evalSection("inputs"); !layer.maybe && v.Type().IsObjectType() {
			for name := range v.Type().AttributeTypes() {
				overridden[name] = true
			}
		}
		for name := range layer.file.sections {
			// Inputs in a file count as a block too, because a preview cannot mark them as unknown.
			if name != "inputs" && name != "include" && (name != "variables" || layer.file.writesInputs) {
				u.addBlock(name, layer.traceSection(name))
			}
		}
	}
}

// terraformParts names the parts of the terraform block in [Unit.Blocks].
var terraformParts = map[string]string{
	"source": "source", "extra_arguments": "extra_arguments", "before_hook": "hooks", "after_hook": "hooks", "error_hook": "hooks",
}

func (u *Unit) addBlock(name string, f *flow) {
	add := func(name string, refs []Ref) {
		if len(refs) > 0 {
			u.Blocks[name] = sortRefs(append(u.Blocks[name], refs...))
		}
	}
	if name != "terraform" || f == nil {
		add(name, f.allRefs())
		return
	}
	add(name, f.wholeRefs())
	for part, field := range f.fields {
		add(cmp.Or(terraformParts[part], name), field.allRefs())
	}
}
