//go:build integration

package preview_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/preview"
)

// network is a stack with known and unknown outputs.
const network = `
-- net/main.tf --
variable "n" { default = "x" }
resource "terraform_data" "id" { input = var.n }
output "name" { value = "net-${var.n}" }
output "id" { value = terraform_data.id.id }
`

// netOutputs returns the planned outputs of net.
func (e *checkout) netOutputs(args ...string) preview.Upstreams {
	e.Helper()
	return preview.Upstreams{localState("net"): e.planStack("net", args...).OutputsAfter()}
}

// TestFilePaths reads files in every way that a configuration can, through local
// modules that read states too.
func TestFilePaths(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, network+`
-- assize.yaml --
-- team/app/main.tf --
terraform {
  backend "local" { path = "state/app.tfstate" }
  required_providers {
    local = { source = "hashicorp/local" }
  }
}
provider "local" {}
variable "given" {}
variable "auto" {}
module "svc" {
  source    = "../../modules/svc"
  providers = { local = local }
}
module "twice" {
  source   = "../../modules/svc"
  for_each = toset(["a", "b"])
}
module "link" { source = "../../modules/link" }
module "below" { source = "./below" }
resource "terraform_data" "before" {}
output "svc" { value = module.svc.all }
output "twice" { value = [for m in module.twice : m.all.name] }
output "link" { value = module.link.name }
output "below" { value = module.below.name }
output "paths" { value = [basename(path.cwd), path.root, basename(dirname(path.cwd)), path.module] }
output "files" {
  value = [file("../shared.txt"), file("${path.module}/../../top.txt"), file("linked.txt"), templatefile("../../modules/svc/t.tpl", { x = 1 })]
}
output "set" { value = sort(concat(tolist(fileset(path.module, "*.txt")), tolist(fileset("${path.module}/../..", "**/top.txt")), tolist(fileset(path.module, "**/*.yaml")))) }
output "vars" { value = [var.given, var.auto] }
-- team/app/x.auto.tfvars --
auto = "auto"
-- team/app/conf/deep/x.yaml --
-- team/given.tfvars --
given = "given"
-- team/app/below/main.tf --
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "${path.root}/../../net/terraform.tfstate" }
}
output "name" { value = data.terraform_remote_state.net.outputs.name }
-- team/shared.txt --
shared
-- top.txt --
top
-- modules/svc/main.tf --
terraform {
  required_providers {
    local = { source = "hashicorp/local" }
  }
}
data "local_file" "t" { filename = "${path.module}/t.tpl" }
module "inner" { source = "../inner" }
output "all" { value = module.inner.all }
output "where" { value = path.module }
-- modules/svc/t.tpl --
t${x}
-- modules/inner/main.tf --
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../../net/terraform.tfstate" }
}
output "all" { value = data.terraform_remote_state.net.outputs }
-- modules/real/main.tf --
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../../net/terraform.tfstate" }
}
output "name" { value = data.terraform_remote_state.net.outputs.name }
`)
	e.check(os.Symlink("real", filepath.Join(e.root, "modules", "link")))
	e.check(os.Symlink("../shared.txt", filepath.Join(e.root, "team", "app", "linked.txt")))
	e.init("net", "team/app")
	// The stack has its own state, applied against net's previous outputs.
	e.applyStack("net")
	e.must(e.runTofu(filepath.Join(e.root, "team/app"), nil, "apply", "-auto-approve", "-no-color", "-var-file=../given.tfvars"))
	before := e.readTree()
	dir, env := e.mirrorStack("team/app", e.netOutputs("-var=n=y"))
	p := e.readPlan(dir, env, "-var-file=../given.tfvars")
	e.expectOutputs(p, map[string]string{
		"svc":   `{"id":` + e.quoteString(e.planStack("net").OutputsAfter()["id"].After) + `,"name":"net-y"}`,
		"twice": `["net-y","net-y"]`,
		"link":  `"net-y"`,
		"below": `"net-y"`,
		"paths": `["app",".","team","."]`,
		"files": `["shared\n","top\n","shared\n","t1\n"]`,
		"set":   `["conf/deep/x.yaml","linked.txt","top.txt"]`,
		"vars":  `["given","auto"]`,
	})
	for _, c := range p.Changes {
		if c.Mode == "managed" && c.Action != "no-op" {
			t.Errorf("%s: %s, want no-op: the state was not read", c.Address, c.Action)
		}
	}
	if len(e.warnings) > 0 {
		t.Errorf("warnings: %q", e.warnings)
	}
	if diff := cmp.Diff(before, e.readTree()); diff != "" {
		t.Errorf("the user's tree has changed:\n%s", diff)
	}
}

