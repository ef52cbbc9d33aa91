package tfconfig

import (
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// DiffUnitInputs is [Diff] for the literal entries of inputs in a Terragrunt configuration, each of which counts as its
// variable's default. onlyInputs is false if any other code differs, or if a version has a syntax error.
func DiffUnitInputs(name string, before, after []byte) (edits []Edit, onlyInputs bool) {
	old, oldRest, oldValid := splitLiteralInputs(name, before)
	now, nowRest, nowValid := splitLiteralInputs(name, after)
	if !oldValid || !nowValid || oldRest != nowRest {
		return nil, false
	}
	for _, variable := range sortedUnion(old, now) {
		if old[variable] != now[variable] {
			edits = append(edits, Edit{Kind: "tfvars", Block: "var." + variable, Argument: "default"})
		}
	}
	return edits, true
}

// splitLiteralInputs returns the code of the literal inputs by name, and all other code of the file.
func splitLiteralInputs(name string, text []byte) (inputs map[string]string, rest string, valid bool) {
	parsed, diags := Parse(text, name)
	body, isNative := parsed.(*hclsyntax.Body)
	if diags.HasErrors() || !isNative {
		return nil, "", false
	}

	inputs = map[string]string{}
	others := slices.Clone(text)
	for position, part := range ListMerged(body.Attributes["inputs"]) {
		for _, item := range listLiteralItems(part) {
			at := hcl.RangeBetween(item.KeyExpr.Range(), item.ValueExpr.Range())
			inputs[literalKey(item)] += fmt.Sprint(position, normalise(name, string(at.SliceBytes(text))))
			for i := at.Start.Byte; i < at.End.Byte; i++ {
				others[i] = ' '
			}
		}
	}
	return inputs, normalise(name, string(others)), true
}

// ListMerged returns the arguments of an attribute that calls merge, and otherwise its whole value. a may be nil.
func ListMerged(a *hclsyntax.Attribute) []hclsyntax.Expression {
	if a == nil {
		return nil
	}
	if call, isCall := a.Expr.(*hclsyntax.FunctionCallExpr); isCall && call.Name == "merge" {
		return call.Args
	}
	return []hclsyntax.Expression{a.Expr}
}

// listLiteralItems returns the items of an object whose values are literal. It returns none if a key is computed or
// repeated, because the order of the items then matters.
func listLiteralItems(e hclsyntax.Expression) (items []hclsyntax.ObjectConsItem) {
	object, isObject := e.(*hclsyntax.ObjectConsExpr)
	if !isObject {
		return nil
	}
	seen := map[string]bool{"": true}
	for _, item := range object.Items {
		if seen[literalKey(item)] {
			return nil
		}
		seen[literalKey(item)] = true
		if isLiteralValue(item.ValueExpr) {
			items = append(items, item)
		}
	}
	return items
}

// isLiteralValue reports whether an expression refers to nothing and calls no function.
func isLiteralValue(e hclsyntax.Expression) bool {
	calls := false
	_ = hclsyntax.VisitAll(e, func(node hclsyntax.Node) hcl.Diagnostics {
		_, isCall := node.(*hclsyntax.FunctionCallExpr)
		calls = calls || isCall
		return nil
	})
	return !calls && len(e.Variables()) == 0
}
