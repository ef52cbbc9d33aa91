package regoengine

import (
	"fmt"
	"sync"

	"github.com/open-policy-agent/opa/v1/ast"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine/reach"
)

// Compare evaluates a policy on the pruned plan, the whole plan and an empty object. It fails if the
// policy does not compile or OPA panics, as walk does on some objects whose keys another walk found.
// In production that kills the child, and nothing passes.
func Compare(src policy.Source, plans ...*plan.Plan) (seen, whole, nothing []Outcome, err error) {
	c, err := compilePolicy(src)
	if err != nil {
		return nil, nil, nil, err
	}
	defer func() {
		switch r := recover().(type) {
		case nil:
		case panicked:
			err = r
		default:
			panic(r)
		}
	}()
	for _, p := range plans {
		seen = append(seen, c.evaluateOutcome(p, src, c.bindInput(planKeys, policy.Document{}).seen))
		whole = append(whole, c.evaluateOutcome(p, src, &reach.Tree{Whole: true}))
		nothing = append(nothing, c.evaluateOutcome(p, src, &reach.Tree{}))
	}
	return seen, whole, nothing, nil
}

// An Outcome is a policy's result for a plan.
type Outcome struct {
	Findings []api.Finding
	Error    string
}

func (c *compiledPolicy) evaluateOutcome(p *plan.Plan, src policy.Source, seen *reach.Tree) Outcome {
	doc, err := documentFor(nil, src.Run, p)
	if err != nil {
		return Outcome{Error: err.Error()}
	}
	input, err := cachedInput(c.bindInput(planKeys, policy.Document{}).layout, p, doc, seen)
	if err != nil {
		return Outcome{Error: err.Error()}
	}
	findings, err := c.evaluateInput(input)
	if err != nil {
		return Outcome{Error: err.Error()}
	}
	locateFindings(findings, p)
	return Outcome{Findings: findings}
}

// wholeInputs keeps the corpus from decoding every plan again for each policy.
var wholeInputs sync.Map

func cachedInput(l layout, p *plan.Plan, doc policy.Document, seen *reach.Tree) (ast.Value, error) {
	if !seen.Whole {
		return l.convertInput(doc, seen)
	}
	input, _ := wholeInputs.LoadOrStore([2]any{p, fmt.Sprint(l)}, sync.OnceValues(func() (ast.Value, error) { return l.convertInput(doc, seen) }))
	return input.(func() (ast.Value, error))()
}

// A panicked holds the value of an OPA panic.
type panicked struct{ error }

func (c *compiledPolicy) evaluateInput(input ast.Value) ([]api.Finding, error) {
	defer func() {
		if r := recover(); r != nil {
			panic(panicked{fmt.Errorf("OPA panicked: %v", r)})
		}
	}()
	findings, failures, err := c.queryFindings(evaluation{input: input, store: c.store})
	if len(failures) > 0 {
		return nil, explainFailure(&failures[0])
	}
	return findings, err
}

// Seen returns the paths that a policy can read, one per line.
func Seen(src policy.Source) (string, error) {
	c, err := compilePolicy(src)
	if err != nil {
		return "", err
	}
	return c.bindInput(planKeys, policy.Document{}).seen.String(), nil
}

// ConventionBuiltins exports conventionBuiltins.
var ConventionBuiltins = conventionBuiltins
