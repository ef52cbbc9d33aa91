package scan

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// texts has every kind of expression that a fact can represent, and some that it cannot.
var texts = []string{
	`"k"`, `"a for b"`, `1`, `true`, `null`, `"${terraform.workspace}/k"`, `terraform.workspace`, `path.module`, `"${path.root}/s"`,
	`local.a`, `local.w`, `local.v`, `local.gone`, `"${local.a}-${local.w}"`, `var.x`, `var.set`, `var.gone`, `var.hidden`, `"${var.y}-${var.x}"`, `toset(var.set)`, `{ name = var.y }`, `"${var.x}/${terraform.workspace}"`, `each.key`,
	`"${each.value}/k"`, `join("/", ["a", "b"])`, `upper(local.a)`, `(("k"))`, `true ? "a" : "b"`, `terraform.workspace == "x" ? "a" : "b"`,
	`[for s in ["a"] : s]`, `"%{for s in ["a"]}${s}%{endfor}"`, "<<EOT\nk\nEOT\n", "<<-EOT\n  ${terraform.workspace}\n  EOT\n", `{ name = "w" }`, `{ name = terraform.workspace }`,
	`{}`, `{ key = "k", region = var.x, (terraform.workspace) = "x" }`, `[{ prefix = "p-" }]`, `toset(["a", "b"])`, `{ a = "b", c = terraform.workspace }`, `file("x")`, `data.a.b.c`, `"é${terraform.workspace}"`, `["a"][0]`, `merge({ key = "k" }, { bucket = terraform.workspace })`,
}

// declared are the variables of the directories here.
const declared = `
variable "x" {}
variable "y" { default = "Y" }
variable "set" {
  type    = set(string)
  default = ["a", "b"]
}
variable "hidden" {
  default   = "canary"
  sensitive = true
}
`

// assignments returns the variables' possible values: their defaults alone, and those of a plan.
func (s *scanner) assignments(d *directory) []*assignment {
	text := "X"
	return []*assignment{s.assignVariables(d, settings.Effective{}), s.assignVariables(d, settings.Effective{
		Env: map[string]settings.PerMode{"TF_VAR_x": {Plan: &text}, "TF_VAR_hidden": {Plan: &text}},
	})}
}

// TestFactExpression checks each expression in each argument by itself; in random
// combinations, one of them usually prevents a fact.
func TestFactExpression(t *testing.T) {
	t.Parallel()
	for _, argument := range []string{
		`config = { bucket = "b", key = %s }`, "config = %s", "workspace = %s\nconfig = { bucket = 1, key = 2 }",
		"for_each = %s\nconfig = { bucket = 1, key = each.key }", "count = %s\nconfig = { bucket = 1, key = count.index }",
	} {
		noted := 0
		for _, text := range texts {
			read := "data \"terraform_remote_state\" \"r\" {\nbackend = \"s3\"\n" + fmt.Sprintf(argument, text) + "\n}\n"
			if sameFact(t, map[string]string{"main.tf": "locals {\na = \"A\"\nw = terraform.workspace\nv = var.x\n}\n" + declared + read}) {
				noted++
			}
		}
		if noted < 10 {
			t.Errorf("%s: only %d facts", argument, noted)
		}
	}
}

