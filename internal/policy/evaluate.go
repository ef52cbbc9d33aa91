package policy

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/decision"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An ExceptionMatcher returns the exception that covers a finding, or nil. It sees the finding before
// redaction, and may be called concurrently.
type ExceptionMatcher func(api.Finding) *api.Exception

// Evaluate evaluates one policy against one plan. It always returns a verdict: if the engine fails,
// panics or returns an inconsistent result, the verdict is errored
// (docs/concepts/policy.md#outcomes), and no exception applies.
func Evaluate(engines []Engine, src Source, p *plan.Plan, exceptions ...ExceptionMatcher) api.Verdict {
	e := findEngine(engines, src.Language)
	return newVerdict(e, src, src.Digest(), p, exceptions, func() (api.Verdict, error) {
		if e == nil {
			return api.Verdict{}, noEngine(src.Language)
		}
		return e.Evaluate(src, src.Run.describeStack(p))
	})
}

// newVerdict converts an engine's result to a verdict. All verdicts go through it.
func newVerdict(e Engine, src Source, digest string, p *plan.Plan, exceptions []ExceptionMatcher, evaluate func() (api.Verdict, error)) (v api.Verdict) {
	defer func() {
		if recover() != nil {
			v = erroredVerdict(src, digest, panicError(src.Language))
		}
		v.Input = p.Digest
		scrubber{plan: p, src: src, engine: e}.scrubVerdict(&v)
		v = Withhold(v, src.Run.From.Secrets)
		scrubEncoded(&v, p)
	}()
	v, err := evaluate()
	if err != nil {
		v = erroredVerdict(src, digest, err)
		if e != nil {
			v.Evaluator = e.Evaluator()
		}
		return v
	}
	return completeVerdict(v, src, digest, e, p, exceptions)
}

// Check returns an error if a policy cannot be evaluated against any plan.
func Check(engines []Engine, src Source) (err error) {
	defer func() {
		if recover() != nil {
			err = panicError(src.Language)
		}
	}()
	e := findEngine(engines, src.Language)
	if e == nil {
		return noEngine(src.Language)
	}
	return e.Check(src)
}

// Errored returns the verdict of a policy that failed to evaluate.
func Errored(src Source, err error) api.Verdict { return erroredVerdict(src, src.Digest(), err) }

func erroredVerdict(src Source, digest string, err error) api.Verdict {
	v := api.Verdict{
		Path: src.Path, Engine: src.Language, Enforcement: effectiveEnforcement(src),
		Outcome: api.Errored, Error: err.Error(), Hint: problem.Hint(err),
		Rules: []api.RuleCount{}, Notes: []string{},
	}
	if len(src.Files) > 0 {
		v.Digest = digest
	}
	if src.Bundle != nil {
		v.Bundle = src.Bundle.Digest
	}
	return v
}

func findEngine(engines []Engine, lang api.Language) Engine {
	for _, e := range engines {
		if e.Language() == lang {
			return e
		}
	}
	return nil
}

// effectiveEnforcement returns the policy's enforcement level, which defaults to the strictest.
func effectiveEnforcement(src Source) api.Enforcement {
	if src.Enforcement == "" {
		return api.HardMandatory
	}
	return src.Enforcement
}

