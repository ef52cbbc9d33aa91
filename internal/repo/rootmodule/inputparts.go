package rootmodule

import (
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// A Part names a piece of a value by a path of attribute names. Where the path meets a list, it continues in every element.
type Part = []string

// partStepsMax limits the expressions of one block that are split into smaller parts. Any further expression that uses an
// input counts as depending on it as a whole.
const partStepsMax = 10_000

// Parts returns the smallest known parts of resources and root outputs that depend on the traced variables. A resource's key
// is its address without instance keys, and an output's key is output.NAME.
func (t *InputTracer) Parts() map[string][]Part {
	t.computed = false
	found := map[string][]Part{}
	t.visitResources(func(address string, m *tracedModule, block *hcl.Block) {
		t.steps = 0
		for _, part := range t.findInBody(m, block, block.Body) {
			found[address] = append(found[address], part)
			if block.Labels[0] == "terraform_data" && part[0] == "input" {
				found[address] = append(found[address], append(Part{"output"}, part[1:]...))
			}
		}
	})
	for name, output := range t.modules.root.outputs {
		t.steps = 0
		if parts := t.findInValues(t.modules.root, nil, expressionOf(output)...); len(parts) > 0 {
			found["output."+name] = parts
		}
	}
	return found
}

func prefixParts(name string, parts []Part) []Part {
	for i, part := range parts {
		parts[i] = append(Part{name}, part...)
	}
	return parts
}

func (t *InputTracer) findInBody(m *tracedModule, owner *hcl.Block, body hcl.Body) (parts []Part) {
	attributes := attributesOf(body)
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		parts = append(parts, prefixParts(name, t.findInValues(m, owner, attributes[name].Expr))...)
	}
	native, ok := body.(*hclsyntax.Body)
	if !ok {
		return parts
	}
	for _, block := range native.Blocks {
		switch {
		case block.Type != "dynamic" || len(block.Labels) == 0:
			parts = append(parts, prefixParts(block.Type, t.findInBody(m, owner, block.Body))...)
		case t.trace(m, owner, argumentExpressions(block.Body)["for_each"]):
			parts = append(parts, Part{block.Labels[0]})
		default:
			for _, content := range block.Body.Blocks {
				parts = append(parts, prefixParts(block.Labels[0], t.findInBody(m, owner, content.Body))...)
			}
		}
	}
	return parts
}

func (t *InputTracer) findInValues(m *tracedModule, owner *hcl.Block, expressions ...hcl.Expression) (parts []Part) {
	for _, e := range expressions {
		if t.trace(m, owner, []hcl.Expression{e}) {
			parts = append(parts, t.narrowValue(m, owner, e)...)
		}
	}
	return parts
}

// narrowValue returns the parts of an expression's value that depend on a traced variable. If it cannot split the expression,
// it returns one empty part, which stands for the whole value.
func (t *InputTracer) narrowValue(m *tracedModule, owner *hcl.Block, e hcl.Expression) (parts []Part) {
	whole := []Part{{}}
	t.steps++
	if t.steps > partStepsMax {
		return whole
	}
	var inner []hclsyntax.Expression
	switch e := e.(type) {
	case *hclsyntax.ObjectConsExpr:
		for _, item := range e.Items {
			key, diags := item.KeyExpr.Value(nil)
			if diags.HasErrors() || key.Type() != cty.String || key.IsNull() {
				return whole
			}
			parts = append(parts, prefixParts(key.AsString(), t.findInValues(m, owner, item.ValueExpr))...)
		}
	case *hclsyntax.TupleConsExpr:
		inner = e.Exprs
	case *hclsyntax.FunctionCallExpr:
		if e.Name == "merge" || e.Name == "concat" {
			inner = e.Args
		}
	case *hclsyntax.ScopeTraversalExpr:
		if names := namesOf(e.Traversal); len(e.Traversal) == 2 && len(names) == 2 {
			defined := m.resolve(names[0], names[1])
			parts = t.findInValues(defined.module, defined.owner, expressionOf(defined.attribute)...)
		}
	}
	for _, item := range inner {
		parts = append(parts, t.findInValues(m, owner, item)...)
	}
	if len(parts) == 0 {
		return whole
	}
	return parts
}
