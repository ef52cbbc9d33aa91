package regoengine_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine"
)

// onePlan has one change, which deletes a bucket and holds a number that a
// float64 cannot.
const onePlan = `{"format_version": "1.2", "terraform_version": "1.12.6", "resource_changes": [
	{"address": "a.b", "mode": "managed", "type": "a", "name": "b", "change": {"actions": ["delete", "create"],
	 "before": null, "after": {"name": "not a number", "size": 9007199254740993}, "after_unknown": {}}}]}`

// plansOnly is the policy for the cases with an invalid plan.
const plansOnly = `package main
deny contains rc.address if { some rc in input.resource_changes; "delete" in rc.change.actions }`

// TestUnused checks that a set with a rule-like name is accepted as long as something uses it.
func TestUnused(t *testing.T) {
	t.Parallel()
	p, err := plan.Decode([]byte(onePlan))
	if err != nil {
		t.Fatal(err)
	}
	const unused = "could not evaluate: nothing uses "
	for text, want := range map[string]string{
		"violations[msg] { msg := \"x\" }\nwarn[msg] { msg := \"y\"; false }":                                 unused + "violations",
		"denyAll contains \"x\" if denyAll\nwarn contains \"y\" if false":                                     "rule data.main.denyAll is recursive",
		"warning contains \"x\"\nwarn contains \"y\" if count(data.lib.warning) < 0":                          unused + "warning",
		"denyAll contains \"x\"\ndeny contains msg if some msg in denyAll":                                    "",
		"denyAll contains \"x\"\ndeny contains msg if denyAll[msg]":                                           "",
		"denyAll contains \"x\"\ndeny contains msg if { some k; some msg in data.main[k]; k == \"denyAll\" }": "recursive",
		"warnings contains \"x\"\ndeny contains \"y\" if data.main[\"warnings\"]":                             "",
		"denied contains \"x\"\ndeny contains \"y\" if false":                                                 "",
		"denyAll := {\"a\"}\ndeny contains \"y\" if false":                                                    "",
		"denyListed(x) if x\ndeny contains \"y\" if false":                                                    "",
	} {
		v := policy.Evaluate([]policy.Engine{regoengine.New()}, regoSource("package main\n"+text), p)
		if (v.Error == "") != (want == "") || !strings.Contains(v.Error, want) {
			t.Errorf("%s: %s %s, want %s", text, v.Outcome, v.Error, want)
		}
	}
}

// regoSource returns a policy of several files, the first one policy.rego.
func regoSource(texts ...string) policy.Source {
	src := policy.Source{Path: "policy", Language: api.Rego}
	for i, text := range texts {
		name := "policy.rego"
		if i > 0 {
			name = fmt.Sprintf("policy%d.rego", i)
		}
		src.Files = append(src.Files, policy.File{Name: name, Data: []byte(text)})
	}
	return src
}

// TestRefusedPolicies covers policies that conftest also rejects, or cannot be given.
func TestRefusedPolicies(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		src  policy.Source
		want string
	}{
		"no file": {
			policy.Source{Language: api.Rego},
			"could not evaluate: the policy contains no Rego file",
		},
		"no Rego file": {
			policy.Source{Language: api.Rego, Files: []policy.File{{Name: "data.json", Data: []byte("{}")}}},
			"could not evaluate: the policy contains no Rego file",
		},
		"tests only": {
			policy.Source{Language: api.Rego, Files: []policy.File{{Name: "a_test.rego", Data: []byte("package main\ndeny contains 1")}}},
			"could not evaluate: the policy contains only tests",
		},
		"empty file": {regoSource(""), "could not evaluate: empty module (policy.rego)"},
		"no rule": {
			regoSource("package main\ndenied contains \"x\""),
			"could not evaluate: package main has no deny, violation or warn rule",
		},
		"one of two packages": {
			policy.Source{Language: api.Rego, Files: regoSource(plansOnly).Files, Rego: policy.RegoOptions{Namespaces: []string{"main", "network"}}},
			"could not evaluate: the policy has no package network",
		},
		"no package of a pattern": {
			policy.Source{Language: api.Rego, Files: regoSource(plansOnly).Files, Rego: policy.RegoOptions{Namespaces: []string{"team.*"}}},
			`could not evaluate: no package matches "team.*"`,
		},
		"no rule in any package": {
			policy.Source{Language: api.Rego, Files: regoSource("package a\nb := 1").Files, Rego: policy.RegoOptions{AllNamespaces: true}},
			"could not evaluate: no package has a deny, violation or warn rule",
		},
		"function": {
			regoSource("package main\ndeny_x(y) := y\ndeny contains \"x\" if false"),
			"could not evaluate: deny_x is a function, so it can never fire (policy.rego:2:1)",
		},
		"if without contains": {
			regoSource("package main\ndeny[msg] if msg := \"x\""),
			"could not evaluate: deny[msg] is not a set of messages, so it can never fire (policy.rego:2:1)",
		},
		"v1 syntax": {
			regoSource("package main\n\ndeny contains msg if {\n\tmsg := \n}"),
			"could not evaluate: unexpected } token (policy.rego:5:1)",
		},
		"v0 syntax": {
			regoSource("package main\ndeny[msg] {\n\tmsg := \n}"),
			"could not evaluate: unexpected } token (policy.rego:4:1)",
		},
		"unsafe variable": {
			regoSource("package main\ndeny contains msg if x == 1"),
			"could not evaluate: var msg is unsafe (policy.rego:2:15)",
		},
		"conftest's file": {
			regoSource("package main\ndeny contains \"x\" if data.conftest.file.name == \"plan.json\""),
			"could not evaluate: data.conftest.file is not available (policy.rego:2:22)",
		},
		"object without msg": {
			regoSource("package main\ndeny contains {\"message\": \"x\"}"),
			"could not evaluate: deny contains an object without a string msg (policy.rego:2:1)",
		},
		"conflict": {
			regoSource("package main\nx := 1 if input.resource_changes\nx := 2 if input.resource_changes\ndeny contains \"x\" if x == 1"),
			"could not evaluate: rule data.main.x produced conflicting values (policy.rego:3:1)",
		},
		"shape": {
			policy.Source{Language: api.Rego, Files: regoSource(plansOnly).Files, Rego: policy.RegoOptions{InputShape: "pulumi"}},
			`could not evaluate: unknown input shape "pulumi"`,
		},
		"data that must be an object": {
			policy.Source{Language: api.Rego, Files: regoSource(plansOnly).Files, Rego: policy.RegoOptions{Data: []policy.File{{Name: "a.json", Data: []byte("[]")}}}},
			"could not evaluate: data file a.json must contain an object",
		},
		"data twice": {
			policy.Source{Language: api.Rego, Files: regoSource(plansOnly).Files, Rego: policy.RegoOptions{Data: []policy.File{
				{Name: "a.json", Data: []byte(`{"x": {"y": 1}}`)}, {Name: "x/b.yaml", Data: []byte("y: 2")}}}},
			"could not evaluate: data file x/b.yaml sets data.x.y, which another file sets too",
		},
	}
	p := decodePlan(t, onePlan)
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := policy.Evaluate([]policy.Engine{regoengine.New()}, tt.src, p)
			if v.Outcome != api.Errored || v.Error != tt.want {
				t.Errorf("%s %s\nwant %s", v.Outcome, v.Error, tt.want)
			}
		})
	}
}

func decodePlan(t testing.TB, text string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return p
}
