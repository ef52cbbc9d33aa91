package rootmodule_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// TestPassedOutputs crosses the ways to read an output with the ways to pass it on, through one and two stacks.
func TestPassedOutputs(t *testing.T) {
	t.Parallel()
	const shared = `
data "terraform_remote_state" "up" {}
locals {
  all   = data.terraform_remote_state.up.outputs
  state = data.terraform_remote_state.up
  loop  = local.loop
}
module "pick" {
  source = "../pick"
  all    = local.all
}
output "loop" { value = local.loop }
`
	reads := []string{
		"data.terraform_remote_state.up.outputs.%s",
		"data.terraform_remote_state.up[0].outputs.%s",
		`data.terraform_remote_state.up.outputs["%s"].part`,
		"local.all.%s",
		"local.state.outputs.%s",
		"module.pick.%s",
	}
	passes := []string{
		`output "%[1]s" { value = %[2]s }`,
		`output "%[1]s" { value = { url = "x://u:${%[2]s}@h" } }`,
		"locals { %[1]s = upper(%[2]s) }\noutput \"%[1]s\" { value = local.%[1]s }",
		"resource \"x\" \"%[1]s\" { a = %[2]s }\noutput \"%[1]s\" { value = x.%[1]s.a }",
		"resource \"x\" \"%[1]s\" { a = %[2]s }\noutput \"%[1]s\" { value = x.%[1]s.computed }",
		"module \"%[1]s\" {\n source = \"a/b/c\"\n a = %[2]s\n}\noutput \"%[1]s\" { value = module.%[1]s.any }",
	}
	for _, read := range reads {
		for _, pass := range passes {
			stack := func(outputs ...[2]string) string {
				text := shared
				for _, o := range outputs {
					text += fmt.Sprintf(pass, o[0], fmt.Sprintf(read, o[1])) + "\n"
				}
				return text
			}
			dirs := writeModules(t, map[string]string{
				"core": "output \"secret\" { sensitive = true }\noutput \"plain\" {}\n",
				"app":  stack([2]string{"once", "secret"}, [2]string{"open", "plain"}),
				"edge": stack([2]string{"twice", "once"}, [2]string{"still_open", "open"}),
				"pick": "output \"secret\" { value = var.all.secret }\noutput \"plain\" { value = var.all.plain }\n" +
					"output \"once\" { value = var.all.once }\noutput \"open\" { value = var.all.open }\n",
			})
			index := rootmodule.OutputIndex{}
			if got := index.Declare(dirs("app"), dirs("core")).Passed; !slices.Equal(got, []string{"once"}) {
				t.Errorf("%s with %s: app passes on %q", read, pass, got)
			}
			if got := index.Declare(dirs("edge"), dirs("app", "core")).Passed; !slices.Equal(got, []string{"twice"}) {
				t.Errorf("%s with %s: edge passes on %q", read, pass, got)
			}
		}
	}
}

func TestDeclaredOutputIsNotPassed(t *testing.T) {
	t.Parallel()
	dirs := writeModules(t, map[string]string{
		"core": "output \"secret\" { sensitive = true }\n",
		"app": `
output "everything" { value = data.terraform_remote_state.up.outputs }
output "public" {
  value     = data.terraform_remote_state.up.outputs.secret
  sensitive = false
}`,
	})
	index := rootmodule.OutputIndex{}
	if got := index.Declare(dirs("app"), dirs("core")).Passed; !slices.Equal(got, []string{"everything"}) {
		t.Errorf("app passes on %q", got)
	}
	if got := index.Declare(dirs("app"), nil).Passed; len(got) > 0 {
		t.Errorf("without a secret upstream, app passes on %q", got)
	}
}

func TestDerivationsOfBothSides(t *testing.T) {
	t.Parallel()
	reader := func(name, output string) string {
		return fmt.Sprintf("resource \"x\" %q {\n a = \"run ${data.terraform_remote_state.up.outputs.%s}\"\n b = 1\n}\n", name, output)
	}
	dirs := writeModules(t, map[string]string{
		"app":   reader("kept", "one") + "module \"m\" { source = \"../child\" }",
		"child": "",
	})("app", "child")
	former := map[string][]byte{
		filepath.Join(dirs[0], "deleted.tf"): []byte(reader("deleted", "two")),
		filepath.Join(dirs[1], "main.tf"):    []byte(reader("inner", "three")),
	}
	want := []secret.Derivation{
		{Block: "module.m.x.inner", Argument: "a", Output: "three", Status: secret.Ended},
		{Block: "x.deleted", Argument: "a", Output: "two", Status: secret.Ended},
		{Block: "x.kept", Argument: "a", Output: "one"},
	}
	if got := rootmodule.Derivations(dirs[0], t.TempDir(), "tofu", former, secret.Provenance{}); !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}

// writeModules writes one file for each module, and returns the function that gives their directories.
func writeModules(t *testing.T, modules map[string]string) func(names ...string) []string {
	root := t.TempDir()
	for name, text := range modules {
		if err := os.Mkdir(filepath.Join(root, name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, name, "main.tf"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return func(names ...string) (dirs []string) {
		for _, name := range names {
			dirs = append(dirs, filepath.Join(root, name))
		}
		return dirs
	}
}
