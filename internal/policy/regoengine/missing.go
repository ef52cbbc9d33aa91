package regoengine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/open-policy-agent/opa/v1/ast"
)

// In Rego a reference to absent input or data is undefined, so a rule that needs
// it never fires and the plan passes. This file finds such rules without
// evaluating them, by following constant paths through variables, rules and
// function arguments (docs/reference/rego.md, "Missing input and data").

// A gap is a policy's reference to a path that the input or the data does not supply.
type gap struct {
	path      docPath
	at        *ast.Location
	defaulted bool // the policy expects that the path may be absent
	constant  bool // object.get has a default that is not another document
	foreign   bool // the path belongs to another kind of input, such as a state
}

// An effect describes how references to missing input or data influence a rule or an expression.
type effect struct {
	needs     *gap // the rule may fail, or lack elements, because this path is missing
	assumes   *gap // the rule may hold only because this path is missing
	never     *gap // the result is undefined for every plan, since it reads this key of another input kind
	readsPlan bool
	sensitive bool    // the result depends on the input in some way
	alias     docPath // the path in input or data that the value refers to, if known
}

func (e *effect) add(other effect) {
	e.needs, e.assumes = cmp.Or(e.needs, other.needs), cmp.Or(e.assumes, other.assumes)
	e.never = cmp.Or(e.never, other.never)
	e.readsPlan, e.sensitive = e.readsPlan || other.readsPlan, e.sensitive || other.sensitive
}

// A frame is the state of one rule body.
type frame struct {
	effect
	vars map[ast.Var]docPath
	at   *ast.Location // the position of the current expression

	onlyPlans bool // the body itself reads a key that only plans have
}

type analysis struct {
	policy   *compiledPolicy
	layout   layout
	replaced []docPath // the paths that enclosing `with` modifiers replace
	done     map[string]effect

	gaps      []*gap
	blocker   *gap // the first missing path that can suppress a finding
	readsPlan bool
}

// analyseGaps finds the references to missing input or data that the evaluated rules can reach.
func (c *compiledPolicy) analyseGaps(l layout) *analysis {
	a := &analysis{policy: c, layout: l, done: map[string]effect{}}
	visit := func(ref ast.Ref) effect {
		if node := c.compiler.RuleTree.Find(ref); node != nil {
			return a.definitionsEffect(node, nil)
		}
		return effect{}
	}
	if c.contract != nil {
		a.blocker = visit(ast.MustParseRef(c.contract.EntryPoint)).needs
	}
	sensitive := false
	for _, r := range c.rules {
		e := visit(r.ref)
		a.blocker = cmp.Or(a.blocker, e.needs, visit(r.exceptionRef()).assumes)
		sensitive = sensitive || e.sensitive
	}
	// Rules for other kinds of input are harmless only if the policy also has a rule that can see the plan.
	if i := slices.IndexFunc(a.gaps, func(g *gap) bool { return g.foreign }); i >= 0 && !sensitive {
		a.blocker = cmp.Or(a.blocker, a.gaps[i])
	}
	return a
}

// gapNotes returns a note for each missing path that the policy refers to, but that does not stop its evaluation.
func (a *analysis) gapNotes() (notes []string) {
	noted := map[string]bool{}
	for _, g := range a.gaps {
		_, inPlan := a.layout.inPlan(g.path)
		quiet := g.defaulted
		if g.path.isPlanLocation() && !inPlan && !g.foreign {
			quiet = a.readsPlan
		}
		if path := g.path.String(); !quiet && !noted[path] {
			noted[path] = true
			notes = append(notes, fmt.Sprintf("%s is not supplied, so it is undefined (%s)", path, formatPosition(g.at)))
		}
	}
	return capList(notes, "%d more paths are not supplied")
}

// A branch is one body of a rule, with the effect that missing input or data has on it.
type branch struct {
	effect
	rule     *ast.Rule
	fallback bool // default or else
}

// definitionsEffect returns the effect of all definitions of one rule or function.
func (a *analysis) definitionsEffect(node *ast.TreeNode, args []docPath) effect {
	key := fmt.Sprintf("%p %q %q", node, args, a.replaced)
	if e, ok := a.done[key]; ok {
		return e
	}
	a.done[key] = effect{}
	var branches []branch
	for _, first := range node.Values {
		for r := first; r != nil; r = r.Else {
			branches = append(branches, branch{a.ruleEffect(r, args), r, r.Default || r != first})
		}
	}
	var sum effect
	var aliases []docPath
	if !slices.ContainsFunc(branches, func(b branch) bool { return b.never == nil }) && len(branches) > 0 {
		sum.never = branches[0].never
	}
	branches = slices.DeleteFunc(branches, func(b branch) bool { return b.never != nil })
	for _, b := range branches {
		e := b.effect
		if e.needs == nil && !b.rule.Default {
			aliases = append(aliases, e.alias)
		}
		for _, other := range branches {
			if other.replacesBranch(b) {
				e.needs = nil
			}
			if b.replacesBranch(other) {
				e.assumes = nil
			}
		}
		sum.add(e)
	}
	if aliases = slices.CompactFunc(aliases, slices.Equal); len(aliases) == 1 {
		sum.alias = aliases[0]
	}
	a.done[key] = sum
	return sum
}

