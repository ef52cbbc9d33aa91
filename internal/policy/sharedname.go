package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// An exception may name a Rego rule only as "deny", which unrelated rules share. Such an entry works while
// the findings that it matches come from one rule (docs/reference/exceptions.md#rego-rules-without-a-name).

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

// rulesByEntry returns the identities of the rules that each entry with a shared name matches, by the entry's position.
func rulesByEntry(verdicts []api.Verdict) map[string][]string {
	rules := map[string][]string{}
	for _, v := range verdicts {
		for _, f := range v.Findings {
			if at := f.MatchedByName; at != "" && !slices.Contains(rules[at], f.RuleID) {
				rules[at] = append(rules[at], f.RuleID)
			}
		}
	}
	return rules
}

// revokeAmbiguous takes back the exceptions of entries that match several rules.
func revokeAmbiguous(findings []api.Finding, rules map[string][]string) {
	for i, f := range findings {
		if f.Exception != nil && f.Exception.At == f.MatchedByName && len(rules[f.MatchedByName]) > 1 {
			findings[i].Exception, findings[i].Excepted = nil, false
		}
	}
}

// SettleSharedNames updates the verdicts of all policies on one plan. It takes back the exceptions that match several
// rules, and notes what each entry with a shared name should say instead.
func SettleSharedNames(verdicts []api.Verdict) {
	rules := rulesByEntry(verdicts)
	for i := range verdicts {
		v := &verdicts[i]
		entries := rulesByEntry(verdicts[i : i+1])
		if len(entries) == 0 {
			continue
		}
		revokeAmbiguous(v.Findings, rules)
		v.Outcome = Derive(v.Findings)
		for _, at := range slices.Sorted(maps.Keys(entries)) {
			v.Notes = append(v.Notes, describeSharedName(at, rules[at]))
		}
	}
}

func describeSharedName(at string, rules []string) string {
	if len(rules) == 1 {
		return fmt.Sprintf("the exception at %s uses a name that other rules can share; so that it waives only this one, change it to rule: %s", at, rules[0])
	}
	return fmt.Sprintf("the exception at %s waives nothing, because it matches several rules; change its rule to one of %s", at, strings.Join(rules, ", "))
}
