package terragrunt

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func laterSyntax() fstest.MapFS {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"live/terragrunt.stack.hcl": `
unit "db" {
  expansion { for_each = toset(["web", "api"]) }
  source = "../units/db"
  path   = "db/${each.key}"
}
unit "shard" {
  expansion { count = 2 }
  enabled = count.index > 0
  source  = "../units/db"
  path    = "shard${count.index}"
}
unit "app" {
  source = "git::https://example.test/catalog//app"
  path   = "app"
  values = { code = "${get_repo_root()}/code", root = get_repo_root() }
  autoinclude {
    dependency "db" { config_path = unit.db["web"].path }
    inputs = { id = dependency.db.outputs.id }
  }
}`,
		"units/db/terragrunt.hcl": "",
		"reader/terragrunt.hcl": `
dependency "db" {
  expansion { for_each = { a = "web", b = "api" } }
  config_path = "../${each.value}"
}
inputs = { id = dependency.db["b"].outputs.id, at = timestamp(), mixed = [uuid(), dependency.db.a.outputs.id] }`,
		"future/terragrunt.hcl": `terraform { overlay = "../x" }`,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return files
}

func TestLaterSyntax(t *testing.T) {
	l := NewLoader(laterSyntax(), Options{})
	load := func(dir string) *Unit {
		u, problems := l.Load(dir, nil)
		if len(problems) > 0 {
			t.Fatal(problems)
		}
		return u
	}
	app, reader, future := load("live/.terragrunt-stack/app"), load("reader"), load("future")

	for _, tc := range []struct {
		got  any
		want string
	}{
		{l.StackFile("live").Units, "[app db/api db/web shard1]"},
		{app.DirectUpstreams(), "[db/web]"},
		{app.Inputs, "map[id:[{db id}]]"},
		{app.Files, "[code live/terragrunt.stack.hcl]"},
		{slices.Sorted(slices.Values(reader.DirectUpstreams())), "[api web]"},
		{reader.Inputs, `map[at:[] id:[{db["b"] id}] mixed:[{db["a"] id}]]`},
		{reader.Volatile, "{[at mixed] [at] []}"},
		{append(app.Unknowns, reader.Unknowns...), "[]"},
		{future.Unknowns, "[{future/terragrunt.hcl:1 terraform.overlay ** false true}]"},
		{future.Globs, "[**]"},
	} {
		if got := strings.ReplaceAll(fmt.Sprint(tc.got), "live/.terragrunt-stack/", ""); got != tc.want {
			t.Errorf("got %s, want %s", got, tc.want)
		}
	}
}
