//go:build integration && e2e

package job

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// newUnitServer runs the unit app, which has the given configuration and one variable.
func newUnitServer(t *testing.T, config string) *fakeServer {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{
		"assize.yaml": "terragrunt: {enabled: true}",
		"root.hcl": `
remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "${get_repo_root()}/${path_relative_to_include()}.tfstate" }
}`,
		"up/terragrunt.hcl":  `include { path = "../root.hcl" }`,
		"up/main.tf":         "",
		"app/terragrunt.hcl": "include { path = \"../root.hcl\" }\n" + config,
		"app/main.tf":        "variable \"value\" {}\nresource \"terraform_data\" \"a\" { input = \"<${var.value}>\" }",
	})
	program, err := filepath.Abs("../../../.bin/e2e/terragrunt-1.0")
	testkit.Must(t, err)
	s.boot.Terragrunt, err = filepath.EvalSymlinks(program)
	testkit.Must(t, err)
	s.Directory, s.Request.Commit = "app", "0123456789abcdef"
	s.Repository = &attempt.Repository{Key: "app", Mode: "plan", Branch: "topic", Name: "acme/infra", Forge: "https://forge.example.test"}
	return s
}

func TestUnitSeesAClone(t *testing.T) {
	s := newUnitServer(t, `inputs = { value = join(" ", [
  basename(get_repo_root()),
  run_cmd("git", "-C", "..", "rev-parse", "--short", "HEAD"),
  run_cmd("git", "branch", "--show-current"),
  run_cmd("sh", "-c", "git config --get remote.origin.url | sed s,.*/,,"),
]) }`)
	s.runPlanPhases("<infra 0123456 topic infra.git>")
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "1 added")
}

// Terragrunt runs the unit's commands before the grant too.
func TestUnitGetsApplyOnlyVariables(t *testing.T) {
	s := newUnitServer(t, `locals { seen = run_cmd("sh", "-c", "echo key=$KEY. >&2") }
inputs = { value = get_env("VALUE", "a") }`)
	s.applyOnly = []attempt.Variable{applyOnlyEnv("KEY", "granted"), applyOnlyEnv("VALUE", "unplanned")}
	s.runPlanPhases()

	s.fault = refuseGrant
	assertLacks(t, s.expectPhase(run.PhaseApply, run.OutcomeFailed, "key=."), "key=granted.")

	s.fault = nil
	s.expectPhase(run.PhaseApply, run.OutcomeFailed, "key=granted.", "changed")

	s.applyOnly = s.applyOnly[:1]
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "key=granted.", "1 added")
}

func TestUnitCannotReadHistory(t *testing.T) {
	s := newUnitServer(t, `inputs = { value = run_cmd("sh", "-c", "git describe || echo none") }`)
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "a run_cmd calls git describe")
}

func TestUnitExcludedByCommand(t *testing.T) {
	s := newUnitServer(t, "exclude {\nif = run_cmd(\"echo\", \"yes\") == \"yes\"\nactions = [\"all\"]\n}")
	s.runPlanPhases("excludes the unit")
	if s.result.Changes {
		t.Error("the plan has changes")
	}
}

func TestUnitRunsHooksWithoutChanges(t *testing.T) {
	s := newUnitServer(t, `inputs = { value = "a" }
terraform {
  after_hook "announce" {
    commands = get_terraform_commands_that_need_parallelism()
    execute  = ["sh", "-c", "echo hook of $TG_CTX_COMMAND"]
  }
}`)
	s.runPlanPhases()
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "1 added")
	s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, "Only hooks run")
	if s.result.Changes || !s.result.UpdatesState {
		t.Errorf("changes: %t, needs an apply: %t", s.result.Changes, s.result.UpdatesState)
	}
	s.runPlanPhases()
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "hook of apply")
}

func TestUnitFailsAfterApply(t *testing.T) {
	s := newUnitServer(t, `inputs = { value = "a" }
terraform {
  after_hook "smoke" {
    commands = ["apply"]
    execute  = ["false"]
  }
}`)
	s.runPlanPhases()
	s.expectPhase(run.PhaseApply, run.OutcomeFailed, "1 added", "the plan was applied, but the Terragrunt hook smoke failed", "plan and apply again")
	if applied := s.result.Report.Apply; applied == nil || !applied.Complete {
		t.Errorf("the apply is not recorded as complete: %+v", applied)
	}
}

func TestUnitMasksSecretOfRemovedDependency(t *testing.T) {
	s := newUnitServer(t, `inputs = { value = "public" }`)
	s.runPlanPhases()
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded)
	for name, state := range s.stored {
		s.stored[name] = bytes.ReplaceAll(state, []byte("public"), []byte("canary"))
	}
	s.Repository.FormerInputs = []string{"value"}
	assertLacks(t, s.runPlanPhases("1 to change"), "canary")
	assertContains(t, string(s.stored["plan-json"]), `"before_sensitive":{"input":true`)
}

func TestUnitMasksFormerSecret(t *testing.T) {
	s := newUnitServer(t, "dependency \"up\" { config_path = \"../up\" }\ninputs = { value = dependency.up.outputs.secret }")
	s.Repository.LocalStates = map[string]string{"up.tfstate": "up"}
	rotate := func(value string) {
		s.stored["up"] = []byte(`{"version":4,"terraform_version":"1.9.0","serial":1,"lineage":"up","outputs":{"secret":{"type":"string","sensitive":true,"value":"` + value + `"}}}`)
	}
	rotate("canary-one")
	s.runPlanPhases()
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded)
	rotate("canary-two")
	assertLacks(t, s.runPlanPhases("1 to change"), "canary")
	assertContains(t, string(s.stored["plan-json"]), `"before_sensitive":{"input":true`)
}

func TestUnitBindsRenderedFile(t *testing.T) {
	for text, want := range map[string]run.Outcome{"same": run.OutcomeSucceeded, "$TG_CTX_COMMAND": run.OutcomeFailed} {
		t.Run(string(want), func(t *testing.T) {
			s := newUnitServer(t, `inputs = { value = "a" }
generate "deploy" {
  path      = "deploy.tf"
  if_exists = "overwrite"
  contents  = "resource \"terraform_data\" \"deploy\" {\nprovisioner \"local-exec\" { command = \"cat manifest.yaml\" }\n}"
}
terraform {
  before_hook "render" {
    commands = ["plan", "apply"]
    execute  = ["sh", "-c", "echo `+text+` >manifest.yaml"]
  }
}`)
			s.runPlanPhases()
			s.expectPhase(run.PhaseApply, want, map[bool]string{true: "2 added", false: "manifest.yaml changed"}[text == "same"])
		})
	}
}
