package regoengine

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/types"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The rule names that conftest evaluates, and similar names that an author may wrongly expect it to evaluate.
var (
	warnForm  = lazy.Regexp(`^warn(_[a-zA-Z0-9]+)*$`)
	denyForm  = lazy.Regexp(`^(deny|violation)(_[a-zA-Z0-9]+)*$`)
	lookalike = lazy.Regexp(`(?i)^(deny|violation|warn)(_.*)?$`)
	helper    = lazy.Regexp(`(?i)^(deny|violation|warn)`) // a set with such a name is an error if nothing uses it
)

// A rule is all definitions of one name in one package. A policy may add to the same set in many places.
type rule struct {
	namespace string
	name      string
	ref       ast.Ref
	level     api.Level
	at        *ast.Location // its first definition

	definitions []definition

	mayBeHelper bool // Another rule uses this rule, so if its value is not a list, it counts as a constant and not as an error.
}

// exceptionRef returns the path of the exception rule in r's package.
func (r rule) exceptionRef() ast.Ref {
	return r.ref[:len(r.ref)-1].Append(ast.StringTerm("exception"))
}

// id names the rule in findings. It includes a non-default package, because several packages may
// have a deny rule.
func (r rule) id() string {
	if r.namespace == "main" {
		return r.name
	}
	return r.namespace + "." + r.name
}

// exceptionName returns the name by which an exception rule refers to r. Prefixes are stripped in turn,
// as in conftest: deny_warn_x is x.
func (r rule) exceptionName() string {
	switch r.name {
	case "deny", "violation", "warn":
		return ""
	}
	name := r.name
	for _, prefix := range []string{"violation_", "deny_", "warn_"} {
		name = strings.TrimPrefix(name, prefix)
	}
	return name
}

// chooseRules finds the rules of the packages that opts names. A package without one is an error, unless
// a pattern matched it: conftest reports "0 tests" and passes, which hides a misspelt package.
func chooseRules(modules map[string]*ast.Module, opts policy.RegoOptions) ([]rule, error) {
	present, requested := listNamespaces(modules), opts.Namespaces
	chosen, err := chosenPackages(present, opts)
	if err != nil {
		return nil, err
	}
	var out []rule
	for _, ns := range chosen {
		rules, err := rulesOf(modules, ns)
		if err != nil {
			return nil, err
		}
		if len(rules) == 0 && !opts.AllNamespaces && (len(requested) == 0 || slices.Contains(requested, ns)) {
			return nil, noRules(modules, present, ns)
		}
		out = append(out, rules...)
	}
	if len(out) == 0 {
		return nil, noRules(modules, present, "")
	}
	return out, nil
}

// chosenPackages returns the packages that opts names: main, if it names none.
func chosenPackages(present []string, opts policy.RegoOptions) ([]string, error) {
	switch {
	case opts.AllNamespaces:
		return present, nil
	case len(opts.Namespaces) == 0:
		return []string{"main"}, nil
	}
	return matchNamespaces(present, opts.Namespaces)
}

// matchNamespaces resolves the namespaces as conftest does: if one is a pattern, all are treated as
// patterns, in which a dot is an ordinary character. A pattern that matches nothing is an error, like
// a missing package.
func matchNamespaces(present, requested []string) ([]string, error) {
	if !strings.ContainsAny(strings.Join(requested, ""), "*?[") {
		return dedupeNames(requested), nil
	}
	var out []string
	for _, pattern := range requested {
		n := len(out)
		for _, ns := range present {
			ok, err := path.Match(pattern, ns)
			if err != nil {
				return nil, evaluationError("invalid namespace pattern %q", pattern)
			}
			if ok {
				out = append(out, ns)
			}
		}
		if len(out) == n {
			return nil, evaluationError("no package matches %q", pattern).WithHint("the policy has: %s", strings.Join(present, ", "))
		}
	}
	return dedupeNames(out), nil
}