// replacesBranch reports whether b is the fallback that the policy's author wrote for failing, a branch of the same
// rule that needs a missing path.
func (b branch) replacesBranch(failing branch) bool {
	value := b.rule.Head.Value
	if failing.needs == nil || b.needs != nil || value == nil {
		return false
	}
	switch {
	case b.assumes != nil && failing.needs.path.hasPrefix(b.assumes.path):
		return true
	case failing.needs.path.isPlanLocation():
		// A policy may look for the plan at several paths of the input, if one of those paths has the plan.
		return value.String() != "true" && (b.readsPlan || b.alias != nil)
	case !b.fallback:
		return false
	}
	// A fallback such as `default too_large := false` only gives a check's result. It does not supply a default for the
	// missing data, such as a limit, that the check reads.
	switch value.String() {
	case "false":
		return !failing.readsPlan && len(b.rule.Head.Args) == 0
	case "[]", "{}", "set()":
		return !failing.readsPlan || len(b.rule.Head.Args) > 0
	}
	return true
}

func (a *analysis) ruleEffect(r *ast.Rule, args []docPath) effect {
	f := &frame{vars: map[ast.Var]docPath{}, at: r.Location}
	for i, param := range r.Head.Args[:min(len(args), len(r.Head.Args))] {
		f.bindVariable(param, args[i])
	}
	a.analyseBody(r.Body, f)
	if r.Head.Key != nil {
		a.analyseTerm(r.Head.Key, f)
	}
	if r.Head.Value != nil {
		alias := a.analyseTerm(r.Head.Value, f)
		if r.Head.Ref()[1:].IsGround() && r.Head.Key == nil {
			f.alias = alias
		}
	}
	return f.bodyResult()
}

func (f *frame) bindVariable(t *ast.Term, p docPath) {
	if v, ok := t.Value.(ast.Var); ok && p != nil {
		f.vars[v] = p
	}
}

func (a *analysis) analyseBody(body ast.Body, f *frame) {
	for _, e := range body {
		inner := &frame{vars: f.vars, at: cmp.Or(e.Location, f.at)}
		outer := a.replaced
		for _, with := range e.With {
			a.analyseTerm(with.Value, inner)
			if target, ok := with.Target.Value.(ast.Ref); ok {
				a.replaced = append(slices.Clip(a.replaced), extendPath(docPath{target[0].String()}, target[1:]...))
			}
		}
		a.analyseExpr(e, inner)
		a.replaced = outer
		if e.Negated {
			inner.needs, inner.assumes = inner.assumes, inner.needs
			inner.never, inner.onlyPlans = nil, false
		}
		f.add(inner.effect)
		f.onlyPlans = f.onlyPlans || inner.onlyPlans
	}
}

func (a *analysis) analyseExpr(e *ast.Expr, f *frame) {
	switch terms := e.Terms.(type) {
	case *ast.Term:
		// Testing for a key of a state file rejects input that is not a plan.
		a.analyseTerm(terms, f)
		if f.needs != nil && f.needs.path.isStateKey() {
			f.needs.defaulted, f.needs = true, nil
		}
		if f.never != nil && f.never.path.isStateKey() {
			f.never.defaulted = true
		}
	case *ast.Every:
		f.bindVariable(terms.Value, extendPath(a.analyseTerm(terms.Domain, f), terms.Value))
		a.addNested(terms.Body, f)
	case []*ast.Term:
		a.analyseCall(e.Operator(), terms[1:], f)
	}
}

// analyseCall handles a call whose result, if used, is its last operand.
func (a *analysis) analyseCall(operator ast.Ref, operands []*ast.Term, f *frame) {
	args := make([]docPath, len(operands))
	for i, operand := range operands {
		args[i] = a.analyseTerm(operand, f)
	}
	if node := a.policy.compiler.RuleTree.Find(operator); node != nil && len(node.Values) > 0 {
		e := a.definitionsEffect(node, args)
		f.add(e)
		if n := len(node.Values[0].Head.Args); n < len(operands) {
			f.bindVariable(operands[n], e.alias)
		}
		return
	}
	switch name := operator.String(); {
	case name == ast.Equality.Name:
		f.bindVariable(operands[0], args[1])
		f.bindVariable(operands[1], args[0])
	case name == ast.ObjectGet.Name && len(operands) == 4 && args[0] != nil:
		f.bindVariable(operands[3], a.objectGet(args[0], operands[1], args[2], f))
	default: // a built-in that gets the whole input, such as walk, can reach the plan
		f.sensitive = f.sensitive || slices.ContainsFunc(args, func(p docPath) bool { return slices.Equal(p, docPath{"input"}) })
	}
}

