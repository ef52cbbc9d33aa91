//go:build integration

package preview_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/preview"
)

// TestDefaults checks that defaults fill in missing upstream outputs, and reads an upstream that is
// being destroyed.
func TestDefaults(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, network+`
-- app/main.tf --
locals { fallback = "${path.module} fallback" }
data "terraform_remote_state" "net" {
  backend  = "local"
  config   = { path = "../net/terraform.tfstate" }
  defaults = {
    name = local.fallback # overridden while net is there
    more = <<-EOT
      more
    EOT
  }
}
output "all" { value = data.terraform_remote_state.net.outputs }
`)
	e.init("net", "app")
	e.expectOutputs(e.previewStack("app", e.netOutputs()), map[string]string{
		"all": `{"more":"more\n","name":"net-x"} unknown {"id":true}`,
	})
	e.applyStack("net")
	e.expectOutputs(e.previewStack("app", e.netOutputs("-destroy")), map[string]string{
		"all": `{"more":"more\n","name":". fallback"}`,
	})
}

// TestBackend previews a stack with a remote state, which reads another from a server that must not be
// contacted.
func TestBackend(t *testing.T) {
	t.Parallel()
	var state []byte
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/app":
			t.Errorf("%s %s", r.Method, r.URL)
		case r.Method == http.MethodPost:
			state, _ = io.ReadAll(r.Body)
		case state == nil:
			w.WriteHeader(http.StatusNotFound)
		default:
			w.Write(state)
		}
	}))
	defer server.Close()
	e := newCheckout(t, "-- app/main.tf --\n"+strings.ReplaceAll(`
terraform {
  backend "http" { address = "SERVER/app" }
}
resource "terraform_data" "this" {}
`, "SERVER", server.URL))
	e.init("app")
	e.applyStack("app")
	e.writeFile("app/read.tf", strings.ReplaceAll(`
data "terraform_remote_state" "net" {
  backend = "http"
  config  = { address = "SERVER/net" }
}
output "name" { value = data.terraform_remote_state.net.outputs.name }
`, "SERVER", server.URL))
	p := e.previewStack("app", preview.Upstreams{{Type: "http", ID: server.URL + "/net"}: {"name": {After: "net"}}})
	e.expectOutputs(p, map[string]string{"name": `"net"`})
	if len(p.Changes) != 1 || p.Changes[0].Action != "no-op" {
		t.Errorf("the state was not read: %v", p.Changes)
	}
}

// TestVariables previews a read whose state is named by a variable, with the
// value that the tool itself takes (docs/concepts/scan.md#variables).
func TestVariables(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, `
-- app/main.tf --
variable "v" { default = "default" }
variable "names" {
  type    = set(string)
  default = ["dns"]
}
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../${var.v}/terraform.tfstate" }
}
data "terraform_remote_state" "each" {
  for_each = var.names
  backend  = "local"
  config   = { path = "../${each.key}/terraform.tfstate" }
}
output "name" { value = data.terraform_remote_state.net.outputs.name }
output "each" { value = data.terraform_remote_state.each["dns"].outputs.name }
-- app/terraform.tfvars --
v = "first"
-- app/z.auto.tfvars.json --
{"v": "net"}
`)
	p := e.previewStack("app", preview.Upstreams{localState("net"): {"name": {After: "planned"}}, localState("dns"): {"name": {After: "also"}}})
	e.expectOutputs(p, map[string]string{"name": `"planned"`, "each": `"also"`})
}

// TestJSON previews a compiled specification: JSON syntax, in its private directory beside other
// files.
func TestJSON(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, `
-- app/.assize/spec/main.tf.json --
{
  "variable": {"v": {"default": "from a variable"}},
  "data": {"terraform_remote_state": {"net": {
    "backend": "local", "config": {"path": "../../../net/terraform.tfstate"},
    "defaults": {"size": 3, "other": "${var.v}, \"quoted\"", "name": "old"}
  }}},
  "output": {
    "name":  {"value": "${data.terraform_remote_state.net.outputs.name}"},
    "size":  {"value": "${data.terraform_remote_state.net.outputs.size}"},
    "other": {"value": "${data.terraform_remote_state.net.outputs.other}"},
    "file":  {"value": "${file(\"../../note.txt\")}"},
    "kept":  {"value": "${fileexists(\"../plan.tfplan\")}"}
  }
}
-- app/.assize/plan.tfplan --
secret
-- app/note.txt --
beside
`)
	p := e.previewStack("app/.assize/spec", preview.Upstreams{localState("net"): {"name": {After: "planned"}}})
	e.expectOutputs(p, map[string]string{"name": `"planned"`, "size": `3`, "other": `"from a variable, \"quoted\""`, "file": `"beside\n"`, "kept": `false`})
}

// TestCloud previews tfe_outputs, whose own provider is not needed for it.
func TestCloud(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, `
-- app/main.tf --
data "tfe_outputs" "net" {
  organization = "o"
  workspace    = "net"
}
output "open" { value = data.tfe_outputs.net.nonsensitive_values }
output "all" {
  value     = data.tfe_outputs.net.values
  sensitive = true
}
`)
	p := e.previewStack("app", preview.Upstreams{{Type: "remote", ID: "app.terraform.io/o/net"}: {
		"name": {After: "net"}, "id": {AfterUnknown: true}, "secret": {After: "s3cret", AfterSensitive: true},
	}})
	e.expectOutputs(p, map[string]string{
		"open": `{"name":"net"} unknown {"id":true}`,
		"all":  `sensitive {"name":"net","secret":"s3cret"} unknown {"id":true}`,
	})
}
