package reach

import (
	"maps"

	"github.com/open-policy-agent/opa/v1/ast"
)

// evalBody evaluates expressions one after the other.
func (a *analysis) evalBody(b ast.Body, s *scope) {
	for _, e := range b {
		a.steps++
		if a.steps > maxSteps {
			a.lost = true
		}
		if a.lost {
			return
		}
		a.evalExpr(e, s)
	}
}

// evalNested evaluates a body that has variables of its own, and sees those around
// it.
func (a *analysis) evalNested(b ast.Body, s *scope) *scope {
	inner := &scope{vars: maps.Clone(s.vars)}
	a.evalBody(b, inner)
	return inner
}

func (a *analysis) evalExpr(e *ast.Expr, s *scope) {
	if len(e.With) > 0 {
		a.lost = true // "with" may replace the input or functions, which the analysis cannot follow
		return
	}
	if e.Negated {
		s = &scope{vars: maps.Clone(s.vars)}
	}
	switch terms := e.Terms.(type) {
	case *ast.Term:
		a.evalTerm(terms, s) // the term is only tested for false, and scalars are always visible
	case []*ast.Term:
		a.callExpr(terms, s)
	case *ast.Every:
		domain := a.evalTerm(terms.Domain, s)
		inner := &scope{vars: maps.Clone(s.vars)}
		if terms.Key != nil {
			a.bindPattern(terms.Key, domain.anyKey(), inner)
		}
		a.bindPattern(terms.Value, domain.anyMember(), inner)
		a.evalBody(terms.Body, inner)
	case *ast.Not:
		a.evalNested(terms.Body, s)
	default:
		a.lost = true
	}
}

// callExpr evaluates a call statement. An extra operand after the arguments receives the result.
func (a *analysis) callExpr(terms []*ast.Term, s *scope) {
	operator, _ := terms[0].Value.(ast.Ref)
	args := terms[1:]
	if name := operator.String(); name == ast.Equality.Name || name == ast.Assign.Name {
		a.unifyTerms(args[0], args[1], s)
		return
	}
	if name := operator.String(); name == Hint || name == Origin {
		return
	}
	n, ok := a.functionArity(operator)
	if !ok || len(args) < n || len(args) > n+1 {
		a.lost = true
		return
	}
	result := a.applyCall(operator, args[:n], s)
	if len(args) > n {
		a.bindPattern(args[n], result, s)
	}
}

// unifyTerms binds the unbound variables of x and y to the corresponding parts of the other.
func (a *analysis) unifyTerms(x, y *ast.Term, s *scope) {
	if a.unifyPairwise(x, y, s) {
		return
	}
	if s.hasUnbound(y) {
		x, y = y, x
	}
	a.bindPattern(x, a.evalTerm(y, s), s)
}

// unifyPairwise unifies the parts of two lists of one length, or of two objects
// with the same constant names.
func (a *analysis) unifyPairwise(x, y *ast.Term, s *scope) bool {
	switch x := x.Value.(type) {
	case *ast.Array:
		y, ok := y.Value.(*ast.Array)
		if !ok || x.Len() != y.Len() {
			return false
		}
		for i := range x.Len() {
			a.unifyTerms(x.Elem(i), y.Elem(i), s)
		}
		return true
	case ast.Object:
		y, ok := y.Value.(ast.Object)
		if !ok || x.Len() != y.Len() {
			return false
		}
		for _, key := range x.Keys() {
			if !ast.IsScalar(key.Value) || y.Get(key) == nil {
				return false
			}
		}
		for _, key := range x.Keys() {
			a.unifyTerms(x.Get(key), y.Get(key), s)
		}
		return true
	}
	return false
}

// bindPattern binds a pattern's unbound variables to v, and compares v with the rest of the pattern.
func (a *analysis) bindPattern(pattern *ast.Term, v value, s *scope) {
	if !s.hasUnbound(pattern) {
		markEquality(a.evalTerm(pattern, s), v)
		return
	}
	switch p := pattern.Value.(type) {
	case ast.Var:
		s.vars[p] = v
	case *ast.Array:
		for i := range p.Len() {
			a.bindPattern(p.Elem(i), v.atKey(ast.IntNumberTerm(i).Value), s)
		}
	case ast.Object:
		v.anyMember() // an object pattern matches only objects with exactly its members, so every member's name matters
		for _, key := range p.Keys() {
			k := a.evalTerm(key, s)
			a.bindPattern(p.Get(key), lookupKey(v, k), s)
		}
	}
}

// hasUnbound reports whether a pattern has an unbound variable.
func (s *scope) hasUnbound(pattern *ast.Term) bool {
	switch p := pattern.Value.(type) {
	case ast.Var:
		_, bound := s.vars[p]
		return !bound
	case *ast.Array:
		for i := range p.Len() {
			if s.hasUnbound(p.Elem(i)) {
				return true
			}
		}
	case ast.Object:
		for _, key := range p.Keys() {
			if s.hasUnbound(p.Get(key)) {
				return true
			}
		}
	}
	return false
}
