// Package usage finds the outputs of a state-reading data source that a configuration
// refers to. It follows locals, module inputs and outputs, and for expressions. Any use
// that it cannot follow counts as a use of every output.
package usage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	hcljson "github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"
)

// An Index holds the references in each module of a configuration.
type Index struct {
	references map[string][]reference // by module key
}

// A reference is one use of a value, such as local.network.id.
type reference struct {
	steps   []string // a computed key is the wildcard
	aliases []name   // if set, the value is only passed on under these names
}

// A name is the start of references within a module.
type name struct {
	module string
	steps  []string
}

const wildcard = "*"

// maxLookups bounds the aliases followed per query, which may be cyclic.
const maxLookups = 2000

// New indexes configuration files, given by module key ("" or "a.b") and file name.
func New(modules map[string]map[string][]byte) *Index {
	x := &Index{references: map[string][]reference{}}
	for module, files := range modules {
		c := &collector{module: module}
		for file, text := range files {
			if !c.collectFile(file, text) {
				c.found = append(c.found, reference{}) // matches everything
			}
		}
		x.references[module] = c.found
	}
	return x
}

// A Source identifies an instance of terraform_remote_state or tfe_outputs.
type Source struct {
	Module, Type, Name string
	Key                any // its count or for_each key; nil for none
}

// Outputs returns the sorted names of the source's outputs that are referred to, or
// all if any of them may be.
func (x *Index) Outputs(s Source) (names []string, all bool) {
	start := name{s.Module, []string{"data", s.Type, s.Name}}
	if s.Key != nil {
		start.steps = append(start.steps, fmt.Sprint(s.Key))
	}
	for _, attribute := range []string{"outputs", "values", "nonsensitive_values"} {
		queue := []name{{start.module, slices.Concat(start.steps, []string{attribute})}}
		for i := 0; i < len(queue); i++ {
			n := queue[i]
			for _, r := range x.references[n.module] {
				switch {
				case !pathsOverlap(r.steps, n.steps):
				case len(r.steps) > len(n.steps) && r.steps[len(n.steps)] != wildcard:
					names = append(names, r.steps[len(n.steps)])
				case len(r.steps) > len(n.steps) || r.aliases == nil || len(queue) > maxLookups:
					return nil, true
				default:
					for _, alias := range r.aliases {
						queue = append(queue, name{alias.module, slices.Concat(alias.steps, n.steps[len(r.steps):])})
					}
				}
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), false
}

// OutputsOfBlocks is [Index.Outputs] for every instance of the blocks with these labels, in any module.
func (x *Index) OutputsOfBlocks(kind, label string) (names []string, all bool) {
	for module := range x.references {
		for _, key := range []any{nil, wildcard} {
			used, usesAll := x.Outputs(Source{Module: module, Type: kind, Name: label, Key: key})
			names, all = append(names, used...), all || usesAll
		}
	}
	// Without a key, the index in data.a.b[0].outputs is taken for the attribute, and that for an output.
	return slices.DeleteFunc(names, func(name string) bool { return name == "outputs" }), all
}

// pathsOverlap reports whether one path can be a prefix of the other.
func pathsOverlap(a, b []string) bool {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] && a[i] != wildcard && b[i] != wildcard {
			return false
		}
	}
	return true
}

// A collector gathers the references of one module.
type collector struct {
	module string
	found  []reference
}

// collectFile reports whether the file could be parsed.
func (c *collector) collectFile(file string, text []byte) bool {
	if !strings.HasSuffix(file, ".json") {
		parsed, diags := hclsyntax.ParseConfig(text, file, hcl.InitialPos)
		for _, block := range parsed.Body.(*hclsyntax.Body).Blocks {
			c.collectBlock(block, block.Type)
		}
		return !diags.HasErrors()
	}
	expr, diags := hcljson.ParseExpression(text, file)
	for _, traversal := range expr.Variables() {
		c.found = append(c.found, reference{steps: stepsOf(traversal)})
	}
	return !diags.HasErrors()
}

// collectBlock collects a block's references. kind is its type at the top level, else "".
func (c *collector) collectBlock(b *hclsyntax.Block, kind string) {
	for key, attribute := range b.Body.Attributes {
		if key != "depends_on" || kind == "locals" || kind == "" {
			c.collectExpression(attribute.Expr, c.attributeAliases(kind, strings.Join(b.Labels, "."), key))
		}
	}
	for _, nested := range b.Body.Blocks {
		c.collectBlock(nested, "")
	}
}

