package check_test

import (
	"maps"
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

func TestHooksAndResultsOutsideThePlan(t *testing.T) {
	code := map[string][]byte{"m/main.tf": []byte("resource \"vm\" \"a\" { size = var.size }\ndata \"vm\" \"b\" { size = var.size }\n")}
	p := planOf(t, `"m": {"source": "../m", "module": {}}`) // as with count = 0
	for _, tc := range []struct {
		hook       string
		line, want int
	}{{"pre-plan", 1, 0}, {"pre-plan", 2, 1}, {"post-apply", 2, 0}} {
		r := locateIn(code, "s", check.Result{File: "../m/main.tf", Exact: true, Lines: check.Lines{First: tc.line, Last: tc.line}})
		changed := map[string][]check.Lines{".assize/hooks/" + tc.hook + ".sh": nil}
		if findings, _ := check.Findings(r, check.Subject{Plan: p, Dir: "s", Changed: changed}); len(findings) != tc.want {
			t.Errorf("%+v: got %+v", tc, findings)
		}
	}
}

func TestReasonNamesTheChangedFile(t *testing.T) {
	code := map[string][]byte{"s/main.tf": []byte("resource \"vm\" \"old\" {}\n")}
	p := planOf(t, `"m": {"source": "../m", "module": {}}`, createJSON("vm.new"), changeJSON("vm.old", "no-op", "{}", "{}"))
	for changed, want := range map[string]string{"ci/build.yml": "ci/build.yml has changed", "m/main.tf": "the module in m"} {
		r := locateIn(code, "s", check.Result{File: "main.tf", Exact: true, Lines: check.Lines{First: 1, Last: 1}})
		findings, _ := check.Findings(r, check.Subject{Plan: p, Dir: "s", Changed: map[string][]check.Lines{changed: nil}})
		if len(findings) != 1 || !strings.Contains(findings[0].Message, want) {
			t.Errorf("%s: got %+v, want %q", changed, findings, want)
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

func TestResultsThatAnEditCanCause(t *testing.T) {
	base := map[string][]byte{
		"s/main.tf": []byte(`data "policy" "p" { action = local.action }
resource "bucket" "b" {}
variable "size" {}
resource "vm" "legacy" {}
`),
		"s/other.tf": []byte(`variable "action" { default = "read" }
locals { action = var.action }
resource "versioning" "v" { on = [bucket.b.id, true] }
output "size" { value = [var.size, 1] }
output "spare" { value = 2 }
terraform { required_version = "1" }
`),
		"s/empty.tf": []byte("\n"),
	}
	quiet := planOf(t, `"m": {"source": "../m", "module": {}}`, changeJSON("bucket.b", "no-op", "{}", "{}"), changeJSON("vm.legacy", "no-op", "{}", "{}"))
	for name, tc := range map[string]struct {
		old, new    string // in other.tf
		deleted     string
		added, text string
		changed     string
		plan        *plan.Plan
		want        string // the lines of main.tf on which a result blocks
	}{
		"unrelated block":     {old: "= 2", new: "= 3"},
		"variable's default":  {old: "read", new: "*", want: "1"},
		"related resource":    {old: "true", new: "false", want: "2"},
		"reference removed":   {old: "var.size, ", want: "3"},
		"reference kept":      {old: ", 1", new: ", 4"},
		"block deleted":       {old: `output "spare" { value = 2 }`, want: "1234"},
		"setting deleted":     {old: `required_version = "1"`, want: "1234"},
		"file deleted":        {deleted: "s/other.tf", want: "1234"},
		"empty file deleted":  {deleted: "s/empty.tf"},
		"file renamed":        {deleted: "s/other.tf", added: "s/new.tf", text: string(base["s/other.tf"])},
		"renamed to override": {deleted: "s/other.tf", added: "s/override.tf", text: string(base["s/other.tf"]), want: "1234"},
		"unrelated JSON":      {added: "s/a.tf.json", text: `{"output": {"o": {"value": 1}}}`},
		"related JSON":        {added: "s/a.tf.json", text: `{"resource": {"acl": {"a": {"on": "${bucket.b.id}"}}}}`, want: "2"},
		"unusual JSON":        {added: "s/a.tf.json", text: `{"resource": []}`, want: "1234"},
		"invalid file":        {old: "}", want: "1234"},
		"var file":            {changed: "s/terraform.tfvars", want: "1"},
		"called module":       {changed: "m/main.tf", want: "1"},
		"another stack":       {changed: "t/main.tf"},
		"submodule":           {changed: "s", want: "1234"},
		"value of a relative": {changed: "s/terraform.tfvars", plan: planOf(t, "", changeJSON("versioning.v", "update", "{}", "{}")), want: "124"},
		"instance destroyed":  {plan: planOf(t, "", changeJSON("versioning.v", "delete", "{}", "null")), want: "1234"},
		"read at apply":       {plan: planOf(t, "", changeJSON("data.policy.p", "read", "null", "{}")), want: "1"},
	} {
		head := maps.Clone(base)
		head["s/other.tf"] = []byte(strings.Replace(string(base["s/other.tf"]), tc.old, tc.new, 1))
		delete(head, tc.deleted)
		if tc.added != "" {
			head[tc.added] = []byte(tc.text)
		}
		subject := check.Subject{Plan: quiet, Dir: "s", Changed: check.AffectedCode(base, head)}
		if tc.changed != "" {
			subject.Changed[tc.changed] = nil
		}
		if tc.plan != nil {
			subject.Plan = tc.plan
		}
		got := ""
		for i, line := range "1234" {
			r := locateIn(head, "s", check.Result{File: "main.tf", Exact: true, Lines: check.Lines{First: i + 1, Last: i + 1}})
			r.References = check.ReadReferences("s", func(string) map[string][]byte { return head })
			if findings, _ := check.Findings(r, subject); len(findings) > 0 {
				got += string(line)
			}
		}
		if got != tc.want {
			t.Errorf("%s: lines %q block, want %q", name, got, tc.want)
		}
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

func TestResultsInChildModules(t *testing.T) {
	const root = `variable "v" { default = 1 }
module "a" {
  source = "../m"
  x      = var.v
}
module "other" { source = "../o" }
output "spare" { value = 2 }
`
	const child = `variable "x" {}
data "policy" "p" {}
resource "vm" "r" { size = var.x }
module "deep" { source = "../d" }
`
	base := map[string][]byte{"s/main.tf": []byte(root), "m/main.tf": []byte(child), "d/main.tf": []byte(`output "o" {}`), "o/main.tf": []byte(`output "o" {}`)}
	p := planOf(t, `"a": {"source": "../m", "module": {"module_calls": {"deep": {"source": "../d", "module": {}}}}}, "other": {"source": "../o", "module": {}}`,
		changeJSON("module.a.vm.r", "no-op", "{}", "{}"))
	for name, tc := range map[string]struct{ old, new, changed, want string }{
		"unrelated block":  {old: "= 2", new: "= 3"},
		"argument":         {old: "var.v", new: "5", want: "m1 m2 m3 d1"},
		"variable":         {old: "= 1", new: "= 5", want: "m1 m2 m3 d1"},
		"another call":     {old: `"../o"`, new: `"../o/"`, want: "o1"},
		"var file":         {changed: "s/env/prod.tfvars", want: "m3"},
		"another var file": {changed: "t/prod.tfvars"},
	} {
		head := maps.Clone(base)
		head["s/main.tf"] = []byte(strings.Replace(root, tc.old, tc.new, 1))
		subject := check.Subject{Plan: p, Dir: "s", Changed: check.AffectedCode(base, head)}
		if tc.changed != "" {
			subject.Changed[tc.changed] = nil
		}
		var got []string
		for _, at := range []string{"m1", "m2", "m3", "d1", "o1"} {
			line := int(at[1] - '0')
			r := locateIn(head, "s", check.Result{File: "../" + at[:1] + "/main.tf", Lines: check.Lines{First: line, Last: line}})
			if findings, _ := check.Findings(r, subject); len(findings) > 0 {
				got = append(got, at)
			}
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: %q block, want %q", name, got, tc.want)
		}
	}
}
