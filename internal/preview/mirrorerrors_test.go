//go:build integration

package preview_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/preview"
)

// TestWarnings checks that every read which cannot be previewed is named.
func TestWarnings(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, `
-- app/main.tf --
variable "v" {}
data "terraform_remote_state" "var" {
  backend = "local"
  config  = { path = "../${var.v}/terraform.tfstate" }
}
data "terraform_remote_state" "other" {
  backend = "local"
  config  = { path = "../other/terraform.tfstate" }
}
ephemeral "tfe_outputs" "e" {
  organization = "o"
  workspace    = "w"
}
module "m" {
  source = "../m"
  name   = "net"
}
module "again" {
  source = "../m"
  name   = "other"
}
-- app/json.tf.json --
{"data": {"terraform_remote_state": {"json": {"for_each": {"net": 1}, "backend": "local", "config": {"path": "../${each.key}/terraform.tfstate"}, "defaults": {"a": "b"}}}}}
-- m/main.tf --
variable "name" {}
data "terraform_remote_state" "m" {
  backend = "local"
  config  = { path = "../${var.name}/terraform.tfstate" }
}
`)
	e.mirrorStack("app", preview.Upstreams{localState("net"): {}, {Type: "remote", ID: "app.terraform.io/o/w"}: {}})
	for i, w := range e.warnings {
		e.warnings[i] = strings.Replace(w, " is not previewed and reads the current state", "", 1)
	}
	want := []string{
		"app/json.tf.json:1:46: data.terraform_remote_state.json: it combines for_each with defaults in JSON syntax",
		"app/main.tf:2:1: data.terraform_remote_state.var: its state address cannot be determined from the code",
		"app/main.tf:10:1: ephemeral.tfe_outputs.e: it is not a data block",
		"m/main.tf:2:1: data.terraform_remote_state.m: its state address cannot be determined from the code",
	}
	if diff := cmp.Diff(want, e.warnings); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
	e.mirrorStack("app", nil)
	if len(e.warnings) > 0 {
		t.Errorf("nothing is planned, and still: %q", e.warnings)
	}
}

func TestUnplannablePreviewIsExplained(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, network+`
-- app/main.tf --
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
resource "terraform_data" "each" {
  for_each = toset([data.terraform_remote_state.net.outputs.id])
}
`)
	e.init("net", "app")
	up := e.netOutputs()
	if text := e.previewError("app", up); !strings.Contains(text, "Invalid for_each argument") {
		t.Error(text)
	}
	id := up[localState("net")]["id"]
	id.After, id.AfterUnknown, id.AfterSensitive = "Hunter", false, true
	if text := e.previewError("app", preview.Upstreams{localState("net"): {"id": id}}); !strings.Contains(text, "Invalid for_each argument") || strings.Contains(text, "Hunter") {
		t.Error(text)
	}
	outputs := preview.Outputs{"a": {AfterUnknown: []any{false, true}}, "b": {AfterUnknown: map[string]any{"x": map[string]any{"y": true}}}, "c": {After: "hunter2", AfterSensitive: true}}
	got := preview.Explain(map[string]preview.Outputs{"net": up[localState("net")], "dns:prod": outputs, "known": {"x": {After: "x"}}})
	want := `not known before dns:prod is applied: output a[1], b["x"]["y"]; sensitive in dns:prod: output c; not known before net is applied: output id`
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// TestMirrorRefuses covers invalid locations for a mirror.
func TestMirrorRefuses(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, "-- app/main.tf --\n-- other/.assize/x --\n")
	for into, want := range map[string]string{
		"mirror":               "in",
		"other/.assize/mirror": "in",
		".assize/mirror":       "",
		"app/.assize/mirror":   "",
	} {
		_, _, err := preview.Mirror(preview.Mirroring{Root: e.root, Into: filepath.Join(e.root, into), Path: "app", DataDir: filepath.Join(e.root, "app/.terraform")})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", into, err, want)
		}
	}
}