// attributeAliases returns the names under which an attribute's value is available.
func (c *collector) attributeAliases(kind, label, key string) []name {
	switch {
	case kind == "locals":
		return []name{{c.module, []string{"local", key}}}
	case kind == "module" && key != "count" && key != "for_each":
		return []name{{strings.TrimPrefix(c.module+"."+label, "."), []string{"var", key}}}
	case kind == "output" && key == "value" && c.module != "":
		dot := strings.LastIndexByte(c.module, '.')
		parent, call := c.module[:max(dot, 0)], c.module[dot+1:]
		return []name{{parent, []string{"module", call, label}}, {parent, []string{"module", call, wildcard, label}}}
	}
	return nil
}

// collectExpression collects the longest reference at each position in root.
func (c *collector) collectExpression(root hclsyntax.Expression, aliases []name) {
	passed := map[hclsyntax.Expression][]name{root: aliases}
	seen := map[hclsyntax.Expression]bool{}
	_ = hclsyntax.VisitAll(root, func(node hclsyntax.Node) hcl.Diagnostics {
		expr, ok := node.(hclsyntax.Expression)
		if !ok {
			return nil
		}
		switch e := expr.(type) {
		case *hclsyntax.ConditionalExpr:
			passed[e.TrueResult], passed[e.FalseResult] = passed[e], passed[e]
		case *hclsyntax.FunctionCallExpr:
			if e.Name == "try" && !e.ExpandFinal {
				for _, arg := range e.Args {
					passed[arg] = passed[e]
				}
			}
		case *hclsyntax.ForExpr:
			if steps, start := flattenTraversal(e.CollExpr); start != nil && !isSplat(e.CollExpr) {
				seen[start] = true
				c.found = append(c.found, reference{append(steps, wildcard), []name{{c.module, []string{e.ValVar}}}})
			}
		}
		if steps, start := flattenTraversal(expr); start != nil && !seen[start] {
			seen[start] = true
			if isSplat(expr) {
				passed[expr] = nil
			}
			c.found = append(c.found, reference{steps, passed[expr]})
			if splat, ok := expr.(*hclsyntax.SplatExpr); ok { // on a single object, a splat adds no step
				source, _ := flattenTraversal(splat.Source)
				c.found = append(c.found, reference{steps: slices.Concat(source, steps[len(source)+1:])})
			}
		}
		return nil
	})
}

// isSplat reports whether expr is a splat, whose result has a different shape than
// its steps suggest.
func isSplat(expr hclsyntax.Expression) bool {
	_, ok := expr.(*hclsyntax.SplatExpr)
	return ok
}

// flattenTraversal returns the steps of a chain of attribute and index operations, and the
// expression where it starts. start is nil if expr is not such a chain.
func flattenTraversal(expr hclsyntax.Expression) (steps []string, start hclsyntax.Expression) {
	var source hclsyntax.Expression
	switch e := expr.(type) {
	case *hclsyntax.ScopeTraversalExpr:
		return stepsOf(e.Traversal), e
	case *hclsyntax.RelativeTraversalExpr:
		source, steps = e.Source, stepsOf(e.Traversal)
	case *hclsyntax.IndexExpr:
		source, steps = e.Collection, []string{keyOf(e.Key)}
	case *hclsyntax.SplatExpr:
		source, steps = e.Source, []string{wildcard}
		if each, ok := e.Each.(*hclsyntax.RelativeTraversalExpr); ok && each.Source == e.Item {
			steps = append(steps, stepsOf(each.Traversal)...)
		}
	case *hclsyntax.FunctionCallExpr:
		if e.Name == "lookup" && len(e.Args) >= 2 {
			source, steps = e.Args[0], []string{keyOf(e.Args[1])}
		}
	}
	if source == nil || isSplat(source) {
		return nil, nil
	}
	prefix, start := flattenTraversal(source)
	return append(prefix, steps...), start
}

func stepsOf(traversal hcl.Traversal) (steps []string) {
	for _, step := range traversal {
		switch s := step.(type) {
		case hcl.TraverseRoot:
			steps = append(steps, s.Name)
		case hcl.TraverseAttr:
			steps = append(steps, s.Name)
		case hcl.TraverseIndex:
			steps = append(steps, keyOf(hcl.StaticExpr(s.Key, s.SrcRange)))
		}
	}
	return steps
}

// keyOf returns a constant string key, or the wildcard.
func keyOf(expr hcl.Expression) string {
	v, diags := expr.Value(nil)
	if diags.HasErrors() || !v.IsKnown() || v.IsNull() || v.Type() != cty.String {
		return wildcard
	}
	return v.AsString()
}
