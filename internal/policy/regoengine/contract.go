package regoengine

import (
	"maps"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/types"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/support/problem"
)

// selectContract returns a policy's contract, or nil for conftest's convention. The caller may select one;
// otherwise the policy's declaration applies (docs/reference/decision.md#requirements). An ambiguous
// policy is rejected, since part of it would be silently ignored.
func selectContract(modules map[string]*ast.Module, opts policy.RegoOptions) (*input.Contract, error) {
	present := listNamespaces(modules)
	var found []input.Contract
	for _, c := range input.Contracts() {
		if c.Name == opts.Contract || slices.ContainsFunc(present, func(ns string) bool { return claimsContract(ns, c) }) {
			found = append(found, c)
		}
	}
	switch {
	case opts.Contract != "" && !slices.ContainsFunc(found, func(c input.Contract) bool { return c.Name == opts.Contract }):
		_, err := input.ContractNamed(opts.Contract)
		return nil, evaluationError("%w", err).WithHint("%s", problem.Hint(err))
	case len(found) == 0:
		return nil, nil
	case len(found) > 1:
		return nil, evaluationError("the policy declares two contracts, %s and %s", found[0].Name, found[1].Name).
			WithHint("a policy has one entry point: keep package %s or package %s, and put the other in a policy of its own", found[0].Package(), found[1].Package())
	}
	c := found[0]
	return &c, checkContract(modules, present, c, opts)
}

// claimsContract reports whether namespace is the contract's package, or lies at or below the path of the contract's
// rule.
func claimsContract(namespace string, c input.Contract) bool {
	at := c.Package() + "." + c.Rule()
	return namespace == c.Package() || namespace == at || strings.HasPrefix(namespace, at+".")
}

// checkContract checks a policy for content that its contract forbids or requires
// (docs/reference/decision.md#requirements).
func checkContract(modules map[string]*ast.Module, present []string, c input.Contract, opts policy.RegoOptions) error {
	defined := false
	for _, file := range slices.Sorted(maps.Keys(modules)) {
		m := modules[file]
		if m.RegoVersionSpan().Min() != ast.RegoV1 {
			return evaluationError("%s is in Rego v0, but the contract %s requires v1", file, c.Name).
				WithHint("`opa fmt --write --v0-v1 FILE` rewrites a file in v1: rules need if and contains")
		}
		for _, r := range m.Rules {
			if moduleNamespace(m) != c.Package() || headName(r) != c.Rule() {
				continue
			}
			if len(r.Head.Args) > 0 {
				return evaluationError("%s is a function, but must be a rule (%s)", c.Rule(), formatPosition(r.Location)).WithHint("%s", example)
			}
			defined = true
		}
	}
	if !defined {
		return evaluationError("package %s has no rule %s", c.Package(), c.Rule()).WithHint("%s", example)
	}
	requested, err := chosenPackages(present, opts)
	if err != nil {
		return nil // this policy lacks the requested namespaces, so they are meant for others
	}
	for _, ns := range requested {
		if rules, err := rulesOf(modules, ns); err != nil || len(rules) > 0 {
			return evaluationError("the policy has %s, and conftest's rules in package %s: it must use only one style", c.EntryPoint, ns).
				WithHint("put the rules of package %s in a policy of their own; --namespace and --all-namespaces choose conftest's packages", ns)
		}
	}
	return nil
}

// example is the hint that shows how to write a decision. It has no default value, because a default would turn an
// undefined decision into a pass.
const example = `write decision := {"findings": findings} and findings contains finding if { ... }, which gives an empty set when there is no violation`

// buildDecisionQuery builds the query for the decision.
func (c *compiledPolicy) buildDecisionQuery() error {
	// Reject data at the decision rule's path, because that data would become the decision whenever the rule is
	// undefined.
	var below any = c.data
	path := strings.Split(c.contract.Package(), ".")
	for _, name := range path {
		object, _ := below.(map[string]any)
		if below = object[name]; below == nil {
			break
		}
	}
	if below != nil {
		return evaluationError("a data file sets data.%s, where the contract's package is", c.contract.Package()).
			WithHint("put the data under another key")
	}
	if err := c.setQuery(c.contract.EntryPoint); err != nil {
		return err
	}
	return c.mayDecide()
}

// mayDecide rejects a rule that the type checker proves can never yield a decision.
func (c *compiledPolicy) mayDecide() error {
	t := c.compiler.TypeEnv.GetByRef(ast.MustParseRef(c.contract.EntryPoint))
	switch t.(type) {
	case types.Boolean, types.Number, types.String, types.Null, *types.Array, *types.Set:
		return evaluationError("%s is %s, not an object with findings", c.contract.EntryPoint, typeName(t)).WithHint("%s", example)
	}
	return nil
}

// Contract implements [policy.Program].
func (c *compiledPolicy) Contract() *api.Contract {
	if c.contract == nil {
		return nil
	}
	return &api.Contract{
		Name: c.contract.Name, EntryPoint: c.contract.EntryPoint, InputVersion: c.contract.InputVersion,
		Capabilities: capabilitiesName, CapabilitiesDigest: capabilitiesDigest,
	}
}

// documentFor returns the document that a policy sees: the plan's text, or the
// sanitised input of a contract, whose digest it records in the contract.
func documentFor(contract *api.Contract, run policy.Run, p *plan.Plan) (policy.Document, error) {
	if contract == nil {
		deposed := slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return c.Deposed != "" })
		return policy.Document{JSON: p.Raw, UniqueAddresses: !deposed, Now: run.Now, Cost: p.Cost.Amounts(),
			Stack: p.Flags.Stack, HasModules: hasModuleResources(p)}, nil
	}
	named, err := input.ContractNamed(contract.Name)
	if err != nil {
		return policy.Document{}, err
	}
	in, err := input.Build(named, p, run.Of(p), run.Bounds)
	if err != nil {
		return policy.Document{}, err
	}
	contract.PolicyInput = in.Digest
	copies, err := in.WithCopies(p, run.Of(p))
	return policy.Document{JSON: in.Text, Notes: in.Notes, Copies: copies}, err
}
