package unit

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

// pauseAt returns a unit whose Terragrunt has called the tool.
func pauseAt(t *testing.T, remote Remote, call unitrun.Call) *Unit {
	t.Helper()
	e := settings.Effective{Path: "app"}
	e.Terragrunt.Enabled = true
	work := runnertest.NewDir(t, e, map[string]string{"app/terragrunt.hcl": "inputs = {}", "app/main.tf": `variable "size" {}`})
	env := toolenv.WithoutSettings(work, []string{})
	runnertest.Derive(work, func(s tofu.Session) tofu.Session { return s.WithEnviron(env.Current()) })
	secrets := masking.New(work, nil)
	u := New(work, env, secrets, variables.New(work, env, secrets), &remote)
	work.UnitSource = u.LocalSource
	_, err := u.Scan()
	if err != nil {
		t.Fatal(err)
	}
	u.command = call.Args[:1]
	call.Dir = filepath.Join(u.dir, call.Dir)
	if err := u.enterCall(&call); err != nil {
		t.Fatal(err)
	}
	return u
}

func TestSessionFollowsTheCallUntilItLeaves(t *testing.T) {
	u := pauseAt(t, Remote{Reserved: func(name string) bool { return name == "HOME" }}, unitrun.Call{
		Dir:  ".terragrunt-cache/a/b",
		Args: []string{"plan", "-parallelism=2", "-out", "copy.tfplan"},
		Env:  []string{"TF_VAR_size=large", "HOME=/elsewhere"},
	})
	options, err := u.work.Session().EnvironmentOptions("plan")
	if err != nil || !slices.Equal(options, tofu.Options{"-parallelism=2"}) || u.planCopy != "copy.tfplan" {
		t.Errorf("got the options %q, the copy %q and %v", options, u.planCopy, err)
	}
	if tool := u.work.Tool(); tool.Getenv("TF_VAR_size") != "large" || tool.Getenv("HOME") != "" {
		t.Errorf("the environment is %q", tool.Env)
	}
	if !u.AtCommand() || !u.work.InTerragruntDir() {
		t.Errorf("the session is in %s; at the command: %t", u.work.ToolDir(), u.AtCommand())
	}

	u.Leave()
	if len(u.work.Tool().Env) > 0 || u.work.InTerragruntDir() {
		t.Errorf("the session stays in %s with %q", u.work.ToolDir(), u.work.Tool().Env)
	}
}

func TestApplyMayNotAskForAnotherPlan(t *testing.T) {
	for _, tc := range []struct {
		name, argument, wantErr string
		planned                 plan.Flags
	}{
		{name: "an option of execution", argument: "-parallelism=2"},
		{name: "the planned target", argument: "-target=a.b", planned: plan.Flags{Targets: []string{"a.b"}}},
		{name: "a new target", argument: "-target=a.b", wantErr: "have -target"},
		{name: "the planned value", argument: "-var=size=large"},
		{name: "another value", argument: "-var=size=small", wantErr: "give the variable size another value"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			u := pauseAt(t, Remote{}, unitrun.Call{Args: []string{"apply", tc.argument}, Env: []string{"TF_VAR_size=large"}})
			runnertest.CheckError(t, u.CheckApply(tc.planned, ""), tc.wantErr)
		})
	}
}
