// Package regoengine evaluates Rego policies with OPA, in conftest's style
// (docs/reference/rego.md) or under the decision contract (docs/reference/decision.md). Where conftest
// would pass a plan without evaluating it, this package returns an error. It sets
// no resource limits: policy/pool runs it in a limited process.
package regoengine

import (
	"github.com/open-policy-agent/opa/v1/version"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/decision"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Engine evaluates Rego policies. It is stateless: a verdict depends only on the arguments and
// this build's manifest.
type Engine struct{}

// New returns the engine.
func New() Engine { return Engine{} }

// Language implements [policy.Engine].
func (Engine) Language() api.Language { return api.Rego }

// Evaluator names OPA's version, because its releases have changed verdicts,
// and the built-ins that policies may call.
func (Engine) Evaluator() string {
	return "opa/" + version.Version + " capabilities sha256:" + policy.Short(manifestsDigest())
}

// Check implements [policy.Engine]. It runs every check that needs no plan, so that an unusable
// policy is rejected before planning.
func (Engine) Check(src policy.Source) error {
	_, err := compilePolicy(src)
	return err
}

// Contract implements [policy.ContractEngine].
func (Engine) Contract(src policy.Source) (*api.Contract, error) {
	c, err := compilePolicy(src)
	if err != nil {
		return nil, err
	}
	return c.Contract(), nil
}

// Evaluate implements [policy.Engine].
func (e Engine) Evaluate(src policy.Source, p *plan.Plan) (api.Verdict, error) {
	c, err := compilePolicy(src)
	if err != nil {
		return api.Verdict{}, err
	}
	return e.EvaluateWith(c, src, p)
}

// Prepare implements [policy.Preparer].
func (e Engine) Prepare(src policy.Source) (policy.Prepared, error) {
	c, err := compilePolicy(src)
	if err != nil {
		return nil, err
	}
	return policy.PreparedFunc(func(p *plan.Plan) (api.Verdict, error) { return e.EvaluateWith(c, src, p) }), nil
}

// Compile implements [policy.Compiler].
func (Engine) Compile(src policy.Source) (policy.Program, error) {
	c, err := compilePolicy(src)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// EvaluateWith implements [policy.Compiler]. A decision that fails is an errored
// verdict, so that it still names its contract (docs/reference/decision.md#result).
func (Engine) EvaluateWith(program policy.Program, src policy.Source, p *plan.Plan) (v api.Verdict, err error) {
	contract := program.Contract()
	doc, err := documentFor(contract, src.Run, p)
	if err == nil {
		doc.Causes = listCauses(src, p)
		v, err = program.Eval(doc)
	}
	switch {
	case err != nil && contract != nil:
		return api.Verdict{Contract: contract, Outcome: api.Errored, Error: err.Error(), Hint: problem.Hint(err)}, nil
	case err != nil:
		return api.Verdict{}, err
	case contract == nil:
		inferAddresses(v.Findings, p)
		qualifyDefinitions(v.Findings, src)
	default:
		v.Findings = append(v.Findings, hiddenFindings(program, doc, v.Findings)...)
	}
	locateFindings(v.Findings, p)
	v.Contract, v.Matched, v.Notes = contract, len(p.Changes), append(v.Notes, doc.Notes...)
	// Rego cannot tell which changes a rule read, so each rule counts every change as matched. For an empty plan the
	// counts are dropped, because a rule may have read something other than changes.
	for i := range v.Rules {
		v.Rules[i].Matched = v.Matched
	}
	if v.Matched == 0 {
		v.Rules = nil
	}
	return v, nil
}

// locateFindings matches the findings' addresses against the plan. A finding on a module call gets the
// action that rules give it (docs/reference/rules.md#checks). An address that the plan lacks is
// text that the policy made up, perhaps out of a secret; those of the plan must stay as they are,
// byte for byte.
func locateFindings(findings []api.Finding, p *plan.Plan) {
	known := map[string]bool{}
	for _, f := range findings {
		known[f.Address], known[f.Deposed] = false, false
	}
	for _, changes := range [][]plan.Change{p.Changes, p.Deferred} {
		for i := range changes {
			for _, name := range []string{changes[i].Address, changes[i].PreviousAddress, changes[i].Deposed} {
				if found, wanted := known[name]; wanted && !found {
					known[name] = true
				}
			}
		}
	}
	for _, invocation := range p.Invocations {
		known[invocation.Address] = true
	}
	calls := map[string]bool{}
	for _, m := range p.Modules {
		calls[m.Address] = true
	}
	for i := range findings {
		f := &findings[i]
		if calls[f.Address] {
			f.Action = "config"
		} else if !known[f.Address] {
			f.Address = p.Redact(f.Address)
		}
		if !known[f.Deposed] {
			f.Deposed = p.Redact(f.Deposed)
		}
	}
}

// evaluationError returns the error for a policy or plan that yields no result.
func evaluationError(format string, args ...any) *problem.Error {
	return problem.New(api.Invalid, decision.ErrorPrefix+format, args...)
}
