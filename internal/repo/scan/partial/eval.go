package partial

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Budget limits the work of related evaluations. Once it is exhausted, loops
// run once with unknown elements and pure functions return unknown, so every
// file function is still reached. The zero value is a full budget.
type Budget struct {
	Previews bool // allows [Pending] values, which are known only after an apply

	dropped      bool
	steps, depth int
	// the templates that were evaluated after the budget ran out, so that each is evaluated only once more
	templates map[string]bool
}

// Spend uses up part of the budget.
func (b *Budget) Spend(steps int) { b.steps += steps }

// Exhausted reports whether the budget is used up.
func (b *Budget) Exhausted() bool { return b.steps > stepsMax }

// chargeValue charges for a new value and returns unknown if it is too large.
func (b *Budget) chargeValue(v cty.Value) cty.Value {
	limit := sizeMax
	if b.Exhausted() {
		limit = 256
	}
	n := countElements(v, limit)
	b.Spend(n)
	if n > limit {
		b.dropped = true
		return unknown
	}
	return v
}

// A Resolver supplies the values of references such as var.name.
type Resolver interface {
	// Resolve returns the value of the first n names of a reference; n is at least 1.
	Resolve(names []string) (v cty.Value, n int)
}

// A Scope evaluates expressions. Only Budget is required.
type Scope struct {
	*Budget
	Names     Resolver
	Files     Files
	Functions Functions

	bound    *binding
	catching bool // inside try or can
}

type binding struct {
	name  any // a variable's name as a string, or the node that stands for the current item of a splat expression
	value cty.Value
	outer *binding
}

// With returns a scope in which name has the given value.
func (s Scope) With(name string, v cty.Value) Scope {
	s.bound = &binding{name, v, s.bound}
	return s
}

func (s Scope) lookupBinding(name any) (cty.Value, bool) {
	for b := s.bound; b != nil; b = b.outer {
		if b.name == name {
			return b.value, true
		}
	}
	return unknown, false
}

// failureValue returns the value of an invalid operation. Outside try and can it is
// unknown: the real run may have other inputs, with which it is valid.
func (s Scope) failureValue() cty.Value {
	if s.catching {
		return failed
	}
	return unknown
}

// Eval returns an expression's value, which may be partly unknown. A nil expression is null.
func (s Scope) Eval(expr hcl.Expression) cty.Value {
	if s.depth > depthMax {
		s.dropped = true
		return unknown
	}
	s.steps++
	s.depth++
	defer func() { s.depth-- }()
	switch e := expr.(type) {
	case nil:
		return null
	case *hclsyntax.LiteralValueExpr:
		return s.chargeValue(e.Val)
	case *hclsyntax.ParenthesesExpr:
		return s.Eval(e.Expression)
	case *hclsyntax.TemplateWrapExpr:
		return s.Eval(e.Wrapped)
	case *hclsyntax.TemplateExpr:
		return s.concatenateParts(s.evalAll(e.Parts...))
	case *hclsyntax.TemplateJoinExpr:
		return s.applyFunction("join", []cty.Value{cty.StringVal(""), s.Eval(e.Tuple)})
	case *hclsyntax.ScopeTraversalExpr:
		return s.evalReference(e.Traversal)
	case *hclsyntax.RelativeTraversalExpr:
		return s.traverseSteps(s.Eval(e.Source), e.Traversal)
	case *hclsyntax.IndexExpr:
		return s.evalIndex(s.Eval(e.Collection), s.Eval(e.Key))
	case *hclsyntax.ObjectConsKeyExpr:
		if name := hcl.ExprAsKeyword(e.Wrapped); name != "" && !e.ForceNonLiteral {
			return cty.StringVal(name)
		}
		return s.Eval(e.Wrapped)
	case *hclsyntax.ConditionalExpr:
		return s.evalConditional(e)
	case *hclsyntax.BinaryOpExpr:
		return s.evalOperator(e.Op, s.evalAll(e.LHS, e.RHS))
	case *hclsyntax.UnaryOpExpr:
		return s.evalOperator(e.Op, s.evalAll(e.Val))
	case *hclsyntax.ForExpr:
		return s.chargeValue(s.evalFor(e))
	case *hclsyntax.SplatExpr:
		return s.chargeValue(s.evalSplat(e))
	case *hclsyntax.AnonSymbolExpr:
		v, _ := s.lookupBinding(e)
		return v
	case *hclsyntax.FunctionCallExpr:
		return s.evalCall(e)
	}
	return s.chargeValue(s.evalCollection(expr))
}

func (s Scope) evalAll(exprs ...hclsyntax.Expression) []cty.Value {
	values := make([]cty.Value, len(exprs))
	for i, expr := range exprs {
		values[i] = s.Eval(expr)
	}
	return values
}

// evalCollection evaluates objects and tuples of both syntaxes, and JSON primitives.
func (s Scope) evalCollection(expr hcl.Expression) cty.Value {
	var elements []Element
	if pairs, diags := hcl.ExprMap(expr); !diags.HasErrors() {
		for _, pair := range pairs {
			elements = append(elements, Element{Key: s.Eval(pair.Key), Value: s.Eval(pair.Value)})
		}
		if s.Previews && slices.ContainsFunc(elements, func(e Element) bool { return HasPending(e.Key) }) {
			return pendingLoop(elements)
		}
		return collectElements(elements, buildObject)
	}
	if items, diags := hcl.ExprList(expr); !diags.HasErrors() {
		for _, item := range items {
			elements = append(elements, Element{Key: unknown, Value: s.Eval(item)})
		}
		return collectElements(elements, buildTuple)
	}
	v, diags := expr.Value(nil)
	if diags.HasErrors() {
		return unknown
	}
	if !isKnownOfType(v, cty.String) || !strings.Contains(v.AsString(), "{") {
		return v
	}
	if template := tfconfig.ParseTemplate(v.AsString(), expr.Range().Filename, expr.Range().Start); template != nil {
		return s.Eval(template)
	}
	return unknown
}

