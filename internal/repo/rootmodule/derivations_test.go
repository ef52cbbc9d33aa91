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
	if got := rootmodule.Derivations(dirs[0], t.TempDir(), "tofu", former, rootmodule.Reads{}); !slices.Equal(got, want) {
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