// objectGet returns the document that object.get yields.
func (a *analysis) objectGet(object docPath, key *ast.Term, fallback docPath, f *frame) docPath {
	switch k := key.Value.(type) {
	case ast.String:
		object = extendPath(object, key)
	case *ast.Array:
		k.Foreach(func(step *ast.Term) { object = extendPath(object, step) })
	default:
		return nil
	}
	probe := &frame{at: f.at}
	found := a.resolvePath(object, probe)
	if g := cmp.Or(probe.needs, probe.never); g != nil && slices.Equal(g.path, object) {
		g.defaulted, g.constant = true, fallback == nil
		return fallback
	}
	f.add(probe.effect)
	return found
}

// analyseTerm records the effects of t in f and returns the document it refers to, or nil.
func (a *analysis) analyseTerm(t *ast.Term, f *frame) docPath {
	visit := func(t *ast.Term) { a.analyseTerm(t, f) }
	switch v := t.Value.(type) {
	case ast.Var:
		if ast.RootDocumentNames.Contains(t) {
			return docPath{string(v)}
		}
		return f.vars[v]
	case ast.Ref:
		for _, step := range v[1:] {
			visit(step)
		}
		return a.resolvePath(extendPath(a.analyseTerm(v[0], f), v[1:]...), f)
	case *ast.Array:
		v.Foreach(visit)
	case ast.Set:
		v.Foreach(visit)
	case ast.Object:
		v.Foreach(func(key, value *ast.Term) { visit(key); visit(value) })
	case *ast.ArrayComprehension:
		a.addNested(v.Body, f) // OPA's compiler has moved the head's references into the body
	case *ast.SetComprehension:
		a.addNested(v.Body, f)
	case *ast.ObjectComprehension:
		a.addNested(v.Body, f)
	}
	return nil
}

// extendPath appends reference steps to a copy of p. An unknown path stays unknown.
func extendPath(p docPath, steps ...*ast.Term) docPath {
	if p == nil {
		return nil
	}
	p = slices.Clone(p)
	for _, step := range steps {
		name, ok := step.Value.(ast.String)
		if !ok {
			name = anyKey
		}
		p = append(p, string(name))
	}
	return p
}

// resolvePath checks that p is supplied and returns the document it leads to.
func (a *analysis) resolvePath(p docPath, f *frame) docPath {
	if p == nil || slices.ContainsFunc(a.replaced, func(r docPath) bool { return p.hasPrefix(r) || r.hasPrefix(p) }) {
		return nil
	}
	if p[0] == "data" {
		alias, defined := a.resolveVirtual(a.policy.compiler.RuleTree.Child(ast.DefaultRootDocument.Value), p, 1, f)
		if defined {
			return alias
		}
		if containsPath(a.policy.data, p[1:]) {
			return p
		}
	} else if a.layout.suppliesPath(p) {
		f.sensitive = f.sensitive || len(p) > 1 && p[1] == anyKey && (len(p) == 2 || p[2] == anyKey)
		if rest, ok := a.layout.inPlan(p); ok {
			a.readsPlan, f.readsPlan, f.sensitive = true, true, true
			f.onlyPlans = f.onlyPlans || isPlanOnly(rest)
			// A field that plans are not known to have causes only a note, not an error, because a newer tool may write
			// it.
			if a.policy.contract == nil && unknownField(rest) {
				a.gaps = append(a.gaps, &gap{path: p, at: f.at})
			}
		}
		return p
	}
	g := &gap{path: p, at: f.at, foreign: a.policy.contract == nil && a.layout.isForeign(p)}
	a.gaps = append(a.gaps, g)
	if g.foreign {
		f.never = cmp.Or(f.never, g)
	} else {
		f.needs = cmp.Or(f.needs, g)
	}
	return nil
}

// resolveVirtual follows p[i:] through the policy's packages and reports whether it
// reaches a package or a rule.
func (a *analysis) resolveVirtual(node *ast.TreeNode, p docPath, i int, f *frame) (alias docPath, defined bool) {
	switch {
	case node == nil:
		return nil, false
	case len(node.Values) > 0:
		e := a.definitionsEffect(node, nil)
		if i == len(p) && isCollection(node.Values[0]) {
			e.never = nil // a set or object rule is defined, though empty, if no body holds
		}
		f.add(e)
		if e.alias == nil {
			return nil, true
		}
		return a.resolvePath(slices.Concat(e.alias, p[i:]), f), true
	case i == len(p):
		return p, true
	case p[i] != anyKey:
		return a.resolveVirtual(node.Child(ast.String(p[i])), p, i+1, f)
	}
	for _, name := range slices.SortedFunc(maps.Keys(node.Children), ast.Value.Compare) {
		a.resolveVirtual(node.Children[name], p, i+1, f)
	}
	return nil, true
}
