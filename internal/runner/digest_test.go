package runner_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tofu"
)

func (st *stage) mustHashInputs() api.Binding {
	st.t.Helper()
	st.Variables.Override([]string{"-var-file=prod.tfvars"})
	if err := st.Variables.LoadUnchecked(nil); err != nil {
		st.t.Fatal(err)
	}
	b, err := st.Binder.HashInputs(api.Binding{Salt: "salt"})
	if err != nil {
		st.t.Fatal(err)
	}
	return b
}

func TestEachInputChangesItsOwnDigest(t *testing.T) {
	t.Parallel()
	remove := func(name string) func(*stage) {
		return func(st *stage) {
			if err := os.Remove(filepath.Join(st.dir, name)); err != nil {
				st.t.Fatal(err)
			}
		}
	}
	write := func(name, text string) func(*stage) { return func(st *stage) { st.writeFile(name, text) } }
	env := func(entry string) func(*stage) {
		return func(st *stage) { st.Env.Export(entry) }
	}
	for _, tc := range []struct {
		name string
		do   func(*stage)
		want string
	}{
		{name: "nothing", do: func(*stage) {}, want: ""},
		{name: "a byte of the configuration", do: write("main.tf", "resource {} \n"), want: "configuration"},
		{name: "a new file", do: write("new.tf.json", "{}"), want: "configuration"},
		{name: "a new file of OpenTofu", do: write("new.tofu", ""), want: "configuration"},
		{name: "a file is gone", do: remove("other.tf"), want: "configuration"},
		{name: "a local module", do: write("../modules/net/main.tf", "changed"), want: "configuration"},
		{name: "a link's target", do: write("../shared.tf", "changed"), want: "configuration"},
		{name: "a link that leads nowhere", do: remove("../shared.tf"), want: "configuration"},
		{name: "a downloaded module is the plan file's business", do: write(".terraform/modules/far/main.tf", "changed"), want: ""},
		{name: "a readme", do: write("README.md", "changed"), want: ""},
		{name: "an editor's file", do: write(".#main.tf", "changed"), want: ""},
		{name: "the lock file", do: write(".terraform.lock.hcl", "changed"), want: "lock"},
		{name: "the lock file is gone", do: remove(".terraform.lock.hcl"), want: "lock"},
		{name: "terraform.tfvars", do: write("terraform.tfvars", "a = 2"), want: "variables"},
		{name: "a new auto.tfvars", do: write("z.auto.tfvars.json", `{"c": 1}`), want: "variables"},
		{name: "a named variable file", do: write("prod.tfvars", "b = 2"), want: "variables"},
		{name: "a named variable file is gone", do: remove("prod.tfvars"), want: "variables"},
		{name: "a variable file that is not used", do: write("dev.tfvars", "a = 2"), want: ""},
		{name: "TF_VAR_c", do: env("TF_VAR_c=2"), want: "variables"},
		{name: "TF_VAR_a, which a file overrides", do: env("TF_VAR_a=2"), want: ""},
		{name: "another environment variable", do: env("HOME=/nowhere"), want: ""},
		{name: "TF_WORKSPACE", do: env("TF_WORKSPACE=prod"), want: "workspace"},
		{name: "the chosen workspace", do: write(".terraform/environment", "prod"), want: "workspace"},
		{name: "the tool", do: func(st *stage) { st.Tool.Pin(tofu.Tool{Name: "tofu", Path: filepath.Join(st.dir, "main.tf")}, "") }, want: "tool"},
		{name: "the tool's name", do: func(st *stage) { st.Tool.Pin(tofu.Tool{Name: "terraform", Path: st.fake.Path}, "") }, want: "tool"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			st := newFullStage(t)
			before := st.mustHashInputs()
			tc.do(st)
			after := st.mustHashInputs()
			got := ""
			for _, f := range []struct {
				name  string
				moved bool
			}{
				{name: "configuration", moved: before.Configuration != after.Configuration}, {name: "lock", moved: before.LockFile != after.LockFile},
				{name: "variables", moved: before.Variables != after.Variables}, {name: "workspace", moved: before.Workspace != after.Workspace},
				{name: "tool", moved: before.Tool != after.Tool},
			} {
				if f.moved {
					got += f.name
				}
			}
			if got != tc.want {
				t.Errorf("moved %q, want %q", got, tc.want)
			}
		})
	}
}

// TestFilesOfTheConfiguration checks that each file has a digest under its user-visible name, up to a
// limit.
func TestFilesOfTheConfiguration(t *testing.T) {
	t.Parallel()
	st := newFullStage(t)
	before := st.mustHashInputs().Files
	if before["main.tf"] == "" || before["../modules/net/main.tf"] == "" || before["README.md"] != "" {
		t.Fatalf("the files are %v", before)
	}
	st.writeFile("main.tf", "changed")
	st.writeFile("bad\xff.tf", "") // which JSON cannot write
	after := st.mustHashInputs().Files
	if len(after) != len(before) || after["main.tf"] == before["main.tf"] || after["../modules/net/main.tf"] != before["../modules/net/main.tf"] {
		t.Errorf("the files were %v and are %v", before, after)
	}
	for i := range 300 {
		st.writeFile(fmt.Sprintf("f%d.tf", i), "")
	}
	if many := st.mustHashInputs(); many.Files != nil || many.Configuration == "" {
		t.Errorf("%d files are listed, want only the configuration's digest", len(many.Files))
	}
}

// newFullStage returns a stack with every kind of plan input.
func newFullStage(t *testing.T) *stage {
	t.Helper()
	st := newStage(t, nil)
	st.dir = filepath.Join(st.dir, "stack")
	st.Work.MoveTo(st.dir)
	st.writeFile("main.tf", "resource {}\n")
	st.writeFile("other.tf", "")
	st.writeFile("variables.tf", "variable \"a\" {}\nvariable \"b\" {}\nvariable \"c\" { default = 0 }\n")
	st.writeFile("../shared.tf", "shared")
	st.writeFile("../modules/net/main.tf", "module")
	st.writeFile(".terraform/modules/far/main.tf", "far")
	st.writeFile(".terraform/modules/modules.json",
		`{"Modules":[{"Key":"","Source":"","Dir":"."},{"Key":"net","Source":"../modules/net","Dir":"../modules/net"},{"Key":"far","Source":"git::x","Dir":".terraform/modules/far"}]}`)
	st.writeFile(".terraform.lock.hcl", "lock")
	st.writeFile("terraform.tfvars", "a = 1")
	st.writeFile("prod.tfvars", "b = 1")
	if err := os.Symlink("../shared.tf", filepath.Join(st.dir, "shared.tf")); err != nil {
		t.Fatal(err)
	}
	return st
}

// Equal variables have different digests in two warrants, and equal ones with the same salt.
func TestVariablesAreSalted(t *testing.T) {
	t.Parallel()
	st := newFullStage(t)
	digest := func(salt string) string {
		b, err := st.Binder.HashInputs(api.Binding{Salt: salt})
		if err != nil {
			t.Fatal(err)
		}
		return b.Variables
	}
	first, second, other := digest("a"), digest("a"), digest("b")
	if first != second || first == other {
		t.Errorf("wrong use of the salt: got %s, then %s, and %s with another salt", first, second, other)
	}
}