// collectElements builds a collection, unless one of its elements is an error.
func collectElements(elements []Element, build func([]Element) cty.Value) cty.Value {
	if slices.ContainsFunc(elements, func(e Element) bool { return !e.Maybe && (isFailed(e.Key) || isFailed(e.Value)) }) {
		return failed
	}
	return build(elements)
}

func (s Scope) concatenateParts(parts []cty.Value) cty.Value {
	if len(parts) == 1 && isKnownOfType(parts[0], cty.String) {
		return parts[0]
	}
	return distributeChoices(parts, func(parts []cty.Value) cty.Value {
		if s.anyPending(parts...) {
			return blendText(parts)
		}
		var b strings.Builder
		for _, part := range parts {
			if s.catching && (part.IsNull() || isIterable(part)) {
				return failed
			}
			b.WriteString(stringPattern(part))
			if b.Len() > textMax {
				s.Spend(sizeMax)
				return unknown
			}
		}
		return s.chargeValue(cty.StringVal(b.String()))
	})
}

func (s Scope) evalReference(t hcl.Traversal) cty.Value {
	v, ok := s.lookupBinding(t.RootName())
	n := 1
	if !ok && s.Names != nil {
		v, n = s.Names.Resolve(Names(t))
	}
	return s.traverseSteps(v, t[n:])
}

// Names returns the leading names of a reference: var, a and b for var.a["b"][0].
func Names(t hcl.Traversal) []string {
	names := []string{t.RootName()}
	for _, step := range t[1:] {
		key := stepKey(step)
		if !isKnownOfType(key, cty.String) {
			break
		}
		names = append(names, key.AsString())
	}
	return names
}

func stepKey(step hcl.Traverser) cty.Value {
	switch step := step.(type) {
	case hcl.TraverseAttr:
		return cty.StringVal(step.Name)
	case hcl.TraverseIndex:
		return step.Key
	}
	return unknown
}

func (s Scope) traverseSteps(v cty.Value, steps hcl.Traversal) cty.Value {
	for _, step := range steps {
		v = s.evalIndex(v, s.chargeValue(stepKey(step)))
	}
	return v
}

// truthValue returns the value of a condition, if it is known.
func truthValue(v cty.Value) (value, known bool) {
	text := stringPattern(v)
	return text == "true", text == "true" || text == "false"
}

func (s Scope) evalConditional(e *hclsyntax.ConditionalExpr) cty.Value {
	condition := s.Eval(e.Condition)
	switch value, known := truthValue(condition); {
	case isFailed(condition):
		return failed
	case s.anyPending(condition):
		return blendPending(condition, s.Eval(e.TrueResult), s.Eval(e.FalseResult))
	case !known:
		return oneOf(s.Eval(e.TrueResult), s.Eval(e.FalseResult))
	case value:
		return s.Eval(e.TrueResult)
	}
	return s.Eval(e.FalseResult)
}

func (s Scope) evalOperator(op *hclsyntax.Operation, args []cty.Value) cty.Value {
	if or := op == hclsyntax.OpLogicalOr; or || op == hclsyntax.OpLogicalAnd {
		for _, arg := range args {
			if isFailed(arg) {
				return unknown // only newer versions of the tools short-circuit, so an invalid operand may or may not be an error
			}
		}
		for _, arg := range args {
			if value, known := truthValue(arg); known && value == or {
				return cty.BoolVal(or)
			}
		}
	}
	return distributeChoices(args, func(args []cty.Value) cty.Value {
		if op == hclsyntax.OpEqual || op == hclsyntax.OpNotEqual {
			if isNonEmpty(args[0], args[1]) || isNonEmpty(args[1], args[0]) {
				return cty.BoolVal(op == hclsyntax.OpNotEqual)
			}
		}
		if s.anyPending(args...) {
			return blendText(args)
		}
		if op == hclsyntax.OpEqual || op == hclsyntax.OpNotEqual {
			// The tool converts both branches of a conditional to one type, and this evaluator does not. Operands of
			// different types here may therefore be equal in the tool, so the result is unknown.
			if isConcrete(args[0]) && isConcrete(args[1]) && !args[0].Type().Equals(args[1].Type()) {
				return unknown
			}
		}
		if s.Exhausted() || !allExact(args) {
			return unknown
		}
		return s.invokeFunction(op.Impl, args)
	})
}

// isNonEmpty reports whether a partly known value is certainly not null or "".
func isNonEmpty(v, empty cty.Value) bool {
	if empty.IsNull() {
		return isConcrete(v)
	}
	return isKnownOfType(empty, cty.String) && empty.AsString() == "" && strings.Trim(stringPattern(v), Hole) != ""
}

// Indexes returns the instances that a count argument creates.
func Indexes(count cty.Value) (all []Element) {
	least, most := int64(sizeMax), int64(0)
	for _, c := range possibleValues(count) {
		c, err := convert.Convert(c, cty.Number)
		if err != nil || !isConcrete(c) || c.GreaterThan(cty.NumberIntVal(1024)).True() {
			return Elements(unknown)
		}
		n, _ := c.AsBigFloat().Int64()
		least, most = min(least, n), max(most, n)
	}
	for i := range most {
		all = append(all, Element{cty.NumberIntVal(i), cty.NumberIntVal(i), i >= least})
	}
	return all
}
