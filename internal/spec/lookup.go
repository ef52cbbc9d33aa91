package spec

import (
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/token"
)

// This file leaves an index or a key into an unknown collection to the tool, as in net.outputs.subnets[0].

// lookupCall is the name in the #call of such a lookup. Its arguments are the collection and the keys.
const lookupCall = "[]"

// findTested returns the ends of the lookups and calls whose failure a default or a comparison with _|_ could catch. The
// tool would fail for a missing key, where CUE takes the fallback. The search follows references by name, in any scope,
// so it may find too many.
func (s *source) findTested() map[string]bool {
	ends, followed := map[string]bool{}, map[string]bool{}
	var visit func(ast.Node) bool
	visit = func(n ast.Node) bool {
		e, isExpression := n.(ast.Expr)
		if !isExpression {
			return true
		}
		if _, isCall := e.(*ast.CallExpr); (isCall || isLookup(e)) && e.End().IsValid() {
			ends[s.displayPosition(e.End())] = true
		}
		name := lastName(e)
		if literal, is := e.(*ast.BasicLit); is && literal.Kind == token.STRING {
			name, _, _ = ast.LabelName(literal)
		}
		// A missing key in a resource's argument fails the plan, whatever tests that argument.
		if name != "" && !followed[name] && !s.constructs.namesResource(name) {
			followed[name] = true
			for _, value := range s.constructs.bindings[name] {
				ast.Walk(value, visit, nil)
			}
		}
		return true
	}
	for _, operand := range s.constructs.fallbacks {
		ast.Walk(operand, visit, nil)
	}
	return ends
}

// mayTranslate reports whether a lookup or an encoding may be left to the tool, which cannot fall back if it fails.
func (w *fileRewriter) mayTranslate(e ast.Expr) bool {
	return w.translateLookups && !w.tested[w.src.displayPosition(e.End())]
}

// planLookup notes a chain of lookups that the tool may do. It needs the user's syntax.
func (w *fileRewriter) planLookup(chain []ast.Expr) {
	if w.mayTranslate(chain[0]) {
		w.lookups[chain[0]] = chain
	}
}

// translateLookup returns a lookup with the cases for an unknown collection.
func (w *fileRewriter) translateLookup(e ast.Expr) ast.Expr {
	s := &snippet{at: e.Pos()}
	w.addLookupCases(s, e)
	return s.orElse(e)
}

// addLookupCases adds a case for each step at which a planned chain of lookups may meet an unknown collection.
func (w *fileRewriter) addLookupCases(s *snippet, e ast.Expr) {
	var keys []string
	for _, step := range w.lookups[e] {
		switch step := step.(type) {
		case *ast.IndexExpr:
			keys = slices.Insert(keys, 0, s.arg(step.Index))
		case *ast.SelectorExpr:
			if name, isName := step.Sel.(*ast.Ident); isName && strings.ContainsAny(name.Name[:1], "#_") {
				return // the tool's values have only regular fields
			}
			keys = slices.Insert(keys, 0, s.arg(ast.NewString(lastName(step))))
		}
		from := s.arg(*operands(step)[0])
		call := `#call: {"name": "` + lookupCall + `", "args": [` + from + ", " + strings.Join(keys, ", ") + "]}"
		s.when(ifFails(s.arg(e))+ifUnknown(from), unknownWith("_, "+call))
	}
}

// compileLookup returns the member of a collection. values are the collection and the keys, and args their expressions.
func (c *compiler) compileLookup(v cue.Value, values []cue.Value, args tuple) (expression, error) {
	if choose(values[0]).IncompleteKind()&(cue.ListKind|cue.StructKind) == 0 {
		return nil, c.src.valueError(v, "cannot select a member of a value that is not a list or a map").
			WithHint("declare the type of the value where it comes from, as in outputs: subnets: [...string]")
	}
	member := args[0].toHCL()
	for i, key := range args[1:] {
		// CUE sees a set as a list, and the tool can index only the latter.
		if choose(values[i+1]).IncompleteKind()&cue.StringKind == 0 {
			member = "(" + member + "[*])"
		}
		member += "[" + key.toHCL() + "]"
	}
	return code(member), nil
}
