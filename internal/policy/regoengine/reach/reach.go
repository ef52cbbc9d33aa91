// Package reach finds the parts of the input that a Rego policy can read, for any input. It traces
// input values through the rules of a compiled policy without evaluating them: a term may hold the
// input at certain paths, and each use of the term marks more of those paths as visible.
//
// It must never omit a value that a policy can see, because a missing value produces no finding. A
// path is omitted only if every step to it is understood. Any other use (a built-in that takes a
// value, a comparison, output) sees the whole value. A policy that replaces its input (with input
// as) or uses a construct that this package does not know sees everything.
//
// A pruned input must preserve the type of every reached value, all scalars and the length of
// lists, whose elements may be pruned. It must keep all members, possibly pruned, of an object that
// is iterated, counted or matched with a pattern. It must also preserve the equality and order of
// values that meet in a comparison, a set, or a rule that may have two values.
//
// The analysis relies on guarantees of OPA's compiler: variables are unique in a rule, the
// expressions of a body are in evaluation order, and no rule is recursive.
package reach

import "github.com/open-policy-agent/opa/v1/ast"

// Hint names a built-in that only narrows the loop after it. It sees nothing that
// the loop does not, so the analysis skips it.
const Hint = "assize.narrow"

// Origin names a built-in that records the element that a rule adds to its set. It sees nothing
// that the rule's value does not show, so the analysis skips it.
const Origin = "assize.origin"

// maxSteps limits the analysis of one policy; beyond it, the policy is assumed to read the whole
// input. The largest policies in the test data take 900 steps.
const maxSteps = 20_000

// Of returns the parts of the input that query can see when evaluated with the modules that c has compiled. unique is
// the path of a list in the input whose elements must all differ, even after pruning; see [Tree.Apart].
func Of(c *ast.Compiler, query ast.Body, unique ...string) *Tree {
	body, err := c.QueryCompiler().Compile(query.Copy())
	if err != nil {
		return &Tree{Whole: true}
	}
	a := &analysis{compiler: c, input: &node{unique: unique}, rules: map[*ast.TreeNode]*value{}, calls: map[string]*value{}}
	s := scope{vars: map[ast.Var]value{}}
	a.evalBody(body, &s)
	for _, v := range s.vars { // the query's variables are its result, so their values are wholly visible
		v.markWhole()
	}
	if a.lost {
		return &Tree{Whole: true}
	}
	return a.buildTree(a.input)
}

// An analysis holds the state of the search for the parts of the input that one policy can see. Its results are marked
// on the nodes below the input field.
type analysis struct {
	compiler *ast.Compiler
	input    *node
	lost     bool                     // a Rego construct was not understood, so the policy is assumed to see the whole input
	steps    int                      // number of expressions visited and trees built
	rules    map[*ast.TreeNode]*value // possible values of rules; nil while being computed
	calls    map[string]*value        // possible results of functions, by rule and arguments
}

// A scope holds the variables of a rule, a call or a nested body. A variable without a value is
// unbound.
type scope struct {
	vars map[ast.Var]value
	many bool // the rule body may succeed with more than one binding of its variables
}

// evalRule returns the possible values of the rules at a rule tree node. Rules with variables in their
// names are objects.
func (a *analysis) evalRule(n *ast.TreeNode) value {
	if known, ok := a.rules[n]; ok {
		if known == nil {
			a.lost = true // the rule is recursive, which OPA's compiler should have refused
			return other
		}
		return *known
	}
	a.rules[n] = nil
	v := a.evalAlternatives(n.Values, nil)
	a.rules[n] = &v
	return v
}

// callFunction returns a function's possible results for these arguments.
func (a *analysis) callFunction(n *ast.TreeNode, args []value) value {
	key := n.Values[0].Ref().String()
	for _, arg := range args {
		key += " " + arg.cacheKey()
	}
	if known, ok := a.calls[key]; ok {
		if known == nil {
			a.lost = true
			return other
		}
		return *known
	}
	a.calls[key] = nil
	v := a.evalAlternatives(n.Values, args)
	a.calls[key] = &v
	return v
}

// evalAlternatives evaluates all rules of one name. Where there may be more than one value, OPA checks
// that they are equal, or puts them in a set.
func (a *analysis) evalAlternatives(rules []*ast.Rule, args []value) (v value) {
	many := false
	defined := 0
	for _, r := range rules {
		if !r.Default {
			defined++
		}
		for ; r != nil; r = r.Else {
			s := scope{vars: map[ast.Var]value{}}
			for i, arg := range args {
				if i < len(r.Head.Args) {
					a.bindPattern(r.Head.Args[i], arg, &s)
				}
			}
			a.evalBody(r.Body, &s)
			v = unionValues(v, a.evalHead(r, &s))
			many = many || s.many
		}
	}
	v = mergeValues(v)
	if many || defined > 1 {
		v.markCompared()
	}
	return v
}

// evalHead returns the value of a rule whose body holds.
func (a *analysis) evalHead(r *ast.Rule, s *scope) (v value) {
	dynamic := r.Ref()[len(r.Ref().GroundPrefix()):]
	if r.Head.RuleKind() == ast.MultiValue {
		v = compositeValue(composite{set: true, rest: a.evalTerm(r.Head.Key, s)})
	} else {
		v = a.evalTerm(r.Head.Value, s)
	}
	for i := len(dynamic) - 1; i >= 0; i-- {
		a.evalTerm(dynamic[i], s).markWhole()
		v = compositeValue(composite{rest: v})
	}
	return v
}

// mergeValues merges the partial sets of same-named rules into one set, and their objects into one
// object.
func mergeValues(v value) value {
	var sets, objects []value
	var kept []*composite
	for _, c := range v.composites {
		switch {
		case c.set:
			sets = append(sets, c.rest)
		case c.members == nil:
			objects = append(objects, c.rest)
		default:
			kept = append(kept, c)
		}
	}
	v.composites = kept
	if len(sets) > 0 {
		rest := unionValues(sets...)
		rest.markCompared()
		v = unionValues(v, compositeValue(composite{set: true, rest: rest}))
	}
	if len(objects) > 0 {
		v = unionValues(v, compositeValue(composite{rest: mergeValues(unionValues(objects...))}))
	}
	return v
}
