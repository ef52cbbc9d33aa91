package regoengine

import (
	"cmp"
	"slices"

	"github.com/open-policy-agent/opa/v1/ast"
)

// conftest libraries often handle several kinds of input. This file recognizes the
// rule bodies for the other kinds, which never hold for a plan (docs/reference/rego.md#other-inputs).

var (
	// foreignKeys are top-level keys of other inputs. Other unknown keys may be typos
	// or missing facts.
	foreignKeys = []string{
		"values", "resources", "outputs", "lineage", "serial", // state
		"resource", "data", "module", "provider", "variable", "output", "locals", "moved", "removed", "import", "check", "ephemeral", // HCL
		"apiVersion", "kind", "spec", "review", // Kubernetes
		"Resources", "AWSTemplateFormatVersion", // CloudFormation
	}
	// terraformBlockKeys distinguish HCL's terraform block from a plan under input.terraform.
	terraformBlockKeys = []string{"backend", "cloud", "required_providers", "required_version"}
	// sharedKeys are in both plans and states.
	sharedKeys = []string{"format_version", "terraform_version", "checks"}
)

// isForeign reports whether a missing path belongs to another kind of input.
func (l layout) isForeign(p docPath) bool {
	if len(p) < 2 || p[0] != "input" {
		return false
	}
	keys := []string(p[1:])
	if l.combined {
		keys, _ = l.inPlan(p)
	}
	if len(keys) == 0 || l.facts[keys[0]] != nil {
		return false
	}
	if keys[0] == "terraform" {
		return slices.ContainsFunc(keys[1:min(len(keys), 3)], func(key string) bool { return slices.Contains(terraformBlockKeys, key) })
	}
	return slices.Contains(foreignKeys, keys[0])
}

// isPlanOnly reports whether a path inside the document exists in plans but not in states.
func isPlanOnly(rest []string) bool {
	return len(rest) > 0 && slices.Contains(planKeys, rest[0]) && !slices.Contains(sharedKeys, rest[0])
}

// isCollection reports whether a rule is an empty set or object when no body holds.
func isCollection(r *ast.Rule) bool { return r.Head.Key != nil || !r.Head.Ref()[1:].IsGround() }

// bodyResult returns how missing paths affect an analysed rule body. If the body reads a key of another kind of input,
// such as a state, its other missing paths do not matter. If it also reads a key that only plans have, it fits no
// input, so the foreign key counts as missing.
func (f *frame) bodyResult() effect {
	switch {
	case f.never == nil:
		return f.effect
	case f.onlyPlans && !f.never.defaulted:
		e := f.effect
		e.needs, e.never = cmp.Or(e.needs, e.never), nil
		return e
	}
	return effect{never: f.never}
}

// addNested adds to f the effect of missing paths on a comprehension or an `every` expression. Unlike a rule, such an
// expression is defined even if its body never holds.
func (a *analysis) addNested(body ast.Body, f *frame) {
	inner := &frame{vars: f.vars, at: f.at}
	a.analyseBody(body, inner)
	e := inner.bodyResult()
	e.never = nil
	f.add(e)
}
