package check_test

import (
	"maps"
	"path"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/check"
)

func TestChangesInOtherModules(t *testing.T) {
	base := map[string][]byte{
		"s/main.tf": []byte(`resource "vpc" "passed" {}
resource "vpc" "old" {}
locals { id = vpc.passed.id }
module "log" {
  source = "../log"
  ids    = [local.id, module.net.id]
}
module "net" { source = "../net" }
# trivy:ignore:r
module "other" { source = "../other" }
`),
		"log/main.tf":   []byte("variable \"ids\" {}\nresource \"log\" \"l\" { on = var.ids }\n"),
		"net/main.tf":   []byte("resource \"vpc\" \"n\" {}\noutput \"id\" { value = vpc.n.id }\n"),
		"other/main.tf": []byte("resource \"vpc\" \"o\" {}\noutput \"x\" { value = 1 }\n"),
	}
	p := planOf(t, `"log": {"source": "../log", "module": {}}, "net": {"source": "../net", "module": {}}, "other": {"source": "../other", "module": {}}`)
	for name, tc := range map[string]struct {
		file, old, new, want string
		unread               bool
	}{
		"related block changed":  {file: "log", old: "var.ids", new: "[]", want: "s1 net1"},
		"related block deleted":  {file: "log", old: `resource "log" "l" { on = var.ids }`, want: "s1 net1"},
		"unrelated module":       {file: "other", old: "= 1", new: "= 2"},
		"ignore comment of call": {file: "s", old: "# trivy:ignore:r", want: "other1"},
		"references unknown":     {file: "other", old: "= 1", new: "= 2", unread: true, want: "s1 s2 net1 other1"},
	} {
		head, file := maps.Clone(base), tc.file+"/main.tf"
		head[file] = []byte(strings.Replace(string(base[file]), tc.old, tc.new, 1))
		subject := check.Subject{Plan: p, Dir: "s", Changed: check.ChangedCode([]string{file}, nil, base, head)}
		references := check.ReadReferences("s", func(dir string) map[string][]byte {
			name := path.Join(dir, "main.tf")
			return map[string][]byte{name: head[name]}
		})
		var got []string
		for _, at := range []string{"s1", "s2", "net1", "other1"} {
			dir, line := at[:len(at)-1], int(at[len(at)-1]-'0')
			r := locateIn(head, "s", check.Result{File: "../" + dir + "/main.tf", Exact: true, Lines: check.Lines{First: line, Last: line}})
			if !tc.unread {
				r.References = references
			}
			if findings, _ := check.Findings(r, subject); len(findings) > 0 {
				got = append(got, at)
				if !strings.Contains(findings[0].Message, "counts as changed: ") {
					t.Errorf("%s: %s has no reason", name, at)
				}
			}
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: %q block, want %q", name, got, tc.want)
		}
	}
}

func TestPathsOfDoubtfulOrigin(t *testing.T) {
	code := map[string][]byte{"s/main.tf": []byte(`variable "a" {}`), "m/main.tf": []byte(`variable "b" {}`)}
	subject := check.Subject{Plan: planOf(t, `"m": {"source": "../m", "module": {}}`), Dir: "s", Changed: map[string][]check.Lines{"m/main.tf": nil}}
	for name, tc := range map[string]struct {
		result check.Result
		counts bool
	}{
		"exact":               {check.Result{File: "main.tf", Exact: true}, false},
		"quoted":              {check.Result{File: "main.tf", Snippet: `variable "a" {}`}, false},
		"in the repository":   {check.Result{File: "/repo/s/main.tf"}, false},
		"maybe of the module": {check.Result{File: "main.tf"}, true},
		"other code":          {check.Result{File: "main.tf", Snippet: `variable "b" {}`}, true},
		"in a copy":           {check.Result{File: "/copy/s/main.tf"}, true},
	} {
		tc.result.Lines = check.Lines{First: 1, Last: 1}
		r := check.Report{Results: []check.Result{tc.result}, Origin: check.Origin{Roots: []string{"/repo"}}}
		r = r.Locate("s", func(name string) ([]byte, bool) { return code[name], code[name] != nil })
		if findings, _ := check.Findings(r, subject); (len(findings) > 0) != tc.counts {
			t.Errorf("%s: %+v", name, findings)
		}
	}
}
