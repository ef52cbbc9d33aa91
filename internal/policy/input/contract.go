package input

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Contract is the interface between a policy and its evaluator: the input's shape and the
// decision's path (docs/reference/policy-input.md#fields).
type Contract struct {
	Name         string // assize or stackship
	InputVersion string
	EntryPoint   string // the rule that gives the decision
	Subject      string // the member that names the plan's subject: stack or workspace

	// bare is true if the input has only the fields that the v1 contract specifies.
	bare bool
}

// Package returns the entry point's package without the data prefix: assize.v1.
func (c Contract) Package() string {
	return strings.TrimSuffix(strings.TrimPrefix(c.EntryPoint, "data."), "."+c.Rule())
}

// Rule is the name of the rule that gives the decision.
func (c Contract) Rule() string { return c.EntryPoint[strings.LastIndex(c.EntryPoint, ".")+1:] }

// Assize returns the contract of policies written for Assize.
func Assize() Contract {
	return Contract{Name: "assize", InputVersion: "assize.policy.input/v1", EntryPoint: "data.assize.v1.decision", Subject: "stack"}
}

// Stackship returns the contract of bundles that were written for StackShip.
func Stackship() Contract {
	return Contract{Name: "stackship", InputVersion: "stackship.policy.input/v1", EntryPoint: "data.stackship.v1.decision", Subject: "workspace", bare: true}
}

// Contracts lists every contract, Assize's first.
func Contracts() []Contract { return []Contract{Assize(), Stackship()} }

// ContractNamed finds a contract by its name.
func ContractNamed(name string) (Contract, error) {
	var names []string
	for _, c := range Contracts() {
		if c.Name == name {
			return c, nil
		}
		names = append(names, c.Name)
	}
	return Contract{}, problem.New(api.Invalid, "unknown contract %q", name).WithHint("use %s", strings.Join(names, " or "))
}

// checkExpressible rejects a plan that this contract cannot represent completely
// (docs/reference/policy-input.md#fields).
func (c Contract) checkExpressible(p *plan.Plan) error {
	if c.bare && len(p.Deferred) > 0 {
		return problem.New(api.Invalid, "the plan defers %d changes, which %s cannot represent", len(p.Deferred), c.InputVersion).
			WithHint("use the contract %s", Assize().Name)
	}
	return nil
}

// maxNamed limits the attributes that one note lists.
const maxNamed = 5

// omissionNotes describes what the input lacks, given the attributes removed by value.
func (c Contract) omissionNotes(p *plan.Plan, removed []string) (out []string) {
	if len(removed) > 0 {
		names := strings.Join(removed[:min(len(removed), maxNamed)], ", ")
		if len(removed) > maxNamed {
			names += fmt.Sprintf(" and %d more", len(removed)-maxNamed)
		}
		out = append(out, "the policy sees null in place of unmarked copies of sensitive values in "+names)
	}
	if c.bare && len(p.Invocations) > 0 {
		out = append(out, fmt.Sprintf("%s does not show the actions that this plan invokes; deny them with a no_invoke rule", c.InputVersion))
	}
	return out
}