// completeVerdict fills in the fields common to all engines' verdicts, and derives the outcome from the
// findings so that the two cannot contradict each other.
func completeVerdict(v api.Verdict, src Source, digest string, e Engine, p *plan.Plan, exceptions []ExceptionMatcher) api.Verdict {
	v.Path, v.Engine, v.Evaluator = src.Path, src.Language, e.Evaluator()
	v.Digest, v.Enforcement = digest, effectiveEnforcement(src)
	if b := src.Bundle; b != nil {
		v.Bundle = b.Digest
		if b.Evaluator != "" && b.Evaluator != e.Evaluator() {
			v.Notes = append(v.Notes, fmt.Sprintf("the bundle was checked by %s when it was built", b.Evaluator))
		}
	}
	if v.Outcome == api.Errored {
		return v
	}
	if src.Language == api.CUE {
		v.Findings = expandOverflow(v.Findings)
	}
	labels := sync.OnceValue(func() map[[2]string]string { return actionLabels(p) })
	for i := range v.Findings {
		f := &v.Findings[i]
		f.Policy, f.Engine = src.Path, src.Language
		if f.Action == "" {
			f.Action = labels()[[2]string{f.Address, f.Deposed}]
		}
		applyExceptions(f, exceptions)
	}
	matchDefinitions(&v, p, exceptions)
	revokeAmbiguous(v.Findings, rulesByEntry([]api.Verdict{v}))
	if src.Language == api.CUE {
		v.Findings = capFindings(v.Findings)
	}
	if err := decision.CheckCount(v.Findings); err != nil && v.Contract != nil {
		v.Outcome, v.Error, v.Hint, v.Findings = api.Errored, err.Error(), problem.Hint(err), nil
		return v
	}
	v.Outcome = Derive(v.Findings)
	for _, r := range v.Rules {
		if r.Matched == 0 {
			v.Notes = append(v.Notes, IdleNote(r.Rule))
		}
	}
	return v
}

// IdleNote returns the note for a rule that selected nothing.
func IdleNote(rule string) string { return "rule " + rule + " looked at nothing in this plan" }

// StrictNotePrefix marks a note that comes from the strict mode of Rego, and so says nothing about the plan.
// Verdicts store their notes as plain text, so the prefix never changes.
const StrictNotePrefix = "strict Rego: "

// Derive returns the outcome of findings: failed if any deny has no exception.
func Derive(findings []api.Finding) api.Outcome {
	for _, f := range findings {
		if f.Level == api.Deny && !f.Excepted {
			return api.Failed
		}
	}
	return api.Passed
}

// actionLabels indexes the plan's actions by address and deposed key.
func actionLabels(p *plan.Plan) map[[2]string]string {
	labels := make(map[[2]string]string, len(p.Changes))
	for i := range p.Invocations {
		labels[[2]string{p.Invocations[i].Address}] = p.Invocations[i].Label()
	}
	for i := range p.Changes {
		c := &p.Changes[i]
		labels[[2]string{c.Address, c.Deposed}] = c.Label()
	}
	return labels
}

// policyTexts returns, as JSON, all text in a verdict that a policy or its exceptions control.
func policyTexts(v api.Verdict) []byte {
	findings := make([]any, len(v.Findings))
	for i, f := range v.Findings {
		findings[i] = []any{f.Rule, f.Title, f.Address, f.Deposed, f.Path, f.Message, f.Positions, f.Details, f.Exception}
	}
	// If encoding fails, text is empty and cannot be searched for secrets, so [input.Canaries.Refuse] rejects it.
	text, _ := json.Marshal(map[string]any{"findings": findings, "notes": v.Notes, "rules": v.Rules, "error": []string{v.Error, v.Hint}})
	return text
}

// Withhold replaces a verdict that contains a declared secret with an errored one
// (docs/reference/decision.md#verdicts). It keeps the fields that did not come from the policy.
func Withhold(v api.Verdict, secrets input.Canaries) api.Verdict {
	if len(secrets) == 0 {
		return v
	}
	what := "the policy result"
	if v.Engine == api.Exceptions {
		what = "the exceptions file"
	}
	err := secrets.Refuse(what, policyTexts(v))
	if err == nil {
		return v
	}
	return api.Verdict{
		Path: v.Path, Digest: v.Digest, Bundle: v.Bundle, Engine: v.Engine, Evaluator: v.Evaluator, Contract: v.Contract,
		Enforcement: v.Enforcement, Input: v.Input, Outcome: api.Errored, Error: err.Error(), Hint: problem.Hint(err),
		Rules: []api.RuleCount{}, Notes: []string{},
	}
}

// Short returns the first twelve digits of a digest, for display.
func Short(digest string) string {
	hex := strings.TrimPrefix(digest, "sha256:")
	return hex[:min(12, len(hex))]
}