func dedupeNames(names []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func listNamespaces(modules map[string]*ast.Module) []string {
	set := map[string]bool{}
	for _, m := range modules {
		set[moduleNamespace(m)] = true
	}
	return slices.Sorted(maps.Keys(set))
}

func moduleNamespace(m *ast.Module) string {
	return strings.TrimPrefix(m.Package.Path.String(), "data.")
}

// noRules returns an error that lists any packages with rules. The usual cause is a package name
// that differs from the evaluated one.
func noRules(modules map[string]*ast.Module, present []string, ns string) *problem.Error {
	var elsewhere []string
	for _, other := range present {
		if rules, err := rulesOf(modules, other); err == nil && len(rules) > 0 {
			elsewhere = append(elsewhere, other)
		}
	}
	err := evaluationError("no package has a deny, violation or warn rule")
	switch {
	case ns != "" && !slices.Contains(present, ns):
		err = evaluationError("the policy has no package %s", ns)
	case ns != "":
		err = evaluationError("package %s has no deny, violation or warn rule", ns)
	}
	if len(elsewhere) > 0 {
		return err.WithHint("there are rules in %s; name packages with --namespace, or all with --all-namespaces", strings.Join(elsewhere, ", "))
	}
	return err.WithHint("conftest's convention: package main, and rules such as deny contains msg if { ... }")
}

// rulesOf returns the rules of one package by name. conftest drops one of two names that differ only
// in case; both are kept here.
func rulesOf(modules map[string]*ast.Module, ns string) ([]rule, error) {
	found := map[string]rule{}
	for _, file := range slices.Sorted(maps.Keys(modules)) {
		m := modules[file]
		if moduleNamespace(m) != ns {
			continue
		}
		for _, r := range m.Rules {
			name := headName(r)
			if !lookalike().MatchString(name) {
				continue
			}
			if err := wellFormed(r, name); err != nil {
				return nil, err
			}
			if _, ok := found[name]; !ok {
				found[name] = rule{namespace: ns, name: name, ref: rulePath(r), level: findingLevel(name), at: r.Location}
			}
		}
	}
	var out []rule
	for _, name := range slices.Sorted(maps.Keys(found)) {
		out = append(out, found[name])
	}
	return out, nil
}

// headName returns the first part of a rule's head. For deny.x, and for deny[x] without contains, conftest looks at a
// different name.
func headName(r *ast.Rule) string {
	name, _ := r.Head.Ref()[0].Value.(ast.Var)
	return string(name)
}

// findingLevel returns the level of a rule's findings: deny or warn.
func findingLevel(name string) api.Level {
	if warnForm().MatchString(name) {
		return api.Warn
	}
	return api.Deny
}

// wellFormed rejects a definition that looks like a rule but is never evaluated
// (docs/concepts/policy.md#differences-from-conftest): conftest silently skips it. conftest also
// mistakes a function with such a name for a rule, and fails.
func wellFormed(r *ast.Rule, name string) error {
	at := formatPosition(r.Location)
	switch {
	case !denyForm().MatchString(name) && !warnForm().MatchString(name):
		return evaluationError("rule %s can never fire (%s)", name, at).
			WithHint("names are deny, violation or warn, alone or followed by parts of letters and digits: deny_public_bucket")
	case len(r.Head.Args) > 0:
		return evaluationError("%s is a function, so it can never fire (%s)", name, at).
			WithHint("rename it, or make it a rule: %s contains msg if { ... }", name)
	case string(r.Head.Name) != name:
		return evaluationError("%s is not a set of messages, so it can never fire (%s)", r.Head.Ref(), at).
			WithHint("write %s contains msg if { ... }", name)
	}
	return nil
}

// canFire refuses a rule whose value cannot be a set or list of messages,
// whatever the plan: deny := true passes in conftest.
func (r rule) canFire(env *ast.TypeEnv) error {
	t := env.GetByRef(r.ref)
	if mayBeList(t) {
		return nil
	}
	return evaluationError("%s is %s, not a set of messages, so it can never fire (%s)", r.id(), typeName(t), formatPosition(r.at)).
		WithHint("write %s contains msg if { ... }", r.name)
}

// mayBeList returns false only if the type checker is certain. Values from the plan can have any
// type and are checked at evaluation.
func mayBeList(t types.Type) bool {
	switch t := t.(type) {
	case types.Boolean, types.Number, types.String, types.Null, *types.Object, *types.Function:
		return false
	case types.Any:
		return len(t) == 0 || slices.ContainsFunc(t, mayBeList)
	}
	return true
}

// typeName names a type without its members.
func typeName(t types.Type) string {
	switch t.(type) {
	case types.Boolean:
		return "a boolean"
	case types.Number:
		return "a number"
	case types.String:
		return "a string"
	case *types.Object:
		return "an object"
	}
	return "of type " + types.Sprint(t)
}

// leftOut notes packages with rules that were not selected. That is not an error, since --namespace
// exists to select a subset.
func leftOut(modules map[string]*ast.Module, chosen []rule) []string {
	var out []string
	for _, ns := range listNamespaces(modules) {
		if slices.ContainsFunc(chosen, func(r rule) bool { return r.namespace == ns }) {
			continue
		}
		if rules, err := rulesOf(modules, ns); err != nil || len(rules) > 0 {
			out = append(out, fmt.Sprintf("package %s has rules that were not evaluated; select it with --namespace", ns))
		}
	}
	return out
}

func formatPosition(loc *ast.Location) string {
	if loc == nil {
		return "unknown position"
	}
	if loc.Row == 0 {
		return loc.File // OPA's notation for the whole file
	}
	return fmt.Sprintf("%s:%d:%d", loc.File, loc.Row, loc.Col)
}
