package runner_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/tofutest"
)

// A module with an absolute path is a link in the tool's data directory, which may be anywhere. Its
// files must still be bound.
func TestAbsoluteModuleIsBound(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, data, dir string }{
		{name: "an absolute path", data: ".terraform", dir: ".terraform/modules/m"},
		{name: "TF_DATA_DIR holds a module", data: "mods", dir: "mods/m"},
		{name: "TF_DATA_DIR is the stack", data: ".", dir: "modules/m"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			st := newStage(t, nil)
			st.Env.Export("TF_DATA_DIR=" + tc.data)
			source, edited := "./"+tc.dir, tc.dir
			if tc.data == ".terraform" {
				source, edited = filepath.Join(st.dir, "elsewhere", "m"), "elsewhere/m"
				st.writeFile("elsewhere/m/main.tf", "before")
				st.writeFile(".terraform/modules/modules.json", "{}")
				if err := os.Symlink(filepath.Join(st.dir, edited), filepath.Join(st.dir, tc.dir)); err != nil {
					t.Fatal(err)
				}
			}
			st.writeFile(edited+"/main.tf", "before")
			st.writeFile(filepath.Join(tc.data, "modules", "modules.json"), `{"Modules":[{"Key":"m","Source":"`+source+`","Dir":"`+tc.dir+`"}]}`)
			before := st.mustHashInputs()
			st.writeFile(edited+"/main.tf", "after")
			if before.Configuration == st.mustHashInputs().Configuration {
				t.Error("the module changed, and the digest did not")
			}
		})
	}
}

// Opening a pipe would block until a writer appears.
func TestPipeIsRefused(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"pipe.tf", "link.tf"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			st := newStage(t, nil)
			pipe := filepath.Join(st.dir, name)
			if name == "link.tf" {
				pipe = filepath.Join(st.dir, "pipe")
				if err := os.Symlink("pipe", filepath.Join(st.dir, name)); err != nil {
					t.Fatal(err)
				}
			}
			if err := syscall.Mkfifo(pipe, 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := st.Binder.HashInputs(api.Binding{})
			if err == nil || err.Error() != name+" cannot be read: not a regular file" {
				t.Errorf("got %v", err)
			}
		})
	}
}

// A pipe is rejected before any tool command except version, because the tool would wait for a writer.
func TestPipeIsNotInitialised(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"pipe.tf", "pipe.tf.json", "pipe.auto.tfvars", "terraform.tfvars.json", "prod.tfvars", ".terraform.lock.hcl", "terraform.tfstate", "mod/pipe.tf"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			st := newStage(t, map[string]tofutest.Fault{"init": {Hang: true}})
			st.writeFile(".terraform/modules/modules.json", `{"Modules":[{"Key":"m","Source":"./mod","Dir":"mod"}]}`)
			st.writeFile("mod/main.tf", "")
			if name != "prod.tfvars" {
				st.writeFile("prod.tfvars", "")
			}
			if err := syscall.Mkfifo(filepath.Join(st.dir, name), 0o600); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			st.Variables.Override([]string{"-var-file=prod.tfvars"})
			_, err := st.Plan(ctx, runner.Options{})
			if err == nil || !strings.Contains(err.Error(), "not a regular file") {
				t.Errorf("got %v", err)
			}
			if calls := st.fake.Calls(t); strings.Join(calls, "") != "" {
				t.Errorf("the tool was started: %q", calls)
			}
		})
	}
}

