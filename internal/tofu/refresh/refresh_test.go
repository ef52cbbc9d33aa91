package refresh

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/tfconfig"
)

const child = `
resource "t" "in" { v = var.used }
resource "t" "next" { v = t.in.id }
resource "t" "alone" {}
output "o" { value = t.in.id }`

func TestUnneeded(t *testing.T) {
	objects := []string{"t.a", "t.b", "t.c", `module.m["x"].t.in`, `module.m["x"].t.next`, `module.m["y"].t.in`, `module.m["y"].t.alone`}
	for name, tt := range map[string]struct{ root, changed, alsoRead string }{
		"no reference":        {`resource "t" "a" {}`, "t.a", ""},
		"only ordered":        {`resource "t" "a" { depends_on = [t.b] }`, "t.a", "t.b"},
		"a dependent":         {`resource "t" "b" { v = t.a.id }`, "t.a", ""},
		"indirect":            {`resource "t" "a" { v = t.b[0].id };resource "t" "b" { w = resource.t.c.id }`, "t.a", "t.b t.c"},
		"data source":         {`resource "t" "a" { v = data.d.x.json };data "d" "x" { v = local.l };locals { l = t.c.id }`, "t.a", "t.c"},
		"postponed read":      {`resource "t" "a" { v = data.d.x.json };data "d" "x" { depends_on = [t.c] }`, "t.a", "t.c"},
		"dynamic block":       {`resource "t" "a" {;dynamic "r" { for_each = t.b.list };}`, "t.a", "t.b"},
		"provider":            {`provider "t" { host = t.c.host }`, `module.m["y"].t.alone`, "t.c"},
		"output":              {`output "changed" { value = t.b.id };output "same" { value = t.c.id }`, "", "t.b"},
		"one module instance": {`module "m" {;for_each = t.a.set;used = t.b.id;unused = t.c.id;}`, `module.m["x"].t.next`, `t.a t.b module.m["x"].t.in`},
		"module output":       {`resource "t" "a" { v = module.m.o }`, "t.a", `module.m["x"].t.in module.m["y"].t.in`},
		"whole module":        {`resource "t" "a" { v = module.m[var.k].o }`, "t.a", strings.Join(objects[3:], " ")},
		"JSON":                {`{"resource":{"t":{"a":{"n":[{"v":"${t.b.id}"}],"lifecycle":{"replace_triggered_by":["t.c[count.index]"]}}}}}`, "t.a", "t.b t.c"},
	} {
		file := "main.tf"
		if name == "JSON" {
			file += ".json"
		}
		g := tfconfig.New(tfconfig.Sources{"": {file: []byte(strings.ReplaceAll(tt.root, ";", "\n"))}, "m": {"main.tf": []byte(child)}})
		var changes []resourceChange
		for _, address := range objects {
			module, name, _ := strings.Cut(address, "t.")
			c := resourceChange{Module: strings.TrimSuffix(module, "."), Mode: "managed", Type: "t", Name: name}
			c.Change.Actions, c.Change.Before = actions{"no-op"}, map[string]any{"id": address}
			if address == tt.changed {
				c.Change.Actions = actions{"update"}
			}
			changes = append(changes, c)
		}
		list, _ := json.Marshal(changes)
		unneeded, err := Unneeded(g, fmt.Appendf(nil, `{"resource_changes":%s,"output_changes":{"changed":{"actions":["create"]},"same":{"actions":["no-op"]}}}`, list))
		for _, address := range objects {
			read := !slices.Contains(unneeded, Key("t", map[string]any{"id": address}))
			if want := address == tt.changed || slices.Contains(strings.Fields(tt.alsoRead), address); read != want || err != nil {
				t.Errorf("%s: %s is read: %t, want %t (%v)", name, address, read, want, err)
			}
		}
	}
}

func TestObjectsWithOneKeyAreReadTogether(t *testing.T) {
	unneeded, err := Unneeded(new(tfconfig.Graph), []byte(`{"resource_changes":[
		{"mode":"managed","type":"t","name":"a","change":{"actions":["delete"],"before":{"id":"1","n":1}}},
		{"mode":"managed","type":"t","name":"b","change":{"actions":["no-op"],"before":{"id":"1","n":2}}}]}`))
	if len(unneeded) > 0 || err != nil {
		t.Errorf("got %q, %v", unneeded, err)
	}
}
