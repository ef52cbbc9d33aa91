package suite

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
)

// Compare checks a fixture's verdict against its expectation.
func Compare(name string, want Want, v api.Verdict) api.TestedPlan {
	found := Found(v)
	out := api.TestedPlan{
		Name: name, Outcome: api.Passed, Judged: v.Outcome,
		Missing: []string{}, Unexpected: []string{},
	}
	if !want.Matches(v) {
		out.Missing, out.Unexpected = want.subtract(found), found.subtract(want)
		out.Outcome, out.Error, out.Hint = api.Failed, v.Error, v.Hint
	}
	return out
}

// Unproved lists the gaps in a policy's fixtures. They need one plan that the policy refuses and
// one that it passes; onlyWarns means that no rule can deny (docs/reference/testing.md#fixtures).
func Unproved(wants []Want, onlyWarns bool) []string {
	out := []string{}
	refused := slices.ContainsFunc(wants, Want.Refuses)
	switch {
	case onlyWarns && !slices.ContainsFunc(wants, Want.Warns):
		out = append(out, "no test plan that gets a warning")
	case !onlyWarns && !refused:
		out = append(out, "no test plan that is denied")
	}
	if !slices.ContainsFunc(wants, Want.Passes) {
		out = append(out, "no test plan that passes")
	}
	return out
}

// Outcome returns a tested policy's overall outcome. Neither a skipped test nor a surviving mutant
// counts as a pass.
func Outcome(t api.TestedPolicy) api.Outcome {
	if t.Error != "" {
		return api.Errored
	}
	out := api.Passed
	for _, p := range t.Plans {
		out = policy.Worse(out, p.Outcome)
	}
	for _, test := range t.Tests {
		if test.Outcome != api.Passed {
			out = policy.Worse(out, api.Failed)
		}
	}
	if len(t.Untested) > 0 || t.Mutation != nil && len(t.Mutation.Survivors) > 0 {
		out = policy.Worse(out, api.Failed)
	}
	return out
}

// Unready explains why mutation testing is pointless: while a test fails, every mutant appears
// killed (docs/reference/testing.md#mutation-testing). It returns "" if the policy is ready.
func Unready(t api.TestedPolicy) string {
	switch {
	case t.Error != "":
		return "the policy could not be tested"
	case slices.ContainsFunc(t.Plans, func(p api.TestedPlan) bool { return p.Outcome != api.Passed }):
		return "some plans have unexpected results"
	case slices.ContainsFunc(t.Tests, func(r api.RegoTest) bool { return r.Outcome != api.Passed }):
		return "some Rego tests do not pass"
	case len(t.Untested) > 0:
		return "the policy is untested"
	}
	return ""
}

// Overall returns the worst outcome, or errored if there are none.
func Overall(policies []api.TestedPolicy) api.Outcome {
	if len(policies) == 0 {
		return api.Errored
	}
	out := api.Passed
	for _, p := range policies {
		out = policy.Worse(out, p.Outcome)
	}
	return out
}

// OnlyWarns reports whether a Rego policy's rule names show that none denies. Without names it
// cannot be determined.
func OnlyWarns(rules []api.RuleCount) bool {
	for _, r := range rules {
		name := r.Rule[strings.LastIndex(r.Rule, ".")+1:]
		if name != "warn" && !strings.HasPrefix(name, "warn_") {
			return false
		}
	}
	return len(rules) > 0
}
