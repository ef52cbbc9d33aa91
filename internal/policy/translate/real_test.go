package translate_test

import (
	gocmp "cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

// realPlans returns the valid plans of both tools, and the example plan.
func realPlans(t testing.TB) map[string]*plan.Plan {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(root, "plans", "*.json"))
	if err != nil {
		t.Fatal(err)
	}
	plans := map[string]*plan.Plan{}
	for _, path := range append(paths, filepath.Join(root, "lesson", "plan.json"), filepath.Join(root, "lesson", "plan-clean.json")) {
		if p, err := plan.Decode(readFile(t, path)); err == nil {
			plans[path] = p
		}
	}
	if len(plans) < 18 {
		t.Fatalf("only %d plans can be evaluated", len(plans))
	}
	return plans
}

// broad are rules that match the real plans and use every operator and check. All translate to CUE.
const broad = `[
	{"id": "b-exists", "level": "deny", "path": "input", "op": "exists", "message": "m"},
	{"id": "b-id", "level": "deny", "path": "id", "op": "absent", "message": "m"},
	{"id": "b-eq", "level": "deny", "path": "input", "op": "eq", "value": "x", "message": "m"},
	{"id": "b-ne", "level": "deny", "path": "triggers_replace", "op": "ne", "value": "v1", "unknown": "allow", "message": "m"},
	{"id": "b-in", "level": "deny", "path": "file_permission", "op": "in", "value": ["0644", 5, true], "message": "m"},
	{"id": "b-not-in", "level": "deny", "path": "[*]", "op": "not_in", "value": ["0777", 7], "message": "m"},
	{"id": "b-matches", "level": "deny", "path": "input.name", "op": "matches", "value": "^[a-z]+$", "message": "m"},
	{"id": "b-not-matches", "level": "deny", "path": "filename", "op": "not_matches", "value": "tmp", "message": "m"},
	{"id": "b-lte", "level": "deny", "path": "input.n", "op": "lte", "value": 5, "message": "m"},
	{"id": "b-gt", "level": "deny", "path": "input.list[*]", "op": "gt", "value": 1, "message": "m"},
	{"id": "b-each", "level": "deny", "path": "input[*]", "op": "exists", "message": "m"},
	{"id": "b-first", "level": "deny", "path": "input[0]", "op": "exists", "message": "m"},
	{"id": "b-gone", "level": "deny", "path": "input", "op": "eq", "value": "x", "actions": ["delete", "forget", "create"], "message": "m"},
	{"id": "b-data", "level": "deny", "mode": ["data", "ephemeral"], "path": "id", "op": "exists", "message": "m"},
	{"id": "b-delete", "level": "deny", "check": "no_delete", "address": ["*.db*", "terraform_data.*[*"], "message": "m"},
	{"id": "b-replace", "level": "deny", "check": "no_replace", "type": "terraform_*", "message": "m"},
	{"id": "b-forget", "level": "deny", "check": "no_forget", "message": "m"},
	{"id": "b-import", "level": "deny", "check": "no_import", "message": "m"},
	{"id": "b-few", "level": "deny", "check": "max_deletes", "value": 1, "message": "m"},
	{"id": "b-sources", "level": "deny", "check": "module_source", "address": "module.*", "value": ["^registry", "^git"], "message": "m"},
	{"id": "b-checks", "level": "deny", "check": "checks_pass", "message": "m"},
	{"id": "b-complete", "level": "deny", "check": "complete_plan", "message": "m"}
]`

// TestConformance runs the corpus of internal/policy/conformance_test.go with its rules translated. It
// compares "LEVEL RULE ADDRESS", with any deposed key and path.
func TestConformance(t *testing.T) {
	t.Parallel()
	cases, err := filepath.Glob(filepath.Join("..", "testdata", "conformance", "*.txtar"))
	if err != nil || len(cases) < 100 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	for _, path := range cases {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txtar"), func(t *testing.T) {
			t.Parallel()
			files := map[string]string{}
			for _, f := range txtar.Parse(readFile(t, path)).Files {
				files[f.Name] = string(f.Data)
			}
			if files["rules.json"] == "" || files["flags.json"] != "" || files["want"] == "errored\n" {
				return // the case has no rules, or needs more than the plan's text
			}
			text, ok := files["plan.json"]
			if !ok {
				text = `{"format_version":"1.2","resource_changes":` + files["changes.json"] + "}"
			}
			p, src := decodePlan(t, text), policySource(api.Rules, "rules.json", files["rules.json"])
			rego, err := asRego(src)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(distinctLines(strings.Split(files["want"], "\n")), corpusLines(policy.Evaluate(engines, rego, p))); diff != "" {
				t.Errorf("-want +rego:\n%s", diff)
			}
			cue, err := asCUE(src)
			if err != nil {
				return // refused
			}
			diff := cmp.Diff(deniedAddresses(src, p), deniedAddresses(cue, p))
			if reason := cueDiffers[strings.TrimSuffix(filepath.Base(path), ".txtar")]; (diff == "") != (reason == "") {
				t.Errorf("%q (-rules +cue):\n%s", reason, diff)
			}
		})
	}
}

// cueDiffers lists the corpus cases in which CUE differs, as docs/reference/compile.md documents.
var cueDiffers = map[string]string{
	"json_exact_number":  "denied: CUE does not decode JSON strings",
	"json_in_string":     "denied: CUE does not decode JSON strings",
	"json_nested":        "denied: CUE does not decode JSON strings",
	"json_plain_text":    "denied: CUE does not decode JSON strings",
	"json_spaced":        "denied: CUE does not decode JSON strings",
	"plan_redacted_null": "passes: a value that Terraform 0.14 redacted is indistinguishable from an unknown one",
	"unknown_forged":     "passes: a map that imitates the unknown marker",
}

// corpusLines writes a verdict as the corpus does.
func corpusLines(v api.Verdict) []string {
	out := []string{}
	for _, f := range v.Findings {
		line := fmt.Sprintf("%s %s %s", f.Level, f.Rule, gocmp.Or(f.Address, "-"))
		if f.Deposed != "" {
			line += " (deposed " + f.Deposed + ")"
		}
		if path, _ := f.Details["path"].(string); path != "" {
			line += " @ " + path
		}
		out = append(out, line)
	}
	return distinctLines(out)
}

func distinctLines(lines []string) []string {
	out := slices.DeleteFunc(slices.Clone(lines), func(s string) bool { return s == "" })
	slices.Sort(out)
	return slices.Compact(out)
}
