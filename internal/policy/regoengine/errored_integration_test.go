//go:build integration

package regoengine_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestCouldNotEvaluate covers each case in which conftest passes a plan that it could not evaluate.
// conftest must exit 0, as the manual says, and Assize must not pass the plan
// (docs/concepts/policy.md#differences-from-conftest).
func TestCouldNotEvaluate(t *testing.T) {
	t.Parallel()
	state, err := os.ReadFile(filepath.Join(root, "plans", "tofu1126-state-not-plan.json"))
	if err != nil {
		t.Fatal(err)
	}
	tests := map[string]struct {
		plan, policy string // default to onePlan and plansOnly
		refused      string // the decoder's error, if the plan is invalid
		want         string // in the verdict
		evaluated    bool   // it can be evaluated after all, and is denied
	}{
		"state": {plan: string(state), refused: "state"},
		"{}":    {plan: `{}`, refused: "plan"},
		"[]":    {plan: `[]`, refused: "plan"},
		"same key": {
			plan:    strings.Replace(onePlan, `["delete", "create"]`, `["delete"], "actions": ["no-op"]`, 1),
			refused: "actions",
		},
		"package": {
			policy: "package man\ndeny contains \"x\" if input.resource_changes",
			want:   "could not evaluate: the policy has no package main",
		},
		"complete rule": {
			policy: "package main\ndeny := true",
			want:   "could not evaluate: deny is a boolean, not a set of messages, so it can never fire (policy.rego:2:1)",
		},
		"complete rule with a condition": {
			policy: "package main\ndefault deny := false\ndeny if input.resource_changes",
			want:   "could not evaluate: deny is a boolean, not a set of messages, so it can never fire (policy.rego:2:1)",
		},
		"complete rule of any value": {
			policy: "package main\ndeny := input.resource_changes[0].address",
			want:   "could not evaluate: deny is a string for this plan, not a set of messages (policy.rego:2:1)",
		},
		"partial object": {
			policy: "package main\ndeny[k] := v if some k, v in input",
			want:   "could not evaluate: deny is an object, not a set of messages, so it can never fire (policy.rego:2:1)",
		},
		"nested name": {
			policy: "package main\ndeny.sizes contains \"x\"\nwarn contains \"y\" if false",
			want:   "could not evaluate: deny.sizes is not a set of messages, so it can never fire (policy.rego:2:1)",
		},
		"undefined": {
			policy: "package main\ndeny := [\"x\"] if input.resource_drift",
			want:   "could not evaluate: deny is undefined for this plan (policy.rego:2:1)",
		},
		"deny__x": {
			policy: "package main\ndeny__x contains \"x\"",
			want:   "could not evaluate: rule deny__x can never fire (policy.rego:2:1)",
		},
		"deny_": {
			policy: "package main\ndeny_ contains \"x\"\nwarn contains \"y\" if false",
			want:   "could not evaluate: rule deny_ can never fire (policy.rego:2:1)",
		},
		"Deny": {
			policy: "package main\nDeny contains \"x\"\nwarn contains \"y\" if false",
			want:   "could not evaluate: rule Deny can never fire (policy.rego:2:1)",
		},
		"denyAll": {
			policy: "package main\ndenyAll contains \"x\"\nwarn contains \"y\" if false",
			want:   "could not evaluate: nothing uses denyAll, so it can never fire (policy.rego:2:1)",
		},
		"built-in": {
			policy: "package main\ndeny contains \"x\" if {\n\tsome rc in input.resource_changes\n\tto_number(rc.change.after.name) > 5\n}",
			want:   "could not evaluate: to_number failed on a value of a.b (policy.rego:4:2)",
		},
		"built-in of another type": {
			policy: "package main\ndeny contains \"x\" if startswith(input.resource_changes[0].change.after.size, \"9\")",
			want:   "could not evaluate: startswith failed on a value of a.b (policy.rego:2:22)",
		},
		"look-ahead": {
			policy: "package main\ndeny contains \"x\" if regex.match(`^(?!prod)`, input.resource_changes[0].address)",
			want:   "could not evaluate: error parsing regexp: invalid or unsupported Perl syntax: `(?!` (policy.rego:2:22)",
		},
		"number": {
			policy:    "package main\ndeny contains \"big\" if input.resource_changes[0].change.after.size > 9007199254740992",
			evaluated: true,
		},
		"element": {
			policy: "package main\ndeny contains 42 if input.resource_changes",
			want:   "could not evaluate: deny contains a number instead of a message (policy.rego:2:1)",
		},
		"empty message": {
			policy: "package main\ndeny contains \"\" if input.resource_changes",
			want:   "could not evaluate: deny contains an empty message (policy.rego:2:1)",
		},
		"names that differ in case": {
			policy:    "package main\ndeny_a contains \"x\" if false\ndeny_A contains \"y\" if input.resource_changes",
			evaluated: true,
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if tt.plan == "" {
				tt.plan = onePlan
			}
			if tt.policy == "" {
				tt.policy = plansOnly
			}
			if exit := conftestExit(t, tt.plan, tt.policy); exit != 0 {
				t.Errorf("conftest exits %d: it no longer passes this case", exit)
			}
			p, err := plan.Decode([]byte(tt.plan))
			if tt.refused != "" {
				if err == nil || !strings.Contains(err.Error(), tt.refused) || problem.Hint(err) == "" {
					t.Errorf("error %v (hint: %s), want one about %q", err, problem.Hint(err), tt.refused)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			v := policy.Evaluate([]policy.Engine{regoengine.New()}, regoSource(tt.policy), p)
			want := api.Errored
			if tt.evaluated {
				want = api.Failed
			}
			if v.Outcome != want || v.Error != tt.want {
				t.Errorf("%s %s %v\nwant %s", v.Outcome, v.Error, v.Findings, tt.want)
			}
			if !tt.evaluated && v.Hint == "" {
				t.Error("no hint")
			}
		})
	}
}

// conftestExit writes a plan and a policy and has conftest evaluate them.
func conftestExit(t *testing.T, plan, policy string) int {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"plan.json": plan, "policy.rego": policy} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, exit := runConftest(t, "--policy", filepath.Join(dir, "policy.rego"), filepath.Join(dir, "plan.json"))
	return exit
}
