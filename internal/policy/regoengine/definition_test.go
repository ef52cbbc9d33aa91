package regoengine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine"
)

func TestFindingsNameTheirDefinition(t *testing.T) {
	const (
		owner  = "deny contains msg if {\n\tsome r in input.resource_changes\n\tmsg := concat(\" \", [r.address, \"owner\"])\n}\n"
		public = "deny contains {\"msg\": \"public\", \"tags\": {1, 2}} if input.resource_changes[_]\n"
	)
	identify := func(rules string) map[string]api.Finding {
		byMessage := map[string]api.Finding{}
		for _, f := range mustEvaluate(t, regoSource("package main\n"+rules), onePlan).Findings {
			byMessage[f.Message] = f
		}
		return byMessage
	}

	// Exceptions store this value, so no release may change it.
	const want = "deny@af05720a"
	for name, rules := range map[string]string{
		"alone":           owner,
		"among others":    public + owner + "deny contains \"never\" if false\n",
		"in other layout": "deny contains msg if { some r in input.resource_changes; # All.\n msg := concat(\" \", [r.address, \"owner\",]) }\n",
		"in Rego v0":      "import future.keywords.in\n" + strings.Replace(owner, " contains msg if", "[msg]", 1),
	} {
		if f := identify(rules)["a.b owner"]; f.Rule != "deny" || f.RuleID != want {
			t.Errorf("%s: got %s and %s, want %s", name, f.Rule, f.RuleID, want)
		}
	}

	both := identify(public + owner)
	if f := both["public"]; f.RuleID == want || !strings.HasSuffix(f.Positions[0], ".rego:2:1") || !strings.HasSuffix(both["a.b owner"].Positions[0], ".rego:3:1") {
		t.Errorf("got %+v", both)
	}
	if f := identify(strings.Replace(owner, "msg :=", "r.mode != \"data\"; msg :=", 1))["a.b owner"]; f.RuleID == want {
		t.Error("an edit of the rule has kept its identity")
	}
	if f := identify(owner + "deny contains \"a.b owner\" if true\n")["a.b owner"]; !strings.Contains(f.RuleID, "+") || len(f.Positions) != 1 {
		t.Errorf("got %+v for one message of two definitions", f)
	}
	named := identify("deny_owner contains \"named\" if true\ndeny contains {\"msg\": \"given\", \"rule\": \"tags\"} if true\n")
	if named["named"].RuleID != "deny_owner" || named["given"].RuleID != "tags" {
		t.Errorf("got %+v for rules with names", named)
	}
}

func TestNoteOnResourcesInModules(t *testing.T) {
	const root = "deny contains r.address if { some r in input.planned_values.root_module.resources; r.type == \"x\" }\n"
	inModules := decodePlan(t, string(estatetest.Plan(t, "data-destroy-database-1")))
	for rules, want := range map[string]bool{
		root: true,
		strings.Replace(root, "input.", "input.plan.", 1):                                            true,
		root + "deny contains m.address if some m in input.planned_values.root_module.child_modules": false,
		"deny contains r.address if { walk(input.planned_values, [_, r]); r.type == \"x\" }":         false,
		"deny contains r.address if { some r in input.resource_changes; r.type == \"x\" }":           false,
	} {
		src := regoSource("package main\n" + rules)
		hasNote := func(v api.Verdict) bool {
			return slices.ContainsFunc(v.Notes, func(note string) bool { return strings.Contains(note, "child_modules") })
		}
		if got := hasNote(policy.Evaluate([]policy.Engine{regoengine.New()}, src, inModules)); got != want || hasNote(mustEvaluate(t, src, onePlan)) {
			t.Errorf("%s: got %v, or a note without modules", rules, got)
		}
	}
}
