package tfconfig

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// A Reference is one use of a value, such as local.network.id.
type Reference struct {
	Steps []string // the names along the reference; a number, a splat or a computed key is "*"

	passed   bool   // the referenced value becomes the declaration's value, unchanged
	iterator string // the name to which a for expression binds the referenced value, or ""
	splat    bool
	single   bool // single marks the extra reference that is recorded for a splat: a[*].b means a.b if a is a single object.
	bare     bool // a JSON string that looks like a reference, but counts as one only in a meta-argument
}

const wildcard = "*"

// Target returns the name of the block that is referred to, and the steps into its value.
// The block need not exist, as for path.module or the variable of a for expression.
func (r Reference) Target() (block string, rest []string) {
	steps := r.Steps
	if steps[0] == "resource" && len(steps) > 2 {
		steps = steps[1:]
	}
	length := 2
	if slices.Contains([]string{"data", "ephemeral", "action"}, steps[0]) {
		length = 3
	}
	length = min(length, len(steps))
	return strings.Join(steps[:length], "."), steps[length:]
}

// Attribute returns the attribute, or the output of a module, that a reference in a module selects.
// It returns "" if the reference uses the whole block.
func (g *Graph) Attribute(moduleKey string, r Reference) string {
	block, rest := r.Target()
	if len(rest) > 0 && g.isRepeated(moduleKey, block) {
		rest = rest[1:]
	}
	if len(rest) == 0 || rest[0] == wildcard {
		return ""
	}
	return rest[0]
}

func withoutPassing(references []Reference) []Reference {
	for i := range references {
		references[i].passed = false
	}
	return references
}

// findReferences returns the references in an expression. For a chain such as local.a.b, it returns only the whole
// chain, and not its prefixes.
func findReferences(root hclsyntax.Expression) (found []Reference) {
	passed := map[hclsyntax.Expression]bool{root: true}
	seen := map[hclsyntax.Expression]bool{}
	_ = hclsyntax.VisitAll(root, func(node hclsyntax.Node) hcl.Diagnostics {
		expr, ok := node.(hclsyntax.Expression)
		if !ok {
			return nil
		}
		switch e := expr.(type) {
		case *hclsyntax.ConditionalExpr:
			passed[e.TrueResult] = passed[e]
			passed[e.FalseResult] = passed[e]
		case *hclsyntax.FunctionCallExpr:
			if e.Name == "try" && !e.ExpandFinal {
				for _, arg := range e.Args {
					passed[arg] = passed[e]
				}
			}
		case *hclsyntax.ForExpr:
			if steps, start := flattenTraversal(e.CollExpr); start != nil && !isSplat(e.CollExpr) {
				seen[start] = true
				found = append(found, Reference{Steps: append(steps, wildcard), iterator: e.ValVar})
			}
		}

		steps, start := flattenTraversal(expr)
		if start == nil || seen[start] {
			return nil
		}
		seen[start] = true
		found = append(found, Reference{Steps: steps, passed: passed[expr] && !isSplat(expr), splat: isSplat(expr)})
		// A splat such as a[*].b may also be applied to a single object, where it means a.b, so record that reference
		// too.
		if splat, ok := expr.(*hclsyntax.SplatExpr); ok {
			source, _ := flattenTraversal(splat.Source)
			found = append(found, Reference{Steps: slices.Concat(source, steps[len(source)+1:]), splat: true, single: true})
		}
		return nil
	})
	return found
}

// isSplat reports whether expr is a splat expression, such as a[*].b. Its result has a different shape than the
// attribute names along the reference suggest.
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
