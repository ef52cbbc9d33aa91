package gate_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestApprovalRuleValidate(t *testing.T) {
	for _, tc := range []struct {
		name  string
		rule  gate.ApprovalRequirement
		valid bool
	}{
		{name: "the zero rule", valid: true},
		{name: "at the limits", rule: gate.ApprovalRequirement{Required: 10, Teams: make([]string, 50), NoSelfApproval: true}, valid: true},
		{name: "a negative count", rule: gate.ApprovalRequirement{Required: -1}},
		{name: "too many approvals", rule: gate.ApprovalRequirement{Required: 11}},
		{name: "too many teams", rule: gate.ApprovalRequirement{Required: 1, Teams: make([]string, 51)}},
		{name: "teams need a count", rule: gate.ApprovalRequirement{Teams: []string{"ops"}}},
		{name: "forbidding self-approval needs a count", rule: gate.ApprovalRequirement{NoSelfApproval: true}},
	} {
		if err := tc.rule.Validate(); (err == nil) != tc.valid {
			t.Errorf("%s: got %v", tc.name, err)
		}
	}
}

func TestApprovalRuleEqual(t *testing.T) {
	rule := gate.ApprovalRequirement{Teams: []string{"a", "b"}}
	if !rule.Equal(gate.ApprovalRequirement{Teams: []string{"b", "a"}}) {
		t.Error("the order of the teams matters")
	}
	for i := range reflect.TypeOf(rule).NumField() {
		other := rule
		if name := changeField(reflect.ValueOf(&other).Elem(), i); rule.Equal(other) {
			t.Errorf("%s is not compared", name)
		}
	}
}

func TestDecideOnApprovals(t *testing.T) {
	for _, tc := range []struct {
		name    string
		change  func(*gate.Review)
		allowed bool
	}{
		{name: "an eligible user approves", change: func(*gate.Review) {}, allowed: true},
		{name: "the approver may no longer apply", change: func(r *gate.Review) { r.Approvers, r.Rule.Teams = nil, nil }},
		{name: "the approval is of another plan", change: func(r *gate.Review) { r.Approvals[0].Plan = fakeDigest("f") }},
		{name: "the approval is of other results", change: func(r *gate.Review) { r.Approvals[0].Composition = "" }},
		{name: "auto-apply is no approval", change: func(r *gate.Review) { r.Approvals[0].Automatic = true }},
		{name: "auto-apply confirms", change: func(r *gate.Review) { r.Approvals[0].Automatic, r.Rule = true, gate.ApprovalRequirement{} }, allowed: true},
		{name: "a token cannot approve", change: func(r *gate.Review) { r.Approvals[0].By.Kind = identity.Bearer }},
		{name: "self-approval is forbidden", change: func(r *gate.Review) { r.Authors[0] = "bob" }},
		{name: "self-approval is allowed", change: func(r *gate.Review) { r.Authors[0], r.Rule.NoSelfApproval = "bob", false }, allowed: true},
		{name: "the approver is in another team", change: func(r *gate.Review) { r.Rule.Teams[0] = "dba" }},
		{name: "any team may approve", change: func(r *gate.Review) { r.Rule.Teams = nil }, allowed: true},
		{name: "a user counts once", change: func(r *gate.Review) { r.Rule.Required, r.Approvals = 2, slices.Repeat(r.Approvals, 2) }},
		{name: "a rollout holds the run", change: func(r *gate.Review) { r.Held = true }},
		{name: "the zero rule needs a confirmation", change: func(r *gate.Review) { *r = gate.Review{} }},
	} {
		f := overriddenFacts(t)
		f.Verdicts[1].Findings = nil // as a server stores them
		bob := identity.Principal{Kind: identity.Person, ID: "bob"}
		f.Review = &gate.Review{
			Rule:      gate.ApprovalRequirement{Required: 1, Teams: []string{"ops"}, NoSelfApproval: true},
			Authors:   []string{"ann"},
			Approvals: []gate.Approval{{By: bob, Plan: f.Now.Plan, Composition: f.Warrant.Composition.Digest}},
			Approvers: map[string][]string{"bob": {"ops"}},
		}
		tc.change(f.Review)
		d := gate.Decide(f)
		if d.Allowed() != tc.allowed || d.Violation() || problem.HasNotice(d.Refusals(), gate.HeldByRollout) != f.Review.Held {
			t.Errorf("%s: allowed %t, violation %t: %s", tc.name, d.Allowed(), d.Violation(), refusalMessages(d))
		}
	}
}

func TestTokenConfirmsRunWithoutRuleOrPolicies(t *testing.T) {
	token := identity.Principal{Kind: identity.Bearer, ID: "ci"}
	r := gate.Review{Approvals: []gate.Approval{{By: token, Plan: testBinding().Plan}}, Approvers: map[string][]string{"ci": nil}}
	if _, confirmed := r.Count(issueWarrant(t)); !confirmed || r.Ineligible(token) != "" {
		t.Errorf("confirmed %t, ineligible %q", confirmed, r.Ineligible(token))
	}
}

func TestServerRefusesSoftFailureOutsideTheWarrant(t *testing.T) {
	for _, w := range []api.Warrant{issueWarrant(t), issueWarrant(t, newVerdict(api.Passed, api.Advisory))} {
		f := overriddenFacts(t)
		f.Warrant, f.Review, f.Overrides = w, &gate.Review{}, nil
		if d := gate.Decide(f); !problem.HasNotice(d.Refusals(), gate.OverrideMissing) {
			t.Errorf("with %d recorded verdicts: %s", len(w.Verdicts), refusalMessages(d))
		}
	}
}
