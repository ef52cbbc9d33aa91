//go:build integration

package regoengine_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// TestConftestAgrees runs every test policy on every real plan in the real conftest, and requires the
// same findings and outcome.
func TestConftestAgrees(t *testing.T) {
	t.Parallel()
	dirs, err := filepath.Glob(filepath.Join(root, "rego", "*"))
	if err != nil || len(dirs) < 12 {
		t.Fatalf("%d policies: %v", len(dirs), err)
	}
	plans := realPlans(t)
	for _, dir := range append(dirs, filepath.Join(root, "lesson", "policy")) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			src, flags := readPolicy(t, dir)
			want := conftestVerdicts(t, dir, flags, plans)
			fired := false
			for path, p := range plans {
				v := policy.Evaluate([]policy.Engine{regoengine.New()}, src, p)
				got := verdict{Outcome: v.Outcome, Error: v.Error, Findings: countedFindings(v.Findings)}
				if diff := cmp.Diff(scrubbedVerdict(want[path], p), scrubbedVerdict(got, p)); diff != "" {
					t.Errorf("%s (-conftest +assize):\n%s", path, diff)
				}
				fired = fired || len(v.Findings) > 0
			}
			if !fired {
				t.Error("the policy has no findings on any plan, so the comparison is vacuous")
			}
		})
	}
}

// A verdict holds the results that are compared between the two programs.
type verdict struct {
	Outcome  api.Outcome
	Error    string
	Findings []string // sorted
}

// countedFindings writes findings that no exception hides, because conftest does not
// report the findings that an exception hides.
func countedFindings(findings []api.Finding) []string {
	out := []string{}
	for _, f := range findings {
		if !f.Excepted {
			out = append(out, findingLine(f))
		}
	}
	slices.Sort(out)
	return out
}

func findingLine(f api.Finding) string {
	f.Policy, f.Engine, f.Action = "", "", "" // conftest has nothing like them
	f.Positions, f.RuleID = nil, ""
	if f.AddressInferred {
		f.Address = ""
	}
	text, err := json.Marshal(f)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// scrubbedVerdict takes the plan's secrets out of conftest's findings, which quote
// them.
func scrubbedVerdict(v verdict, p *plan.Plan) verdict {
	for i := range v.Findings {
		v.Findings[i] = p.Redact(v.Findings[i])
	}
	return v
}

// A result is conftest's output for one plan and one namespace.
type result struct {
	Filename  string
	Namespace string
	Failures  []statement
	Warnings  []statement
}

type statement struct {
	Msg      string
	Loc      map[string]any
	Metadata map[string]any
}

// conftestVerdicts runs conftest once for all plans.
func conftestVerdicts(t *testing.T, dir string, flags []string, plans map[string]*plan.Plan) map[string]verdict {
	t.Helper()
	args := slices.Concat([]string{"--policy", dir, "--output", "json"}, flags)
	for path := range plans {
		args = append(args, path)
	}
	stdout, _ := runConftest(t, args...)
	dec := json.NewDecoder(bytes.NewReader(stdout))
	dec.UseNumber()
	var results []result
	if err := dec.Decode(&results); err != nil {
		t.Fatalf("conftest printed no results: %v\n%s", err, stdout)
	}
	out := map[string]verdict{}
	for _, r := range results {
		v, ok := out[r.Filename]
		if !ok {
			v = verdict{Outcome: api.Passed, Findings: []string{}}
		}
		if len(r.Failures) > 0 {
			v.Outcome = api.Failed
		}
		for level, list := range map[api.Level][]statement{api.Deny: r.Failures, api.Warn: r.Warnings} {
			for _, s := range list {
				v.Findings = append(v.Findings, findingLine(s.finding(level, r.Namespace)))
			}
		}
		slices.Sort(v.Findings)
		out[r.Filename] = v
	}
	return out
}

// finding converts a result of conftest to a finding.
func (s statement) finding(level api.Level, namespace string) api.Finding {
	f := api.Finding{Level: level, Message: s.Msg}
	query, _ := s.Metadata["query"].(string)
	delete(s.Metadata, "query")
	f.Rule = strings.TrimPrefix(strings.TrimPrefix(query, "data."), "main.")
	for _, from := range []any{s.Metadata["_details"], s.Metadata["details"], s.Metadata} {
		object, _ := from.(map[string]any)
		for name, field := range map[string]*string{"rule": &f.Rule, "address": &f.Address, "deposed": &f.Deposed} {
			if text, ok := object[name].(string); ok {
				*field = text
			}
		}
	}
	for _, name := range []string{"rule", "address", "deposed"} {
		delete(s.Metadata, name)
	}
	if len(s.Metadata) > 0 {
		f.Details = s.Metadata
	}
	if s.Loc != nil {
		f.Positions = []string{s.Loc["file"].(string) + ":" + s.Loc["line"].(json.Number).String()}
	}
	return f
}

// runConftest returns conftest's output and exit code.
func runConftest(t *testing.T, args ...string) (stdout []byte, exit int) {
	t.Helper()
	bin := os.Getenv("ASSIZE_CONFTEST")
	if bin == "" {
		bin = tooltest.Path(t, "conftest")
	}
	cmd := exec.CommandContext(t.Context(), bin, append([]string{"test", "--parser", "json"}, args...)...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	var code *exec.ExitError
	if err != nil && !errors.As(err, &code) {
		t.Fatal(err)
	}
	if stderr.Len() > 0 {
		t.Logf("conftest: %s", stderr.Bytes())
	}
	return out, cmd.ProcessState.ExitCode()
}
