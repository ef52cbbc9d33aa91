package rootmodule

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/state/statemove"
)

func TestFindDeclaration(t *testing.T) {
	d := ReadDeclarations(fstest.MapFS{
		"app/main.tf": {Data: []byte(`
			locals { zones = ["east"] }
			resource "t" "counted" { count = 1 }
			resource "t" "zoned" { for_each = toset(local.zones) }
			resource "t" "mapped" { for_each = { a = 1 } }
			resource "t" "computed" { for_each = var.names }
			module "near" { source = "../near" }
			module "broken" { source = "../broken" }
			module "far" { source = "example/far/aws" }
			moved {
				from = t.former
				to   = t.counted
			}`)},
		"near/main.tf.json": {Data: []byte(`{"resource": {"t": {"inner": {}}}}`)},
		"broken/main.tf":    {Data: []byte(`resource {`)},
	}, "app", "tofu")

	for want, addresses := range map[statemove.Presence]string{
		statemove.Present:  `t.counted[0] t.zoned["east"] t.mapped["a"] t.computed module.near.t.inner module.far t.former[0]`,
		statemove.Absent:   `t.other t.counted[1] t.zoned["west"] t.mapped["b"] module.near.t.other module.other.t.inner`,
		statemove.Possible: `t.computed["a"] module.far.t.inner module.broken.t.inner`,
	} {
		for address := range strings.FieldsSeq(addresses) {
			if got := d.Find(d.FindRenamed(address)); got != want {
				t.Errorf("%s: got %d, want %d", address, got, want)
			}
		}
	}
}

func TestLocate(t *testing.T) {
	files := fstest.MapFS{
		"app/main.tf": {Data: []byte(`resource "a" "b" {}
module "near" { source = "../near" }
module "far" { source = "example/far/aws" }`)},
		"near/vm.tf": {Data: []byte(`resource "a" "b" {}`)},
	}
	declarations := ReadDeclarations(files, "app", "tofu")
	for address, want := range map[string]string{
		`a.b["x.y"]`:            "app/main.tf:1",
		"module.near":           "app/main.tf:2",
		"module.near[0].a.b":    "near/vm.tf:1",
		"module.far.a.b":        "app/main.tf:3",
		"module.near.a.deleted": "",
		"":                      "",
	} {
		if got := declarations.Locate(address); got != want {
			t.Errorf("Locate(%q) = %q, want %q", address, got, want)
		}
	}
}
