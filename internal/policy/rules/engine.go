// Package rules loads declarative rules from JSON or YAML and evaluates them
// against a plan (docs/reference/rules.md). It fails closed: a rule that could never fire
// does not load, and an unknown value is a violation unless the rule allows it.
package rules

import (
	"fmt"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/strict"
)

// evaluator names this engine in verdicts. Raise the number when a rule can give a different result
// on the same plan.
const evaluator = "assize-rules/3"

// An Engine evaluates rules files against plans. It is stateless.
type Engine struct{}

var _ policy.Engine = Engine{}

// Language returns [api.Rules].
func (Engine) Language() api.Language { return api.Rules }

// Evaluator is the engine's name and version.
func (Engine) Evaluator() string { return evaluator }

// Check reports all errors in a policy.
func (Engine) Check(src policy.Source) error {
	_, err := Load(src)
	return err
}

// Evaluate runs every rule over the plan, in the order of the files.
func (e Engine) Evaluate(src policy.Source, p *plan.Plan) (api.Verdict, error) {
	loaded, err := e.Prepare(src)
	if err != nil {
		return api.Verdict{}, err
	}
	return loaded.Evaluate(p)
}

// Prepare loads the rules of a policy once.
func (Engine) Prepare(src policy.Source) (policy.Prepared, error) {
	loaded, err := Load(src)
	if err != nil {
		return nil, err
	}
	return policy.PreparedFunc(func(p *plan.Plan) (api.Verdict, error) { return Evaluate(loaded, p), nil }), nil
}

// Literals returns the texts of a policy as its verdicts quote them.
func (Engine) Literals(src policy.Source) (out []string) {
	loaded, _ := Load(src) // a policy that does not load has no findings
	for _, r := range loaded {
		parts := strings.Split(r.Path.String(), "[*]")
		out = append(out, r.Message+": ", r.Message+": "+parts[0], fmt.Sprintf("want %s %s", r.Op, strict.Cut(plan.Quote(r.Value))))
		out = append(out, parts...)
	}
	return out
}

// Evaluate evaluates loaded rules. Findings are in rule order, then plan order. Package policy derives
// the outcome and redacts secrets.
//
// A change counts once in Matched however many rules examined it. Module calls and checks are not
// changes, and count only for their rule.
func Evaluate(loaded []Rule, p *plan.Plan) api.Verdict {
	j := evaluation{plan: p, seen: make([]bool, len(p.Changes)), config: sync.OnceValue(p.Configuration)}
	v := api.Verdict{Rules: make([]api.RuleCount, len(loaded))}
	for i := range loaded {
		v.Rules[i].Rule = loaded[i].ID
		if !loaded[i].selectsStack(p) {
			v.Notes = append(v.Notes, loaded[i].missingTagNotes(p)...)
			continue
		}
		v.Rules[i].Matched = j.run(&loaded[i])
		v.Notes = append(v.Notes, loaded[i].unmatchedPaths(p)...)
		v.Notes = append(v.Notes, loaded[i].missedInstances(p)...)
		v.Notes = append(v.Notes, loaded[i].unpricedNote(p)...)
	}
	for _, seen := range j.seen {
		if seen {
			v.Matched++
		}
	}
	v.Findings, v.Notes = j.findings, append(v.Notes, j.skippedNote()...)
	return v
}

// An evaluation is one evaluation of rules against one plan.
type evaluation struct {
	plan     *plan.Plan
	seen     []bool // by change: a rule examined it
	findings []api.Finding
	config   func() plan.Configuration
	skipped  []string // the unknown arguments that passed only because the rule has "unknown: allow"
}

// run evaluates one rule and returns the number of items examined. It reports all findings, so that
// users need not discover them one apply at a time.
func (j *evaluation) run(r *Rule) int {
	switch r.Check {
	case MaxDeletes:
		return j.maxDeletes(r)
	case MaxMonthlyIncrease:
		return j.maxMonthlyIncrease(r)
	case ModuleSource:
		return j.moduleSource(r)
	case NoInvoke:
		return j.noInvoke(r)
	case ChecksPass:
		return j.checksPass(r)
	case CompletePlan:
		return j.completePlan(r)
	}
	j.checkMoves(r)
	return j.eachChange(r, func(c *plan.Change) {
		violations := r.checkLifecycle(c)
		if r.Op != "" {
			violations = distinctViolations(j.plan, r.findViolations(j.plan, evaluatedAttributes(j.plan, c)))
			if r.AllowUnknown && len(violations) == 0 {
				j.recordSkipped(r, c)
			}
		}
		for _, v := range violations {
			j.addFinding(r, api.Finding{Address: c.Address, Deposed: c.Deposed, Action: c.Label(), Path: v.path}, v.problem)
		}
	})
}

// eachChange calls look for every change that the rule selects and counts them.
func (j *evaluation) eachChange(r *Rule, look func(*plan.Change)) int {
	n := 0
	for i := range j.plan.Changes {
		if c := &j.plan.Changes[i]; r.selectsChange(j.plan, c) {
			n++
			j.seen[i] = true
			look(c)
		}
	}
	return n
}

// addFinding records a finding. Its message gives the rule's advice, then the problem.
func (j *evaluation) addFinding(r *Rule, f api.Finding, problem string) {
	f.Rule, f.Level, f.Positions = r.ID, r.Level, []string{r.Position}
	f.Message = r.Message + ": " + problem
	j.findings = append(j.findings, f)
}