// TestFact checks that a cached fact gives the same results as the syntax tree, for every workspace
// and location.
func TestFact(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(r *rapid.T) {
		text := func() string { return rapid.SampledFrom(texts).Draw(r, "text") }
		var b strings.Builder
		fmt.Fprintf(&b, "locals {\n  a = \"A\"\n  w = terraform.workspace\n  v = %s\n}\n%s", text(), declared)
		fmt.Fprintf(&b, "terraform {\n  backend %q {\n    bucket = %s\n    key = %s\n    path = %s\n    workspaces {\n      name = %s\n    }\n  }\n}\n",
			rapid.SampledFrom([]string{"s3", "local", "remote", "gcs"}).Draw(r, "kind"), text(), text(), text(), text())
		fmt.Fprintf(&b, "module \"m\" {\n  source = %s\n  version = %s\n}\n", text(), text())
		each := ""
		if rapid.Bool().Draw(r, "each") {
			each = "  for_each = " + text() + "\n"
		}
		config := fmt.Sprintf("{\n    bucket = %s\n    key = %s\n    region = %s\n    workspaces = %s\n  }", text(), text(), text(), text())
		if rapid.IntRange(0, 4).Draw(r, "whole") == 0 {
			config = text()
		}
		fmt.Fprintf(&b, "data \"terraform_remote_state\" \"r\" {\n%s  backend = %s\n  workspace = %s\n  config = %s\n}\n", each, rapid.SampledFrom([]string{`"s3"`, `"remote"`, `"gcs"`, text()}).Draw(r, "backend"), text(), config)
		fmt.Fprintf(&b, "provider \"tfe\" {\n  organization = %s\n}\ndata \"tfe_outputs\" \"o\" {\n  organization = %s\n  workspace = %s\n}\n", text(), text(), text())
		sameFact(r, map[string]string{"main.tf": b.String()})
	})
}

// TestFactOfCases repeats TestFact for the files of every case. Some must be cacheable.
func TestFactOfCases(t *testing.T) {
	t.Parallel()
	cases, err := filepath.Glob("testdata/*.txtar")
	if err != nil || len(cases) == 0 {
		t.Fatal(err)
	}
	noted := 0
	for _, name := range cases {
		archive, err := txtar.ParseFile(name)
		if err != nil {
			t.Fatal(err)
		}
		dirs := map[string]map[string]string{}
		for _, f := range archive.Files {
			dir, base := filepath.Split(f.Name)
			if tfconfig.IsConfiguration(base) {
				if dirs[dir] == nil {
					dirs[dir] = map[string]string{}
				}
				dirs[dir][base] = string(f.Data)
			}
		}
		for _, files := range dirs {
			if sameFact(t, files) {
				noted++
			}
		}
	}
	if noted == 0 {
		t.Error("no fact was made")
	}
}

// sameFact reports whether a fact could be made.
func sameFact(t interface {
	Fatal(...any)
	Fatalf(string, ...any)
}, files map[string]string) bool {
	memory := fstest.MapFS{}
	for name, text := range files {
		memory["x/y/"+name] = &fstest.MapFile{Data: []byte(text)}
	}
	s, err := newScanner(memory, Options{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	parsed := func() (*directory, map[string][]byte) {
		d, data := newDirectory("x/y"), map[string][]byte{}
		for _, name := range tfconfig.Files(s.dirs["x/y"], "tofu") {
			name = "x/y/" + name
			data[name] = []byte(files[filepath.Base(name)])
			d.loadFile(data[name], name)
		}
		return d, data
	}
	plain, _ := parsed()
	noted, data := parsed()
	f, ok := noted.toFact(data)
	if !ok {
		return false
	}
	noted.restoreFact(f)
	if want, got := s.describeDirectory(plain), s.describeDirectory(noted); got != want {
		t.Fatalf("%v\nfrom the tree:\n%s\nfrom the fact:\n%s", files, want, got)
	}
	return true
}

// describeDirectory returns all of a directory's scan results.
func (s *scanner) describeDirectory(d *directory) string {
	var b strings.Builder
	s.resolveCalls(d)
	fmt.Fprintln(&b, d.known, d.warnings, d.problems, d.stackPosition(), d.resources)
	for _, workspace := range []string{"", "default", "x"} {
		for _, given := range s.assignments(d) {
			var st stack.Stack
			sc := s.evaluateStack(d, "tofu", workspace, given)
			if p, ok := d.stateLocation(sc, nil); ok {
				p.locateState(&st, workspace, "x/y")
			}
			sc.addReads(&st, &stackBuild{})
			fmt.Fprintln(&b, st.State, st.StatePatterns, sortedStates(st.Reads), st.PartialReads)
		}
	}
	return b.String()
}
