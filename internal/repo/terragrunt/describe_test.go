package terragrunt

import (
	"slices"
	"testing"
	"testing/fstest"
)

func TestPathsFromTheWorkingCopy(t *testing.T) {
	const (
		varFile = `extra_arguments "a" { arguments = ["-var-file=`
		hook    = `before_hook "a" { execute = ["sh", "`
	)
	for _, c := range []struct{ source, block string }{
		{"../module", varFile + "../../../../shared/a.sh"},
		{"..//module", varFile + "../shared/a.sh"},
		{"..//deep/module", varFile + "../../shared/a.sh"},
		{"git::https://example.test/a.git//b?ref=v1", varFile + "../../../../../shared/a.sh"},
		{"tfr:///a/b/c?version=1.0.0", varFile + "../../../../shared/a.sh"},
		{"../module", hook + "../../../../shared/a.sh"},
	} {
		u, err := Load(fstest.MapFS{
			"shared/a.sh":        {},
			"app/terragrunt.hcl": {Data: []byte("terraform {\nsource = \"" + c.source + "\"\n" + c.block + "\"] }\n}\n")},
		}, "app", Options{})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Contains(u.Files, "shared/a.sh") || len(u.Unknowns) > 0 {
			t.Errorf("%v: reads %q, with the unknowns %v", c, u.Files, u.Unknowns)
		}
	}
}

func TestMayHaveHookFor(t *testing.T) {
	for block, want := range map[string]bool{
		`after_hook "a" { commands = ["plan", "apply"] }`:                           true,
		`before_hook "a" { commands = get_terraform_commands_that_need_locking() }`: true,
		`before_hook "a" { commands = split(",", run_cmd("./commands")) }`:          true,
		`before_hook "a" { commands = ["plan"] }`:                                   false,
		`error_hook "a" { commands = ["apply"] }`:                                   false,
		"after_hook \"a\" {\ncommands = [\"apply\"]\nif = false\n}":                 false,
	} {
		u, err := Load(fstest.MapFS{"app/terragrunt.hcl": {Data: []byte("terraform {\n" + block + "\n}\n")}}, "app", Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := u.MayHaveHookFor("apply"); got != want {
			t.Errorf("%s: got %t", block, got)
		}
	}
}
