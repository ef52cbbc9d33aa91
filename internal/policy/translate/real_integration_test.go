//go:build integration

package translate_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// TestRealPlans evaluates every real plan by the rules, by the compiled Rego in
// our engine, by the real opa and by the real conftest.
func TestRealPlans(t *testing.T) {
	t.Parallel()
	plans := realPlans(t)
	for name, text := range map[string]string{"lesson": string(readFile(t, root, "lesson", "rules.json")), "broad": broad} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			src := policySource(api.Rules, "rules.json", text)
			rego, file := compileWithOPA(t, src)
			byConftest, fired := runConftest(t, file, plans), map[string]bool{}
			for path, p := range plans {
				v := policy.Evaluate(engines, src, p)
				for _, f := range v.Findings {
					fired[f.Rule] = true
				}
				if diff := cmp.Diff(comparedLines(v), comparedLines(policy.Evaluate(engines, rego, p))); diff != "" {
					t.Errorf("%s (-rules +rego):\n%s", path, diff)
				}
				if diff := cmp.Diff(shortLines(v), runOPA(t, file, path)); diff != "" {
					t.Errorf("%s (-rules +opa):\n%s", path, diff)
				}
				if diff := cmp.Diff(shortLines(v), byConftest[path]); diff != "" {
					t.Errorf("%s (-rules +conftest):\n%s", path, diff)
				}
			}
			if len(fired) < 10 {
				t.Errorf("only %d rules produced findings: %v", len(fired), fired)
			}
		})
	}
}

// compileWithOPA writes translated rules to a file, and has the real opa check and format it.
func compileWithOPA(t *testing.T, src policy.Source) (policy.Source, string) {
	t.Helper()
	rego, err := asRego(src)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "rules.rego")
	if err := os.WriteFile(file, rego.Files[0].Data, 0o644); err != nil {
		t.Fatal(err)
	}
	run(t, 0, "opa", "check", "--strict", file)
	if diff := run(t, 0, "opa", "fmt", "--diff", file); len(diff) > 0 {
		t.Errorf("opa fmt would change it:\n%s", diff)
	}
	return rego, file
}

// run runs a pinned tool and requires an exit code, or any with -1.
func run(t *testing.T, exit int, name string, args ...string) []byte {
	t.Helper()
	bin, err := tooltest.Join(name)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(bin); err != nil {
		t.Fatalf("no %s at %s: run make tools", name, bin)
	}
	cmd := exec.CommandContext(t.Context(), bin, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if code := cmd.ProcessState.ExitCode(); exit >= 0 && code != exit {
		t.Fatalf("%s %q: exit %d, %v\n%s\n%s", name, args, code, err, out, stderr.Bytes())
	}
	return out
}

// A result is what the compiled policy attaches to a message.
type result struct {
	Msg, Rule, Address, Deposed, Path string
}

func (r result) line(level api.Level) string {
	return fmt.Sprintf("%s %s %s [%s] %s", level, r.Rule, r.Address, r.Deposed, r.Path)
}

// shortLines returns a verdict without the actions, which only Assize knows.
func shortLines(v api.Verdict) []string {
	out := []string{}
	for _, f := range v.Findings {
		out = append(out, result{Rule: f.Rule, Address: f.Address, Deposed: f.Deposed, Path: f.Path}.line(f.Level))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// runOPA evaluates a policy with the real `opa eval`.
func runOPA(t *testing.T, file, plan string) []string {
	t.Helper()
	out := []string{}
	for _, level := range []api.Level{api.Deny, api.Warn} {
		var results []result
		query := fmt.Sprintf("[r | some r in data.main.%s]", level)
		raw := run(t, 0, "opa", "eval", "--strict-builtin-errors", "--format", "raw", "--data", file, "--input", plan, query)
		if err := json.Unmarshal(raw, &results); err != nil {
			t.Fatalf("%v in %s", err, raw)
		}
		for _, r := range results {
			out = append(out, r.line(level))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// runConftest runs the real conftest once for all plans.
func runConftest(t *testing.T, file string, plans map[string]*plan.Plan) map[string][]string {
	t.Helper()
	args := []string{"test", "--parser", "json", "--policy", file, "--output", "json"}
	var checked []struct {
		Filename           string
		Failures, Warnings []struct {
			Metadata result
		}
	}
	raw := run(t, -1, "conftest", slices.AppendSeq(args, maps.Keys(plans))...)
	if err := json.Unmarshal(raw, &checked); err != nil {
		t.Fatalf("%v in %s", err, raw)
	}
	out := map[string][]string{}
	for _, c := range checked {
		lines := []string{}
		for _, f := range c.Failures {
			lines = append(lines, f.Metadata.line(api.Deny))
		}
		for _, w := range c.Warnings {
			lines = append(lines, w.Metadata.line(api.Warn))
		}
		slices.Sort(lines)
		out[c.Filename] = slices.Compact(lines)
	}
	return out
}

// TestRandomPlans evaluates random plans by random rules in the real opa, which
// takes numbers as they are written.
func TestRandomPlans(t *testing.T) {
	t.Parallel()
	for seed := range 3 {
		r := rapid.Custom(randomRound).Example(seed)
		src := policySource(api.Rules, "rules.json", "["+strings.Join(r.Rules, ",")+"]")
		_, file := compileWithOPA(t, src)
		input := filepath.Join(t.TempDir(), "plans.json")
		if err := os.WriteFile(input, []byte("["+strings.Join(r.Plans, ",")+"]"), 0o644); err != nil {
			t.Fatal(err)
		}
		query := `[r | some p in input; r := {"deny": [f | some f in data.main.deny with input as p], "warn": [f | some f in data.main.warn with input as p]}]`
		var all []map[api.Level][]result
		if err := json.Unmarshal(run(t, 0, "opa", "eval", "--strict-builtin-errors", "--format", "raw", "--data", file, "--input", input, query), &all); err != nil {
			t.Fatal(err)
		}
		for i, text := range r.Plans {
			got := []string{}
			for level, results := range all[i] {
				for _, r := range results {
					got = append(got, r.line(level))
				}
			}
			if diff := cmp.Diff(shortLines(policy.Evaluate(engines, src, decodePlan(t, text))), distinctLines(got)); diff != "" {
				t.Errorf("-rules +opa:\n%s\nrules:\n%s\nplan: %s", diff, src.Files[0].Data, text)
			}
		}
	}
}
