package reach

import (
	"maps"
	"strconv"

	"github.com/open-policy-agent/opa/v1/ast"
)

// evalTerm returns a term's possible values.
func (a *analysis) evalTerm(t *ast.Term, s *scope) value {
	switch t := t.Value.(type) {
	case ast.Null, ast.Boolean, ast.Number, ast.String:
		return scalarValue(t)
	case ast.Var:
		if v, bound := s.vars[t]; bound {
			return v
		}
	case ast.Ref:
		return a.evalRef(t, s)
	case *ast.Array:
		c := composite{list: true, members: map[string]value{}}
		for i := range t.Len() {
			c.members[strconv.Itoa(i)] = a.evalTerm(t.Elem(i), s)
		}
		return compositeValue(c)
	case ast.Object:
		return compositeValue(a.evalObject(t, s))
	case ast.Set:
		c := composite{set: true}
		t.Foreach(func(e *ast.Term) { c.rest = unionValues(c.rest, a.evalTerm(e, s)) })
		if !c.rest.isScalar() {
			c.rest.markWhole()
		}
		return compositeValue(c)
	case *ast.ArrayComprehension:
		inner := a.evalNested(t.Body, s)
		return compositeValue(composite{rest: a.evalTerm(t.Term, inner)})
	case *ast.SetComprehension:
		inner := a.evalNested(t.Body, s)
		rest := a.evalTerm(t.Term, inner)
		rest.markCompared()
		return compositeValue(composite{set: true, rest: rest})
	case *ast.ObjectComprehension:
		inner := a.evalNested(t.Body, s)
		a.evalTerm(t.Key, inner).markWhole()
		rest := a.evalTerm(t.Value, inner)
		rest.markCompared() // duplicate keys need equal values
		return compositeValue(composite{rest: rest})
	case ast.Call:
		if operator, ok := t[0].Value.(ast.Ref); ok {
			return a.applyCall(operator, t[1:], s)
		}
	}
	a.lost = true
	return other
}

// evalObject evaluates an object literal. With a non-constant key, any key may map to any member.
func (a *analysis) evalObject(o ast.Object, s *scope) composite {
	c, constant := composite{members: map[string]value{}}, true
	for _, key := range o.Keys() {
		k, v := a.evalTerm(key, s), a.evalTerm(o.Get(key), s)
		k.markWhole()
		constant = constant && ast.IsScalar(key.Value)
		c.members[key.Value.String()] = v
	}
	if !constant {
		for member := range maps.Values(c.members) {
			c.rest = unionValues(c.rest, member)
		}
		c.members = map[string]value{}
	}
	return c
}

func (a *analysis) evalRef(r ast.Ref, s *scope) value {
	switch {
	case r[0].Equal(ast.InputRootDocument):
		return a.followSteps(nodeValue(a.input), r[1:], s)
	case r[0].Equal(ast.DefaultRootDocument):
		return a.evalDocument(r, s)
	}
	return a.followSteps(a.evalTerm(r[0], s), r[1:], s)
}

// evalDocument follows a reference that begins with data: through packages to rules, or to base
// documents, which contain nothing from the input.
func (a *analysis) evalDocument(r ast.Ref, s *scope) value {
	n := a.compiler.RuleTree.Child(r[0].Value)
	for i, t := range r[1:] {
		switch {
		case n == nil:
			return a.followSteps(other, r[i+1:], s)
		case len(n.Values) > 0 && len(n.Children) == 0:
			return a.followSteps(a.evalRule(n), r[i+1:], s)
		case len(n.Values) > 0 || !ast.IsScalar(t.Value):
			a.showRules(n)
			return a.followSteps(other, r[i+1:], s)
		}
		n = n.Child(t.Value)
	}
	switch {
	case n == nil:
		return other
	case len(n.Values) > 0 && len(n.Children) == 0:
		return a.evalRule(n)
	}
	a.showRules(n)
	return other
}

// showRules marks the values of all rules below a rule tree node as visible. Packages and
// overlapping rules are objects in which any key may be looked up.
func (a *analysis) showRules(n *ast.TreeNode) {
	if len(n.Values) > 0 && len(n.Values[0].Head.Args) == 0 {
		a.evalRule(n).markWhole()
	}
	for _, child := range n.Children {
		a.showRules(child)
	}
}

// followSteps takes the steps of a reference from v on.
func (a *analysis) followSteps(v value, steps []*ast.Term, s *scope) value {
	for _, t := range steps {
		if s.hasUnbound(t) { // an unbound variable as the key iterates over all of v
			s.many = true
			a.bindPattern(t, v.anyKey(), s)
			v = v.anyMember()
			continue
		}
		v = lookupKey(v, a.evalTerm(t, s))
	}
	return v
}

// lookupKey returns the value of v at a key, which need not be a constant.
func lookupKey(v, key value) value {
	if !key.isScalar() {
		v.compareKey(key)
		return v.anyMember()
	}
	var out []value
	for _, constant := range key.scalars {
		out = append(out, v.atKey(constant))
	}
	return unionValues(out...)
}
