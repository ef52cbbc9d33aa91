package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/check"
)

func TestLastUseIsRemoved(t *testing.T) {
	const declarations = `provider "random" { alias = "x" }
terraform { required_version = "1" }
variable "id" {}
resource "vm" "imported" {}
output "workspace" { value = terraform.workspace }
`
	const imported = "import {\n  to = vm.imported\n  id = var.id\n}\n"
	for _, tc := range []struct{ file, before, after, want string }{
		{"a.tf", `resource "pet" "a" { provider = random.x }`, `resource "pet" "a" { provider = random.y }`, "12"},
		{"a.tf", `resource "pet" "a" {}`, `resource "pet" "a" { provider = other }`, "12"},
		{"a.tf", `module "m" { providers = { random = random.x } }`, `module "m" {}`, "12"},
		{"a.tf", `locals { a = provider::local::direxists(".") }`, `locals { a = true }`, "12"},
		{"a.tf", `import { provider = random.x }`, "", "12"},
		{"a.tf.json", `{"resource": {"pet": {"a": {"provider": "random.x"}}}}`, `{"resource": {"pet": {"a": {}}}}`, "12"},
		{"a.tf", imported, "", "3"},
		{"a.tf", "", "terraform {\n  cloud {}\n}\n", "25"},
		{"a.tf", "", `resource "pet" "a" { provider = random.x }`, ""},
		{"a.tf", "moved {\n  from = vm.old\n  to = vm.imported\n}\n", "", ""},
		{"a.tf", "resource \"pet\" \"a\" {\n  provider = random.x\n}", "resource \"pet\" \"a\" {\n  provider = random.x\n  n = 1\n}", ""},
	} {
		file := "s/" + tc.file
		before := map[string][]byte{"s/main.tf": []byte(declarations), file: []byte(tc.before)}
		after := map[string][]byte{"s/main.tf": []byte(declarations), file: []byte(tc.after)}
		subject := check.Subject{Plan: planOf(t, ""), Dir: "s", Changed: check.ChangedCode([]string{file}, nil, before, after)}
		got := ""
		for line := 1; line <= strings.Count(declarations, "\n"); line++ {
			r := locateIn(after, "s", check.Result{File: "main.tf", Exact: true, Lines: check.Lines{First: line, Last: line}})
			if findings, _ := check.Findings(r, subject); len(findings) > 0 {
				got += fmt.Sprint(line)
			}
		}
		if got != tc.want {
			t.Errorf("%q to %q: results block on lines %q, want %q", tc.before, tc.after, got, tc.want)
		}
	}
}