// A plan without a warrant holds secrets and cannot be applied.
func TestPlanWithoutWarrantIsRemoved(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	p, err := st.Plan(context.Background(), runner.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	st.writeFile("x.plan.warrant.json/full", "") // a non-empty directory cannot be replaced
	err = st.Save(p, "x.plan", []byte("warrant"))
	if err == nil || strings.Contains(err.Error(), "tmp-") {
		t.Errorf("got %v", err)
	}
	if _, err := os.Stat(filepath.Join(st.dir, "x.plan")); err == nil {
		t.Error("the plan file is left")
	}
	if left, _ := filepath.Glob(filepath.Join(st.dir, ".assize-tmp-*")); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func TestGitIgnoreIsRepaired(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "*.log\n", "*\n!plan.tfplan\n", "*\n"} {
		st := newStage(t, nil)
		st.writeFile(".assize/.gitignore", text)
		st.planAndSave()
		if data, err := os.ReadFile(filepath.Join(st.dir, ".assize", ".gitignore")); err != nil || string(data) != "*\n!/hooks/\n!/hooks/*\n" {
			t.Errorf("%q became %q, %v", text, data, err)
		}
	}
}

// Files of killed processes are removed in both locations. Files in use and unrelated ones stay.
func TestSweepFiles(t *testing.T) {
	t.Parallel()
	random := strings.Repeat("A", 26)
	stale := []string{
		".assize/tmp-1", ".assize/.assize-tmp-2", ".assize/plan.warrant.json." + random,
		".assize-tmp-3", "x.plan.warrant.json." + random,
	}
	kept := []string{"tmp-4", "y.plan.warrant.json." + random, "x.plan.warrant.json.backup", ".assize/tmp-live"}
	st := newStage(t, nil)
	for _, name := range slices.Concat(stale, kept) {
		st.writeFile(name, "secret")
	}
	live, err := os.Open(filepath.Join(st.dir, ".assize", "tmp-live"))
	if err != nil {
		t.Fatal(err)
	}
	defer live.Close()
	if err := syscall.Flock(int(live.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	if _, err := st.Plans.Void("x.plan"); err != nil {
		t.Fatal(err)
	}
	st.planAndSave()
	for _, name := range stale {
		if _, err := os.Stat(filepath.Join(st.dir, name)); err == nil {
			t.Errorf("%s is left", name)
		}
	}
	for _, name := range kept {
		if _, err := os.Stat(filepath.Join(st.dir, name)); err != nil {
			t.Errorf("%s is gone", name)
		}
	}
}

func TestInvalidPlanPaths(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ file, want string }{
		{file: "review.tfplan", want: ""}, {file: "./-x", want: ""}, {file: ".assize/other", want: ""}, {file: "", want: ""}, {file: planstore.DefaultFile, want: ""},
		{file: "-x", want: "--out -x looks like a flag"},
		{file: ".assize/.gitignore", want: "--out .assize/.gitignore: a plan cannot have the name of a .gitignore file"},
		{file: ".assize/plan.warrant.json", want: "--out .assize/plan.warrant.json: a plan cannot have the name of a .warrant.json file"},
		{file: "MAIN.TF", want: "--out MAIN.TF: a plan cannot have the name of a .tf file"},
		{file: "a.auto.tfvars.json", want: "--out a.auto.tfvars.json: a plan cannot have the name of a .tfvars.json file"},
		{file: "terraform.tfstate", want: "--out terraform.tfstate: a plan cannot have the name of a .tfstate file"},
		{file: "nowhere/x", want: "--out nowhere/x: there is no directory DIR/nowhere"},
	} {
		st := newStage(t, nil)
		_, err := st.Plans.Void(tc.file)
		got := ""
		if err != nil {
			got = strings.ReplaceAll(err.Error(), st.dir, "DIR")
		}
		if got != tc.want {
			t.Errorf("%q: got %q, want %q", tc.file, got, tc.want)
		}
	}
}

// TestClaimOfInvalidWarrant checks that errors show no temporary file name.
func TestClaimOfInvalidWarrant(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	st.planAndSave()
	v, err := st.Take("")
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	warrant := filepath.Join(st.dir, ".assize", "plan.warrant.json")
	if err := os.Remove(warrant); err != nil {
		t.Fatal(err)
	}
	err = v.Claim()
	if problem.Code(err) != api.Conflict || err.Error() != "the saved plan has been applied or removed meanwhile: "+warrant+" is gone" {
		t.Errorf("got %v", err)
	}
	st.writeFile(".assize/plan.warrant.json/x", "") // a directory can be renamed but not read
	if err = v.Claim(); err == nil || strings.Contains(strings.ReplaceAll(err.Error(), st.dir, ""), "json.") {
		t.Errorf("got %v", err)
	}
}
