//go:build integration

package cueengine_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// TestRealPlans evaluates the manual's policies on real plans, and checks that no canary leaks.
func TestRealPlans(t *testing.T) {
	t.Parallel()
	evaluated := 0
	for _, path := range globFiles(t, "../../../testdata/plans/*.json") {
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		p, err := plan.Decode(raw)
		if err != nil {
			continue // a state, an errored plan
		}
		evaluated++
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
	if evaluated < 10 {
		t.Errorf("only %d plans were evaluated", evaluated)
	}
}

func globFiles(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("nothing at %s: %v", pattern, err)
	}
	return paths
}
