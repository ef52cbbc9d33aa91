package tfconfig

import (
	"strings"
	"testing"
)

func TestUsedOutputs(t *testing.T) {
	t.Parallel()
	use := func(expr string) string { return "\nresource \"a\" \"b\" { x = " + expr + " }\n" }
	for name, tc := range map[string]struct {
		root, child string
		module      string
		key         any
		want        string
	}{
		"unused":           {root: use("1")},
		"direct":           {root: use(`"${NET.outputs.id}/${NET.outputs["cidr"][0]}"`), want: "cidr id"},
		"other attribute":  {root: use("NET.workspace")},
		"other source":     {root: use("data.terraform_remote_state.dns.outputs.id")},
		"depends_on":       {root: `resource "a" "b" { depends_on = [NET] }`},
		"nested block":     {root: "provider \"a\" {\n b { c = NET.outputs.role }\n}", want: "role"},
		"whole":            {root: use("jsonencode(NET.outputs)"), want: "all"},
		"whole source":     {root: use("NET"), want: "all"},
		"computed name":    {root: use("NET.outputs[var.name]"), want: "all"},
		"in a key":         {root: use("local.m[NET.outputs.id]"), want: "id"},
		"object key":       {root: use("{(NET.outputs.id) = 1}"), want: "id"},
		"lookup":           {root: use(`lookup(NET.outputs, "id", NET.outputs.old)`), want: "id old"},
		"locals":           {root: "locals {\n a = NET\n b = try(local.a.outputs, {})\n}" + use("local.b.id"), want: "id"},
		"conditional":      {root: "locals { a = var.on ? NET[0].outputs : null }" + use("local.a.id"), key: 0, want: "id"},
		"local in object":  {root: "locals { a = { n = NET.outputs } }" + use("local.a.n.id"), want: "all"},
		"cyclic locals":    {root: "locals { a = try(NET.outputs, local.a) }", want: "all"},
		"for_each":         {root: use(`[NET[each.key].outputs.id, NET["b"].outputs.other]`), key: "a", want: "id"},
		"for":              {root: use("[for s in NET : s.outputs.id if s.outputs.on]"), key: "a", want: "id on"},
		"for body":         {root: use("[for s in var.l : NET.outputs.id]"), want: "id"},
		"for over outputs": {root: use("[for k, v in NET.outputs : k]"), want: "all"},
		"splat":            {root: use("NET[*].outputs.id"), key: 0, want: "id"},
		"splat of one":     {root: use("one(NET[*].outputs.id)"), want: "id outputs"},
		"indexed splat":    {root: use("NET.*.outputs[0].id"), key: 0, want: "all"},
		"module input":     {root: `module "m" { net = NET.outputs }`, child: use("var.net.id"), want: "id"},
		"module for_each":  {root: `module "m" { for_each = NET.outputs }`, want: "all"},
		"module output":    {root: use(`module.m["x"].net.id`), child: `output "net" { value = NET.outputs }`, module: "m", want: "id"},
		"root output":      {root: `output "net" { value = NET.outputs }`, want: "all"},
		"JSON":             {root: `{"output": {"o": {"value": "${NET.outputs.id}"}}}`, want: "id"},
		"syntax error":     {root: "resource {", want: "all"},
	} {
		files := func(text string) map[string][]byte {
			file := "main.tf"
			if strings.HasPrefix(text, "{") {
				file += ".json"
			}
			return map[string][]byte{file: []byte(strings.ReplaceAll(text, "NET", "data.terraform_remote_state.net"))}
		}
		g := New(Sources{"": files(tc.root), "m": files(tc.child)})
		names, all := g.UsedOutputs(StateRead{tc.module, "terraform_remote_state", "net", tc.key})
		if all {
			names = []string{"all"}
		}
		if got := strings.Join(names, " "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestUsedOutputsOfBlocks(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ repetition, read, want string }{
		{read: "NET.outputs.id", want: "id"},
		{read: "NET.outputs.outputs.range", want: "outputs"},
		{repetition: "count = 1", read: "NET[0].outputs.id", want: "id"},
		{repetition: "count = 1", read: "NET[0].outputs.outputs.range", want: "outputs"},
		{repetition: "count = 1", read: "one(NET[*].outputs.id)", want: "id"},
		{repetition: "for_each = var.m", read: `NET["a"].outputs.outputs`, want: "outputs"},
		{repetition: "for_each = var.m", read: "[for s in NET : s.outputs.id]", want: "id"},
	} {
		read := strings.ReplaceAll(tc.read, "NET", "data.terraform_remote_state.net")
		text := `data "terraform_remote_state" "net" { ` + tc.repetition + " }\n" + `resource "a" "b" { x = ` + read + " }\n"
		g := New(Sources{"": {}, "m": {"main.tf": []byte(text)}})
		names, all := g.UsedOutputsOfBlocks("terraform_remote_state", "net")
		if got := strings.Join(names, " "); got != tc.want || all {
			t.Errorf("%s: got %q (all: %t), want %q", tc.read, got, all, tc.want)
		}
	}
}
