//go:build integration

package cueengine_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/cueengine"
)

// TestRealPlans evaluates the manual's policies on real plans, and checks that no canary leaks.
func TestRealPlans(t *testing.T) {
	t.Parallel()
	for path, p := range cueengine.RealPlans(t, "plans") {
		for _, text := range append(leaks, "summary: destroy: 0", `changes: [...{action: !="delete"}]`, `changes: [...{type: string, if type == "terraform_data" {after: input: "x"}}]`) {
			v := evaluatePolicy(policySource("p.cue", text), p)
			if v.Outcome == api.Errored && !strings.HasPrefix(v.Error, "policy p.cue cannot be used") {
				t.Errorf("%s, %s: %s", path, text, v.Error)
			}
			for _, line := range verdictLines(v) {
				if strings.Contains(line, "CANARY") {
					t.Errorf("%s, %s: %s", path, text, line)
				}
			}
		}
	}
}
