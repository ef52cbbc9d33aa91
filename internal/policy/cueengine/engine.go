// Package cueengine evaluates CUE policies: each file must unify with the plan
// document to a concrete value. A required value that is missing, null or unknown
// is a violation. CUE has no time or memory limit of its own, so run untrusted
// policies through package confine.
package cueengine

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

// Version is the CUE evaluator's version. Another version may give different results, so it is
// pinned exactly and recorded in verdicts.
const Version = "v0.17.1"

// An Engine evaluates CUE policies against plans.
type Engine struct{}

// New returns an engine.
func New() Engine { return Engine{} }

// Language is CUE.
func (Engine) Language() api.Language { return api.CUE }

// Evaluator returns the CUE version.
func (Engine) Evaluator() string { return "cue " + Version }

// Check refuses a policy that cannot be used, before any plan is made.
func (Engine) Check(src policy.Source) error {
	_, err := Load(src)
	return err
}

// Evaluate evaluates each file of the policy separately. All must hold.
func (e Engine) Evaluate(src policy.Source, p *plan.Plan) (api.Verdict, error) {
	rules, err := e.Prepare(src)
	if err != nil {
		return api.Verdict{}, err
	}
	return rules.Evaluate(p)
}

// Prepare parses and checks the policy once. Its values are rebuilt for every plan, because an
// evaluator retains everything it has seen (see [document.splitParts]).
func (Engine) Prepare(src policy.Source) (policy.Prepared, error) {
	rules, err := Load(src)
	if err != nil {
		return nil, err
	}
	return policy.PreparedFunc(func(p *plan.Plan) (api.Verdict, error) { return evaluateRules(rules, p) }), nil
}

// prunedDocument returns the document with only the attributes that the prunable rules name.
func prunedDocument(rules []Rule, p *plan.Plan) (*document, error) {
	names := map[string]bool{}
	for _, r := range rules {
		if r.isPrunable() {
			maps.Copy(names, r.mentionedNames())
		}
	}
	d, err := newDocument(p)
	if err != nil {
		return nil, err
	}
	return d, d.pruneFields(names)
}

func evaluateRules(rules []Rule, p *plan.Plan) (api.Verdict, error) {
	if !slices.ContainsFunc(rules, func(r Rule) bool { return r.countMentions("stack") > 0 }) {
		// Omit the stack field if no rule mentions it, because a policy that closes the document would reject that
		// field.
		withoutStack := *p
		withoutStack.Flags.Stack = nil
		p = &withoutStack
	}
	if slices.ContainsFunc(rules, func(r Rule) bool { return r.countMentions("cause") > 0 }) {
		p = p.WithCauses(cmp.Or(p.Flags.Causes, &plan.Causes{}))
	} else {
		p = p.WithCauses(nil) // for the same reason
	}
	full := sync.OnceValues(func() (*document, error) { return newDocument(p) })
	pruned := sync.OnceValues(func() (*document, error) { return prunedDocument(rules, p) })
	v := api.Verdict{}
	matched := map[int]bool{}
	for _, r := range rules {
		load := full
		if r.isPrunable() {
			load = pruned
		}
		doc, err := load()
		if err != nil {
			return api.Verdict{}, err
		}
		doc.mask = p.Redactor(append(policy.StringLiterals(r.data), r.Path))
		o, err := doc.evaluateRule(r)
		if err != nil {
			return api.Verdict{}, err
		}
		v.Findings = append(v.Findings, doc.buildFindings(r, o)...)
		v.Notes = append(v.Notes, doc.authorNotes(r, o)...)
		seen := len(o.matched) + o.others
		if seen == 0 {
			seen = min(o.total, 1) // a violation implies a match
		}
		v.Rules = append(v.Rules, api.RuleCount{Rule: r.Name, Matched: seen})
		for i := range o.matched {
			matched[i] = true
		}
	}
	v.Matched = len(matched)
	return v, nil
}
