package check_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

func TestResultsInThePlan(t *testing.T) {
	const raw = `{"planned_values":{"root_module":{"resources":[{"address":"vm.a[0]"},{"address":"vm.a[1]"}],` +
		`"child_modules":[{"resources":[{"address":"module.m.vm.b"}]}]}},"resource_changes":null,"configuration":{}}`
	shown := check.SplitPlan([]byte(raw))
	if joined := strings.ReplaceAll(string(shown.JSON), "\n", ""); joined != raw {
		t.Fatalf("the plan has changed: %s", joined)
	}
	p := planOf(t, "", createJSON("vm.a[0]"), createJSON("vm.a[1]"), createJSON("module.m.vm.b"))
	for _, firstLine := range []int{0, 1} {
		var r check.Report
		for _, text := range []string{"vm.a[1]", "module.m.vm.b", "configuration"} {
			before, _, _ := bytes.Cut(shown.JSON, []byte(text))
			line := firstLine + bytes.Count(before, []byte("\n"))
			r.Results = append(r.Results, check.Result{File: ".assize/tmp/plan.json", Lines: check.Lines{First: line, Last: line}})
		}
		findings, _ := check.Findings(shown.Locate(r, "tmp/plan.json"), check.Subject{Plan: p, Changed: map[string][]check.Lines{}})
		var got []string
		for _, f := range findings {
			got = append(got, f.Action+" "+f.Address)
		}
		if want := []string{"create vm.a[1]", "create module.m.vm.b", " "}; !slices.Equal(got, want) {
			t.Errorf("lines from %d: got %q, want %q", firstLine, got, want)
		}
	}
}

func TestSourceLinesAreNotLookedUpInThePlan(t *testing.T) {
	shown := check.SplitPlan([]byte(`{"resource_changes":[{"address":"vm.a"}]}`))
	enriched := check.Result{File: "plan.json", Lines: check.Lines{First: 2, Last: 11}, Snippet: "resource \"vm\" \"b\" {\n}\n"}
	for want, addresses := range map[string][]string{ // for two results
		"vm.b[0] vm.b[1]":             {"vm.a", "vm.b[0]", "vm.b[1]"},
		"module.m.vm.b module.n.vm.b": {"module.m.vm.b", "module.n.vm.b"},
		"vm.b":                        {"vm.b[0]", "vm.b[1]", "vm.b[2]"},
		"module.*.vm.b":               {"module.m.vm.b[0]", "module.m.vm.b[1]", "module.n.vm.b"},
		"":                            {"module.m.vm.b[0]", "module.m.vm.b[1]", "vm.b"},
	} {
		var changes, got []string
		for _, address := range addresses {
			changes = append(changes, createJSON(address))
		}
		report := shown.Locate(check.Report{Results: []check.Result{enriched, enriched}}, "plan.json")
		findings, _ := check.Findings(report, check.Subject{Plan: planOf(t, "", changes...), Changed: map[string][]check.Lines{}})
		for _, f := range findings {
			got = append(got, f.Address)
		}
		if len(got) == 0 || strings.Join(got, " ") != want {
			t.Errorf("%v: got %q, want %q", addresses, got, want)
		}
	}
}

func TestReportedInstances(t *testing.T) {
	p := planOf(t, `"x": {"source": "../modules/store", "module": {}}, "y": {"source": "../modules/store", "module": {}}`,
		createJSON("vm.a[0]"), createJSON("vm.a[1]"), createJSON("vm.a[2]"), createJSON("module.x.bucket.b"), createJSON("module.y.bucket.b[0]"))
	const inModule = "modules/store/main.tf"
	for _, tc := range []struct {
		file, named string
		results     int
		exceptions  string
		want        string // the addresses that are denied
	}{
		{"main.tf", "vm.a[1]", 1, "", "vm.a[1]"},
		{"main.tf", "vm.a[1]", 2, "", "vm.a[1] vm.a"},
		{"main.tf", "vm.a[1]", 3, "", "vm.a[0] vm.a[1] vm.a[2]"},
		{"main.tf", "vm.a[7]", 3, "", "vm.a"},
		{"main.tf", "vm.a", 1, "", "vm.a"},
		{"main.tf", "", 1, "", "vm.a"},
		{"main.tf", "", 1, "vm.a[0] vm.a[1]", "vm.a"},
		{"main.tf", "", 1, "vm.a[0] vm.a[1] vm.a[2]", ""},
		{"main.tf", "", 1, "vm.a[*]", ""},
		{"main.tf", "vm.a[1]", 2, "vm.a", ""},
		{inModule, "module.x.bucket.b", 1, "", "module.x.bucket.b"},
		{inModule, "module.y.bucket.b", 1, "", "module.y.bucket.b[0]"},
		{inModule, "", 1, "", "module.*.bucket.b"},
		{inModule, "", 1, "module.x.*", "module.*.bucket.b"},
		{inModule, "", 1, "module.x.* module.y.*", ""},
		{inModule, "", 2, "module.*.bucket.b", ""},
	} {
		result := `{"ruleId": "r", "locations": [{"physicalLocation": {"artifactLocation": {"uri": "` + tc.file + `"}, "region": {"startLine": 1}}}]}`
		r := mustParse(t, check.SARIF, `{"version": "2.1.0", "runs": [{"tool": {"driver": {"name": "Checkov", "rules": [{"id": "r", "help": {"text": "m\nResource: `+
			tc.named+`"}}]}}, "results": [`+strings.Join(slices.Repeat([]string{result}, tc.results), ",")+`]}]}`)
		r = r.Locate("prod", func(name string) ([]byte, bool) { return []byte(files[name]), files[name] != "" })
		v := check.Verdict(policy.Source{}, r, check.Subject{Plan: p, Dir: "prod"}, func(f api.Finding) *api.Exception {
			if slices.ContainsFunc(strings.Fields(tc.exceptions), func(glob string) bool { return plan.NewGlob(glob).Match(f.Address) }) {
				return &api.Exception{}
			}
			return nil
		})
		var got []string
		for _, f := range v.Findings {
			if !f.Excepted {
				got = append(got, f.Address)
			}
		}
		if strings.Join(got, " ") != tc.want || len(v.Findings) == 0 {
			t.Errorf("%+v: got %q of %d findings", tc, got, len(v.Findings))
		}
	}
}

func TestRepeatedResultsInUnknownFilesAreCounted(t *testing.T) {
	result := check.Result{Rule: "r", File: "main.tf", Message: "m", UnknownFile: true}
	findings, _ := check.Findings(check.Report{Results: []check.Result{result, result}}, check.Subject{Plan: &plan.Plan{}})
	if len(findings) != 1 || !strings.Contains(findings[0].Message, "reported 2 times") {
		t.Errorf("got %+v", findings)
	}
}
