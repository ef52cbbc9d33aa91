package rootmodule_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

func TestReadClearText(t *testing.T) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"app/main.tf": `
variable "open" { default = "default" }
variable "closed" { default = "HIDDEN default" }
locals { port = 5432 }
resource "db" "main" {
  for_each = toset(["key"])
  password = "HIDDEN attribute"
  input    = { a = sensitive("HIDDEN ${upper("HIDDEN call")}"), token = "HIDDEN member", b = "x-${var.open}" }
  rule { cidr = "nested" }
}
output "o" {
  value     = "HIDDEN output"
  sensitive = true
}
module "child" {
  source = "../child"
  open   = "argument"
  closed = "HIDDEN argument"
}
module "absent" {
  source = "example.com/a/b/c"
  value  = "HIDDEN unknown"
}
module "fetched" { source = "example.com/a/b/d" }
provider "db" { value = "HIDDEN provider" }`,
		"app/override.tf":                     `variable "closed" { sensitive = true }`,
		"app/terraform.tfvars":                "open = \"tfvars\"\nclosed = \"HIDDEN tfvars\"",
		"app/more.tf.json":                    `{"locals":{"j":"json","k":"${sensitive(\"HIDDEN json\")}"}}`,
		"app/.terraform/modules/modules.json": `{"Modules":[{"Key":"fetched","Dir":".terraform/modules/f"}]}`,
		"app/.terraform/modules/f/main.tf":    `locals { l = "installed" }`,
		"child/main.tf":                       "variable \"open\" {}\nvariable \"closed\" { sensitive = true }\nmodule \"loop\" { source = \"../child\" }",
		"other/main.tf":                       `locals { l = "HIDDEN other stack" }`,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	got := rootmodule.ReadClearText(filepath.Join(dir, "app"), "tofu")
	for _, want := range []string{"default", "5432", "main", "key", "password", "x-", "cidr", "nested", "argument", "tfvars", "json", "installed"} {
		if !slices.Contains(got.Literals, want) {
			t.Errorf("no %q in %q", want, got.Literals)
		}
	}
	if strings.Contains(strings.Join(got.Literals, " "), "HIDDEN") {
		t.Errorf("sensitive text in %q", got.Literals)
	}
	for _, want := range []string{"db.main", `"db" "main"`, "module.child", "module.loop"} {
		if !slices.Contains(got.Names, want) {
			t.Errorf("no %q in %q", want, got.Names)
		}
	}
}