func (e *checkout) quoteString(v any) string {
	e.Helper()
	text, ok := v.(string)
	if !ok {
		e.Fatalf("%v is not a string", v)
	}
	return `"` + text + `"`
}

// TestRoot previews a stack that is the root of the repository, as a directory
// with several modules and a data source in a check.
func TestRoot(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, network+`
-- main.tf --
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "net/terraform.tfstate" }
}
check "net" {
  data "terraform_remote_state" "checked" {
    backend = "local"
    config  = { path = "net/terraform.tfstate" }
  }
  assert {
    condition     = data.terraform_remote_state.checked.outputs.name == "net-y"
    error_message = "no"
  }
}
output "name" { value = data.terraform_remote_state.net.outputs.name }
output "id" { value = data.terraform_remote_state.net.outputs.id }
`)
	e.init("net", ".")
	p := e.previewStack(".", e.netOutputs("-var=n=y"))
	e.expectOutputs(p, map[string]string{"name": `"net-y"`, "id": "null unknown true"})
}

// TestInstance previews an instance, whose data directory and state are its own.
func TestInstance(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, `
-- app/main.tf --
terraform {
  backend "local" {}
}
data "terraform_remote_state" "net" {
  backend   = "local"
  workspace = terraform.workspace
  config    = { workspace_dir = "../net/terraform.tfstate.d" }
}
module "m" { source = "git::file://REPO//sub" }
resource "terraform_data" "this" {}
output "name" { value = "${data.terraform_remote_state.net.outputs.name} ${module.m.name}" }
`)
	repo := e.TempDir()
	e.check(os.MkdirAll(filepath.Join(repo, "sub"), 0o755))
	e.check(os.WriteFile(filepath.Join(repo, "sub", "main.tf"), []byte(`output "name" { value = "fetched" } # terraform_remote_state`), 0o644))
	for _, args := range [][]string{{"init", "-q"}, {"add", "."}, {"-c", "user.name=a", "-c", "user.email=a@b", "commit", "-qm", "a"}} {
		cmd := exec.Command("git", args...)
		cmd.Dir = repo
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	main := filepath.Join(e.root, "app", "main.tf")
	text, err := os.ReadFile(main)
	e.check(err)
	e.check(os.WriteFile(main, []byte(strings.ReplaceAll(string(text), "REPO", repo)), 0o644))
	// The data directory may be a relative path.
	home := ".assize/instances/prod/terraform"
	app := filepath.Join(e.root, "app")
	env := []string{"TF_DATA_DIR=" + home}
	e.must(e.runTofu(app, env, "init", "-input=false", "-backend-config=path=prod.tfstate"))
	e.must(e.runTofu(app, env, "workspace", "new", "prod"))
	up := preview.Upstreams{
		{Type: "local", ID: "net/terraform.tfstate.d/prod/terraform.tfstate"}: {"name": {Name: "name", After: "prod"}},
		localState("net"): {"name": {Name: "name", After: "default"}},
	}
	dir, env := e.mirrorOf("app", "prod", filepath.Join(app, home), up)
	e.expectOutputs(e.readPlan(dir, env), map[string]string{"name": `"prod fetched"`})
	if want := "module m is remote"; len(e.warnings) != 1 || !strings.HasPrefix(e.warnings[0], want) {
		t.Errorf("warnings: %q, want %q", e.warnings, want)
	}
}

// TestElements previews blocks with for_each and count.
func TestElements(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, `
-- app/main.tf --
data "terraform_remote_state" "each" {
  for_each = { one = "net", two = "dns" }
  backend  = "local"
  config   = { path = "../${each.value}/terraform.tfstate" }
}
data "terraform_remote_state" "count" {
  count   = 2
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
output "each" { value = { for k, d in data.terraform_remote_state.each : k => d.outputs.name } }
output "count" { value = data.terraform_remote_state.count[*].outputs.name }
`)
	e.init("app")
	net := preview.Outputs{"name": {Name: "name", AfterUnknown: true}}
	dns := preview.Outputs{"name": {Name: "name", After: "dns", AfterSensitive: false}}
	p := e.previewStack("app", preview.Upstreams{localState("net"): net, localState("dns"): dns})
	e.expectOutputs(p, map[string]string{
		"each":  `{"two":"dns"} unknown {"one":true}`,
		"count": `[null,null] unknown [true,true]`,
	})
	e.mirrorStack("app", preview.Upstreams{localState("dns"): dns})
	if want := `app/main.tf:1:1: data.terraform_remote_state.each is not previewed and reads the current state: some of the stacks that it reads are not planned`; !slices.Equal(e.warnings, []string{want}) {
		t.Errorf("warnings: %q", e.warnings)
	}
}
