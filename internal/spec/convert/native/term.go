package native

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Term is an expression in the source. Unlike a plan's [Expression], it shows how its references are used.
type Term struct {
	Form     Form
	Name     string   // the text of a reference, the steps of a selection, or a function's name
	Value    any      // the value of a constant
	Keys     []string // the keys of an object, one for each element of Parts
	Parts    []*Term  // the terms whose values the result contains unchanged
	Operands []*Term  // the terms that the result is computed from
	Position string   // FILE:LINE, if the term is an attribute's whole expression
}

// A Form is a kind of term.
type Form int

// The forms of terms.
const (
	Computation Form = iota
	Constant         // a string, a number, a bool or null
	Reference        // a reference, or a call of a function that reads more than its arguments, such as "file()"
	Selection        // an attribute or element of the term in Parts[0]
	Template
	List
	Object
)

// AnyKey is the key of a selection's step that is a splat or is computed.
const AnyKey = "*"

// passingFunctions return their arguments, or parts of them, within their result.
var passingFunctions = []string{"concat", "element", "flatten", "join", "jsonencode", "merge", "one", "tolist", "tomap", "toset", "tostring", "try"}

// isVolatile reports whether a function's result can change while its arguments stay the same.
func isVolatile(function string) bool {
	name := strings.TrimPrefix(function, "core::")
	if strings.HasPrefix(name, "file") || strings.HasPrefix(name, "provider::") {
		return true
	}
	return slices.Contains([]string{"abspath", "bcrypt", "pathexpand", "plantimestamp", "templatefile", "timestamp", "uuid"}, name)
}

func parseTerms(all ...hclsyntax.Expression) []*Term {
	var terms []*Term
	for _, e := range all {
		terms = append(terms, parseTerm(e))
	}
	return terms
}

// parseTerm converts an expression of either syntax.
func parseTerm(e hcl.Expression) *Term {
	if elements, diags := hcl.ExprList(e); !diags.HasErrors() {
		list := &Term{Form: List}
		for _, element := range elements {
			list.Parts = append(list.Parts, parseTerm(element))
		}
		return list
	}
	if entries, diags := hcl.ExprMap(e); !diags.HasErrors() {
		return parseObject(entries)
	}
	syntax, isNative := e.(hclsyntax.Expression)
	if text, isText := tfconfig.LiteralString(e); isText && !isNative {
		syntax, _ = hclsyntax.ParseTemplate([]byte(text), "", hcl.InitialPos) // the tool has reported any error
		return parseTerm(syntax)
	}
	if value, isConstant := evaluateScalar(e); isConstant {
		return &Term{Form: Constant, Value: value}
	}
	return parseNative(syntax)
}

func parseObject(entries []hcl.KeyValuePair) *Term {
	object := &Term{Form: Object}
	for _, entry := range entries {
		key := parseTerm(entry.Key)
		if key.Form != Constant {
			object.Operands = append(object.Operands, key)
		}
		object.Keys = append(object.Keys, fmt.Sprint(key.Value))
		object.Parts = append(object.Parts, parseTerm(entry.Value))
	}
	// If a key is computed, a selection from the object may yield any of its entries.
	if len(object.Operands) > 0 {
		return &Term{Parts: []*Term{{Form: List, Parts: object.Parts}}, Operands: object.Operands}
	}
	return object
}

// evaluateScalar returns the value of a constant expression as decoded JSON, unless it is a collection.
func evaluateScalar(e hcl.Expression) (value any, isScalar bool) {
	v, diags := e.Value(nil)
	if diags.HasErrors() || !v.IsKnown() || len(e.Variables()) > 0 {
		return nil, false
	}
	if v.IsNull() {
		return nil, true
	}
	switch v.Type().FriendlyName() {
	case "string":
		return v.AsString(), true
	case "number":
		return json.Number(v.AsBigFloat().Text('f', -1)), true
	case "bool":
		return v.True(), true
	}
	return nil, false
}

func parseNative(e hclsyntax.Expression) *Term {
	switch e := e.(type) {
	case *hclsyntax.ScopeTraversalExpr:
		return &Term{Form: Reference, Name: formatTraversal(e.Traversal)}
	case *hclsyntax.ParenthesesExpr:
		return parseTerm(e.Expression)
	case *hclsyntax.TemplateWrapExpr:
		return parseTerm(e.Wrapped)
	case *hclsyntax.TemplateExpr:
		return &Term{Form: Template, Parts: parseTerms(e.Parts...)}
	case *hclsyntax.ConditionalExpr:
		return &Term{Parts: parseTerms(e.TrueResult, e.FalseResult), Operands: parseTerms(e.Condition)}
	case *hclsyntax.RelativeTraversalExpr:
		return &Term{Form: Selection, Name: strings.TrimPrefix(formatTraversal(e.Traversal), "."), Parts: parseTerms(e.Source)}
	case *hclsyntax.IndexExpr:
		return &Term{Form: Selection, Name: Bracket(AnyKey), Parts: parseTerms(e.Collection), Operands: parseTerms(e.Key)}
	case *hclsyntax.SplatExpr:
		if each, ok := e.Each.(*hclsyntax.RelativeTraversalExpr); ok && each.Source == e.Item {
			return selectFromEach(e.Source, each.Traversal)
		}
	case *hclsyntax.ForExpr:
		each, ok := e.ValExpr.(*hclsyntax.ScopeTraversalExpr)
		if ok && each.Traversal.RootName() == e.ValVar && e.KeyExpr == nil && e.CondExpr == nil {
			return selectFromEach(e.CollExpr, each.Traversal[1:])
		}
	case *hclsyntax.FunctionCallExpr:
		if slices.Contains(passingFunctions, e.Name) && !e.ExpandFinal {
			return &Term{Name: e.Name, Parts: parseTerms(e.Args...)}
		}
	}
	return parseComputation(e)
}

func selectFromEach(collection hclsyntax.Expression, steps hcl.Traversal) *Term {
	return &Term{Form: Selection, Name: Bracket(AnyKey) + formatTraversal(steps), Parts: parseTerms(collection)}
}

// parseComputation returns a term whose operands are everything that an expression reads.
func parseComputation(e hclsyntax.Expression) *Term {
	t := &Term{}
	_ = hclsyntax.VisitAll(e, func(n hclsyntax.Node) hcl.Diagnostics {
		if call, ok := n.(*hclsyntax.FunctionCallExpr); ok && isVolatile(call.Name) {
			t.Operands = append(t.Operands, &Term{Form: Reference, Name: call.Name + "()"})
		}
		return nil
	})
	for _, ref := range listTraversals(e) {
		t.Operands = append(t.Operands, &Term{Form: Reference, Name: ref})
	}
	return t
}
