package regoengine

import (
	"fmt"
	"maps"
	"slices"

	"github.com/open-policy-agent/opa/v1/ast"

	"github.com/assize-iac/assize/internal/policy"
)

// Link implements [policy.Linker]. conftest compiles all folders together.
// Independent folders give the same findings either way, so they stay separate and
// keep their own verdicts.
func (Engine) Link(parts []policy.Source) (policy.Linkage, error) {
	caps, err := conventionCapabilities()
	if err != nil {
		return policy.Linkage{}, err
	}
	var candidates []int
	all, owner := map[string]*ast.Module{}, map[string]int{}
	incomplete, overlap := false, false
	for i, part := range parts {
		modules, err := parseModules(policy.Merge(parts[i:i+1]).Files, caps)
		if err != nil {
			continue // the parse error is reported when this policy is evaluated
		}
		if contract, err := selectContract(modules, part.Rego); contract != nil || err != nil {
			continue
		}
		candidates, incomplete = append(candidates, i), incomplete || needsOtherRules(modules, part.Rego)
		for name, m := range modules {
			// Policies that share a file must be compiled together, or the file's findings would count twice.
			overlap = overlap || all[name] != nil
			all[name], owner[name] = m, i
		}
	}
	if len(candidates) < 2 {
		return policy.Linkage{}, nil
	}
	if conflict := describeRedefinition(all, owner); conflict != "" {
		return policy.Linkage{Conflict: conflict}, nil
	}
	c := ast.NewCompiler().WithCapabilities(caps)
	c.Compile(all)
	if c.Failed() {
		first := c.Errors[0]
		return policy.Linkage{Conflict: first.Message + " (" + formatPosition(first.Location) + ")"}, nil
	}
	if incomplete || overlap || partsInteract(c, owner) {
		return policy.Linkage{Together: candidates}, nil
	}
	return policy.Linkage{}, nil
}

// needsOtherRules reports whether modules are a library, or lack some of the
// requested namespaces.
func needsOtherRules(modules map[string]*ast.Module, opts policy.RegoOptions) bool {
	opts.AllNamespaces = opts.AllNamespaces || len(opts.Namespaces) == 0
	_, err := chooseRules(modules, opts)
	return err != nil
}

// describeRedefinition describes a name to which two parts give different unconditional
// values. OPA would notice only during evaluation.
func describeRedefinition(modules map[string]*ast.Module, owner map[string]int) string {
	defined := map[string]*ast.Rule{}
	for _, file := range slices.Sorted(maps.Keys(modules)) {
		for _, r := range modules[file].Rules {
			matchesArgs := slices.ContainsFunc(r.Head.Args, (*ast.Term).IsGround)
			if r.Default || r.Head.Value == nil || matchesArgs || !isUnconditional(r) {
				continue
			}
			name := r.Ref().String()
			if first := defined[name]; first != nil && owner[first.Location.File] != owner[file] && first.Head.String() != r.Head.String() {
				return fmt.Sprintf("%s is defined at both %s and %s", name, formatPosition(first.Location), formatPosition(r.Location))
			}
			defined[name] = r
		}
	}
	return ""
}

// isUnconditional reports whether a rule was written without a body.
func isUnconditional(r *ast.Rule) bool {
	return !slices.ContainsFunc(r.Body, func(e *ast.Expr) bool { return e.String() != "true" })
}

// partsInteract reports whether a rule of one policy uses, or makes exceptions for, the rules of another policy that is
// compiled with it.
func partsInteract(c *ast.Compiler, owner map[string]int) (found bool) {
	for file, m := range c.Modules {
		foreign := func(r *ast.Rule) bool { return owner[r.Location.File] != owner[file] }
		found = found || slices.ContainsFunc(c.GetRulesWithPrefix(m.Package.Path.Append(ast.StringTerm("exception"))), foreign)
		for r := range ruleDependencies(c, m.Rules) {
			found = found || foreign(r)
		}
	}
	return found
}
