package specscan

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// textMax limits the size of an evaluated string, and elementsMax the length of a loop.
const (
	textMax     = 4 << 10
	elementsMax = 1000
)

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// textValue returns the value of a string, number or bool; ok is false for other or unknown values. A
// disjunction yields its default unless another conjunct could select a branch.
func (n *node) textValue() (text string, ok bool) {
	n.expandParts()
	if n.evaluating || !n.r.takeStep() {
		return "", false
	}
	n.evaluating = true
	defer func() { n.evaluating = false }()
	firm, soft := map[string]bool{}, map[string]bool{}
	sure := !n.isIncomplete()
	for _, p := range n.leaves {
		value, known := n.r.evalLeaf(p)
		if known {
			firm[value] = true
			continue
		}
		if preset, chosen := n.r.evalDefault(p); chosen {
			soft[preset] = true
			continue
		}
		id, isType := p.expr.(*ast.Ident)
		sure = sure && isType && types[id.Name]
	}
	for _, f := range n.foreign {
		if f.source == toolFunctions && slices.Equal(f.path, []string{"#root"}) {
			firm[Root] = true
			continue
		}
		sure = sure && f.path != nil && f.path[0] == "#Provider" // a provider's schema only constrains the value's type
	}
	if len(firm) == 0 && sure {
		firm = soft
	}
	if len(firm) != 1 {
		return "", false
	}
	text = sortedKeys(firm)[0]
	return text, len(text) <= textMax
}

// evalLeaf returns the value of a conjunct that is a literal, an interpolation or a binary expression, if it is known.
func (r *reader) evalLeaf(p part) (string, bool) {
	if p.text != nil {
		return *p.text, true
	}
	switch x := p.expr.(type) {
	case *ast.BasicLit:
		switch x.Kind {
		case token.STRING:
			text, err := literal.Unquote(x.Value)
			return text, err == nil && !strings.HasPrefix(strings.TrimLeft(x.Value, "#"), "'")
		case token.INT, token.TRUE, token.FALSE:
			return x.Value, true
		}
	case *ast.Interpolation:
		return r.evalInterpolation(x, p.env)
	case *ast.BinaryExpr:
		return r.evalBinary(x, p.env)
	}
	return "", false
}

// evalBinary evaluates a concatenation of strings, or a comparison of constants with == or !=.
func (r *reader) evalBinary(x *ast.BinaryExpr, e *env) (string, bool) {
	if x.Op != token.ADD && x.Op != token.EQL && x.Op != token.NEQ {
		return "", false
	}
	left, ok := r.valueOf(x.X, e).textValue()
	right, also := r.valueOf(x.Y, e).textValue()
	if !ok || !also {
		return "", false
	}
	if x.Op == token.ADD {
		_, leftNumber := strconv.ParseFloat(left, 64)
		_, rightNumber := strconv.ParseFloat(right, 64)
		return left + right, (leftNumber != nil || rightNumber != nil) && len(left)+len(right) <= textMax
	}
	return strconv.FormatBool((left == right) == (x.Op == token.EQL)), true
}

// evalDefault returns the default of a disjunction, which is the alternative that is marked with an asterisk.
func (r *reader) evalDefault(p part) (string, bool) {
	x, ok := p.expr.(*ast.BinaryExpr)
	if !ok || x.Op != token.OR {
		return "", false
	}
	for _, side := range []ast.Expr{x.X, x.Y} {
		if marked, ok := side.(*ast.UnaryExpr); ok && marked.Op == token.MUL {
			return r.valueOf(marked.X, p.env).textValue()
		}
	}
	return r.evalDefault(part{expr: x.X, env: p.env})
}

// evalInterpolation evaluates an interpolated string.
func (r *reader) evalInterpolation(x *ast.Interpolation, e *env) (string, bool) {
	first, last := x.Elts[0].(*ast.BasicLit), x.Elts[len(x.Elts)-1].(*ast.BasicLit)
	quotes, open, _, err := literal.ParseQuotes(first.Value, last.Value)
	if err != nil || !quotes.IsDouble() {
		return "", false
	}
	var out strings.Builder
	for i, elt := range x.Elts {
		lit, isText := elt.(*ast.BasicLit)
		if !isText || i%2 == 1 {
			text, ok := r.valueOf(elt, e).textValue()
			if !ok || out.Len()+len(text) > textMax {
				return "", false
			}
			out.WriteString(text)
			continue
		}
		raw := strings.TrimPrefix(lit.Value, ")")
		if i == 0 {
			raw = lit.Value[open:]
		}
		text, err := quotes.Unquote(raw)
		if err != nil {
			return "", false
		}
		out.WriteString(text)
	}
	return out.String(), true
}

// An element is a list element or a struct field.
type element struct {
	key  string
	node *node
}

// listElements returns a list's elements or a struct's regular fields. ok is false if the value may have further elements
// that the scan cannot see.
func (n *node) listElements() (all []element, ok bool) {
	n.expandParts()
	if n.isIncomplete() || n.state != expanded && len(n.lists) == 0 {
		return nil, false
	}
	if len(n.lists) == 0 {
		for _, key := range n.fieldKeys() {
			all = append(all, element{strings.TrimPrefix(key, `"`), n.childNode(key)})
		}
		return all, len(n.bodies) > 0 && len(n.leaves) == 0
	}
	if len(n.lists) > 1 {
		return nil, false
	}
	return n.r.literalElements(n.lists[0])
}

// literalElements returns the elements of a list literal, with its comprehensions expanded.
func (r *reader) literalElements(p part) (all []element, ok bool) {
	ok = true
	add := func(x ast.Expr, e *env) {
		all = append(all, element{strconv.Itoa(len(all)), &node{r: r, parts: []part{{expr: x, env: e}}, present: true}})
	}
	for _, x := range p.expr.(*ast.ListLit).Elts {
		switch x := x.(type) {
		case *ast.Ellipsis:
		case *ast.Comprehension:
			scopes, known := r.iterateComprehension(x.Clauses, p.env)
			ok = ok && known && x.Fallback == nil
			r.covered[x] = r.covered[x] || ok
			for _, scope := range scopes {
				add(x.Value, scope)
			}
		default:
			add(x, p.env)
		}
	}
	return all, ok && len(all) <= elementsMax
}

// iterateComprehension returns a scope for each iteration of a comprehension. ok is false if the iterations are unknown.
func (r *reader) iterateComprehension(clauses []ast.Clause, e *env) (scopes []*env, ok bool) {
	if len(clauses) == 0 {
		return []*env{e}, true
	}
	switch c := clauses[0].(type) {
	case *ast.IfClause:
		switch holds, _ := r.valueOf(c.Condition, e).textValue(); holds {
		case "true":
			return r.iterateComprehension(clauses[1:], e)
		case "false":
			return nil, true
		}
	case *ast.LetClause:
		return r.iterateComprehension(clauses[1:], e.withName(c.Ident.Name, &node{r: r, parts: []part{{expr: c.Expr, env: e}}}))
	case *ast.ForClause:
		all, known := r.valueOf(c.Source, e).listElements()
		if !known {
			return nil, false
		}
		for _, element := range all {
			inner := e.withName(c.Value.Name, element.node)
			if c.Key != nil {
				inner = inner.withName(c.Key.Name, &node{r: r, parts: []part{{text: &element.key}}})
			}
			some, known := r.iterateComprehension(clauses[1:], inner)
			scopes = append(scopes, some...)
			if !known || len(scopes) > elementsMax || !r.takeStep() {
				return nil, false
			}
		}
		return scopes, true
	}
	return nil, false
}
