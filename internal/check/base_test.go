package check_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

func locateIn(code map[string][]byte, dir string, r check.Result) check.Report {
	return check.Report{Results: []check.Result{r}}.Locate(dir, func(name string) ([]byte, bool) { return code[name], code[name] != nil })
}

// checkov reports ../main.tf as main.tf.
func TestFilesOfOneName(t *testing.T) {
	const acl, other = `resource "vm" "acl" { input = "public" }`, `resource "vm" "other" {}`
	code := map[string][]byte{"app/main.tf": []byte(acl), "app/prod/main.tf": []byte(other)}
	p := planOf(t, `"app": {"source": "../", "module": {}}`, createJSON("module.app.vm.acl"), changeJSON("vm.other", "no-op", "{}", "{}"))
	for name, tc := range map[string]struct {
		result check.Result
		want   string
	}{
		"the module's code": {check.Result{Snippet: acl + "\n"}, "finding module.app.vm.acl"},
		"the stack's code":  {check.Result{Snippet: other}, ""},
		"other code":        {check.Result{Snippet: "x = 1"}, "finding "},
		"no code":           {check.Result{}, "finding "},
		"an exact path":     {check.Result{Exact: true}, ""},
	} {
		tc.result.File, tc.result.Lines = "main.tf", check.Lines{First: 1, Last: 1}
		findings, _ := check.Findings(locateIn(code, "app/prod", tc.result), check.Subject{Plan: p, Dir: "app/prod", Changed: map[string][]check.Lines{}})
		got := ""
		for _, f := range findings {
			got += "finding " + f.Address
		}
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestCommentAboveAChangedBlock(t *testing.T) {
	r, err := check.Parse(check.SARIF, strings.NewReader(`{"version": "2.1.0", "runs": [{"tool": {"driver": {"name": "tflint"}}, "results": [
		{"ruleId": "r", "message": {"text": "m"}, "locations": [{"physicalLocation": {"artifactLocation": {"uri": "main.tf"},
		"region": {"startLine": 1, "startColumn": 1, "endLine": 2, "endColumn": 1}}}]}]}]}`))
	if err != nil || r.Results[0].Lines != (check.Lines{First: 1, Last: 1}) {
		t.Errorf("got %+v, %v", r.Results, err)
	}
}

func TestExceptionsInPartialPlans(t *testing.T) {
	targeted, err := plan.Decode([]byte(`{"format_version": "1.2", "terraform_version": "1.9.0", "planned_values": {}, "prior_state":
		{"values": {"root_module": {"resources": [{"address": "vm.a[0]", "mode": "managed", "type": "vm", "name": "a", "index": 0}]}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		plan    *plan.Plan
		covered string // a prefix
		want    api.Outcome
	}{
		"destroy":           {planOf(t, "", changeJSON("vm.a[0]", "delete", "{}", "null")), "vm.a[0]", api.Passed},
		"target":            {targeted, "vm.a[0]", api.Passed},
		"another instance":  {targeted, "vm.a[1]", api.Failed},
		"none yet, all":     {planOf(t, ""), "vm.a[", api.Passed},
		"none yet, one key": {planOf(t, ""), "vm.a[0]", api.Failed},
	} {
		v := check.Verdict(policy.Source{}, locatedReport("main.tf", 2, 2), check.Subject{Plan: tc.plan, Dir: "prod"}, func(f api.Finding) *api.Exception {
			if strings.HasPrefix(f.Address, tc.covered) {
				return &api.Exception{}
			}
			return nil
		})
		if v.Outcome != tc.want {
			t.Errorf("%s: %s, want %s", name, v.Outcome, tc.want)
		}
	}
}

// scanFor reports each line of a file that has a word.
func scanFor(word, file, text string) (r check.Report) {
	for i, line := range strings.Split(text, "\n") {
		if strings.Contains(line, word) {
			r.Results = append(r.Results, check.Result{Rule: "r", File: file, Lines: check.Lines{First: i + 1, Last: i + 1}})
		}
	}
	return r.Locate(".", func(name string) ([]byte, bool) { return []byte(text), name == file })
}

func TestResultIsOldIfTheBaseHasIt(t *testing.T) {
	const vm, locals = "resource \"vm\" \"a\" {\n  acl = bad\n  size = 1\n}\n", "locals {\n  a = bad\n  b = 1\n}\n"
	const variable = "variable \"a\" {\n  type = bad\n}\n"
	scan := func(text string) check.Report { return scanFor("bad", "main.tf", text) }
	edit := func(text, old, now string) check.Report { return scan(strings.Replace(text, old, now, 1)) }
	huge := scanFor("bad", "a.json", "bad"+strings.Repeat(" ", check.MaxSourceSize))
	nowhere := check.Report{Results: []check.Result{{Rule: "r"}}}
	otherRule := scan(vm)
	otherRule.Results[0].Rule = "other"

	for name, tc := range map[string]struct {
		base, head check.Report
		action     string
		want       int
	}{
		"same":                  {scan(vm), scan(vm), "no-op", 0},
		"other block deleted":   {scan(locals + vm), scan(vm), "no-op", 0},
		"moved":                 {scanFor("bad", "m/old.tf", vm), scan("\n" + vm), "no-op", 0},
		"other local edited":    {scan(locals), edit(locals, "1", "2"), "no-op", 0},
		"caused from elsewhere": {scanFor("none", "main.tf", vm), scan(vm), "no-op", 1},
		"other rule":            {otherRule, scan(vm), "no-op", 1},
		"resource edited":       {scan(vm), edit(vm, "1", "2"), "no-op", 1},
		"line in another block": {scan(variable), edit(variable, `"a"`, `"b"`), "no-op", 1},
		"repeated":              {scan("# bad"), scan("# bad\n# bad"), "no-op", 2},
		"updated by the plan":   {scan(vm), scan(vm), "update", 1},
		"too large to compare":  {huge, huge, "no-op", 1},
		"without a file":        {nowhere, nowhere, "no-op", 1},
	} {
		subject := check.Subject{Plan: planOf(t, "", changeJSON("vm.a", tc.action, "{}", "{}")), Changed: check.ChangedFiles{"x": nil}}
		r := tc.head.WithBase(tc.base)
		if findings, _ := check.Findings(r, subject); len(findings) != tc.want {
			t.Errorf("%s: got %+v, want %d findings", name, findings, tc.want)
		}

		subject.BlockUnchanged = true
		if _, old := check.Findings(r, subject); len(old) > 0 {
			t.Errorf("%s: block_unchanged leaves out %+v", name, old)
		}
	}
}

func TestOnlyResultsAboutThePlanBlockADeletedStack(t *testing.T) {
	r := scanFor("vm", "main.tf", `resource "vm" "a" {}`)
	r.Results = append(r.Results, check.Result{File: ".terraform/modules/m/main.tf"}, check.Result{Rule: "keep", Address: "vm.a"}, check.Result{Rule: "keep", File: "plan.json"})
	findings, _ := check.Findings(r, check.Subject{Plan: planOf(t, "", changeJSON("vm.a", "delete", "{}", "null")), Deleted: true, BlockUnchanged: true})
	if len(findings) != 2 || findings[0].Rule != "keep" || findings[1].Rule != "keep" {
		t.Errorf("got %+v", findings)
	}
}

func TestOldResultDoesNotBlockTheDelete(t *testing.T) {
	r := locateIn(map[string][]byte{"app/main.tf": []byte(`resource "vm" "a" {}`)}, "app", check.Result{File: "main.tf", Lines: check.Lines{First: 1, Last: 1}})
	subject := check.Subject{Plan: planOf(t, "", changeJSON("vm.a", "delete", "{}", "null")), Dir: "app", Changed: check.ChangedFiles{}}
	for want, base := range []check.Report{r, {}} {
		if findings, _ := check.Findings(r.WithBase(base), subject); len(findings) != want {
			t.Errorf("got %+v, want %d findings", findings, want)
		}
	}
}
