package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// An exception may name a Rego rule only as "deny", which unrelated rules share. Such an entry works while only one
// of those rules can report on its addresses (docs/reference/exceptions.md#rego-rules-without-a-name). The rules without findings count
// too. Otherwise an entry whose own rule no longer fires would waive the next rule that does.

// applyExceptions marks a finding with the first exception that covers it, unless the policy already excepted
// it. An entry with the finding's identity takes precedence over one with the shared name.
func applyExceptions(f *api.Finding, exceptions []ExceptionMatcher) {
	if f.Excepted {
		return
	}
	identified := *f
	identified.Rule = f.RuleName()
	f.Exception = findException(identified, exceptions)
	if f.RuleName() != f.Rule {
		if loose := findException(*f, exceptions); loose != nil {
			f.MatchedByName = loose.At
			if f.Exception == nil {
				f.Exception = loose
			}
		}
	}
	f.Excepted = f.Exception != nil
}

func findException(f api.Finding, exceptions []ExceptionMatcher) *api.Exception {
	for _, match := range exceptions {
		if e := match(f); e != nil {
			return e
		}
	}
	return nil
}

// matchDefinitions records, for each rule definition that shares its name with others, the exception entries that would
// cover its findings on the plan p by that name.
func matchDefinitions(v *api.Verdict, p *plan.Plan, exceptions []ExceptionMatcher) {
	if len(exceptions) == 0 {
		return
	}
	v.Definitions = slices.Clone(v.Definitions)
	typesByRule := map[string]map[string][]string{}
	for i := range v.Definitions {
		d := &v.Definitions[i]
		if typesByRule[d.Rule] == nil {
			typesByRule[d.Rule] = typesByEntry(api.Finding{Policy: v.Path, Engine: v.Engine, Rule: d.Rule}, v.Findings, p, exceptions)
		}
		for _, at := range slices.Sorted(maps.Keys(typesByRule[d.Rule])) {
			types := typesByRule[d.Rule][at]
			if d.ResourceType == "" || slices.Contains(types, d.ResourceType) || slices.Contains(types, anyType) {
				d.MatchedByName = append(d.MatchedByName, at)
			}
		}
	}
}

// anyType stands for the resource type of a finding whose address is not one of the plan's changes.
const anyType = ""

// typesByEntry returns, by an entry's position, the types of the resources for which the entry would cover a finding like
// sample. It tries the plan's addresses, no address, and the other addresses that the policy has reported in found.
func typesByEntry(sample api.Finding, found []api.Finding, p *plan.Plan, exceptions []ExceptionMatcher) map[string][]string {
	typeOf := map[string]string{"": anyType}
	for _, f := range found {
		typeOf[f.Address] = anyType
	}
	for i := range p.Changes {
		typeOf[p.Changes[i].Address] = p.Changes[i].Type
	}

	types := map[string][]string{}
	for address, resourceType := range typeOf {
		sample.Address = address
		if e := findException(sample, exceptions); e != nil && !slices.Contains(types[e.At], resourceType) {
			types[e.At] = append(types[e.At], resourceType)
		}
	}
	return types
}

// A ruleSet maps the source position of an exception to the IDs of the rules that it matches by a name that they share,
// such as "deny".
type ruleSet map[string][]string

func (s ruleSet) add(at, ruleID string) {
	if at != "" && !slices.Contains(s[at], ruleID) {
		s[at] = append(s[at], ruleID)
	}
}

// firedByEntry returns, for each exception that uses a shared rule name such as "deny", the rules whose findings it
// matches.
func firedByEntry(verdicts []api.Verdict) ruleSet {
	rules := ruleSet{}
	for _, v := range verdicts {
		for _, f := range v.Findings {
			rules.add(f.MatchedByName, f.RuleID)
		}
	}
	return rules
}

// rulesByEntry returns, for each exception that uses a shared rule name such as "deny", all the rules that it matches,
// whether or not they have findings.
func rulesByEntry(verdicts []api.Verdict) ruleSet {
	rules := firedByEntry(verdicts)
	for _, v := range verdicts {
		for _, d := range v.Definitions {
			for _, at := range d.MatchedByName {
				rules.add(at, d.RuleID)
			}
		}
	}
	return rules
}

// revokeAmbiguous removes the exception from a finding if that exception matches several rules.
func revokeAmbiguous(findings []api.Finding, rules ruleSet) {
	for i, f := range findings {
		if f.Exception != nil && f.Exception.At == f.MatchedByName && len(rules[f.MatchedByName]) > 1 {
			findings[i].Exception, findings[i].Excepted = nil, false
		}
	}
}

// SettleSharedNames updates the verdicts of all policies on one plan. If an exception uses a name that several rules
// share, such as "deny", and matches more than one of them, it is revoked. A note says which rule ID each exception
// with a shared name should use instead.
func SettleSharedNames(verdicts []api.Verdict) {
	rules := rulesByEntry(verdicts)
	fired := firedByEntry(verdicts)
	for i := range verdicts {
		v := &verdicts[i]
		entries := firedByEntry(verdicts[i : i+1])
		if len(entries) == 0 {
			continue
		}
		revokeAmbiguous(v.Findings, rules)
		v.Outcome = Derive(v.Findings)
		for _, at := range slices.Sorted(maps.Keys(entries)) {
			v.Notes = append(v.Notes, describeSharedName(at, rules[at], fired[at]))
		}
	}
}

func describeSharedName(at string, rules, fired []string) string {
	if len(rules) == 1 {
		return fmt.Sprintf("the exception at %s uses a name that other rules can share; so that it waives only this one, change it to rule: %s", at, rules[0])
	}
	return fmt.Sprintf("the exception at %s waives nothing, because it matches several rules; if it was written for %s, change its rule to that", at, strings.Join(fired, " or "))
}
