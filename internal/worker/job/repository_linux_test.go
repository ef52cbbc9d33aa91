//go:build integration

package job

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func newRepository(t *testing.T, tool string) *fakeServer {
	t.Parallel()
	files := map[string]string{
		"assize.yaml": `
stacks: {instances: {from_var_files: "env/*.tfvars"}}
backend_config: ["workspace_dir=../state/{{ .Name }}"]
env:
  TF_VAR_role: {plan: reader, apply: deployer}
  API_TOKEN: canary`,
		"app/.assize.yaml":    `workspace: "{{ .Instance }}"`,
		"app/env/prod.tfvars": "size = \"large\"\nowner = \"file\"",
		"app/main.tf": `
terraform {
  backend "local" {}
}
variable "size" {}
variable "role" {}
variable "owner" {}
data "terraform_remote_state" "up" {
  backend = "local"
  config  = { path = "../state/up-${terraform.workspace}.tfstate" }
}
resource "terraform_data" "a" {
  for_each = toset([data.terraform_remote_state.up.outputs.used])
  input    = "${terraform.workspace} ${var.size} ${var.role} ${var.owner}"
}`}
	for name, script := range map[string]string{"pre-plan": "echo built >artifact", "post-plan": "grep -q terraform_data $ASSIZE_PLAN_JSON", "pre-apply": "cat artifact", "post-apply": ""} {
		files[".assize/hooks/"+name+".sh"] = "#!/bin/sh\necho " + name + " $ASSIZE_STACK $TF_VAR_role $API_TOKEN\n" + script
	}
	s := newServer(t, tool, files)
	s.Directory, s.Repository = "app", &attempt.Repository{Key: "app:prod", Mode: "plan", LocalStates: map[string]string{"state/up-prod.tfstate": "up"}}
	s.Inputs.Variables = []attempt.Variable{{Key: "owner", Value: "server"}}
	return s
}

func TestRepositoryWithLocalState(t *testing.T) {
	for _, tool := range []string{"tofu", "terraform"} {
		t.Run(tool, func(t *testing.T) {
			s := newRepository(t, tool)
			s.stored["up"] = upstreamState("vpc-1", "")
			s.runPlanPhases("prod large reader server", "vpc-1", "post-plan app:prod reader (sensitive)")
			s.stored["up"] = upstreamState("vpc-2", "")
			s.expectPhase(run.PhaseApply, run.OutcomeFailed, "an upstream output has changed")
			s.stored["up"] = upstreamState("vpc-1", "")
			s.fault = func(r *http.Request) int { return map[string]int{"POST/state/acme/app": 409}[r.Method+r.URL.Path] }
			s.expectPhase(run.PhaseApply, run.OutcomeUncertain, "cannot store the state")
			assertContains(t, string(s.stored["emergency-state"]), "prod large")
			s.fault = nil
			s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "built", "1 added", "post-apply app:prod deployer")
			s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, "No changes")
		})
	}
}

// TestLocalStateIsUploadedDuringApply has an apply that cannot end before the server has a snapshot. It uses Terraform,
// which writes its file after each resource.
func TestLocalStateIsUploadedDuringApply(t *testing.T) {
	t.Parallel()
	s := newServer(t, "terraform", map[string]string{"app/main.tf": `
terraform {
  backend "local" {}
}
resource "terraform_data" "early" {}
resource "terraform_data" "slow" {
  depends_on = [terraform_data.early]
  provisioner "local-exec" { command = "sleep 120" }
}`})
	s.Directory, s.Repository = "app", &attempt.Repository{Key: "app", Mode: "plan"}
	s.runPlanPhases("2 to add")

	var snapshot []byte
	s.fault = func(*http.Request) int {
		if snapshot == nil && strings.Contains(string(s.stored["app"]), `"early"`) {
			snapshot, s.cancelOn = s.stored["app"], "terraform_data.early"
		}
		return 0
	}
	s.expectPhase(run.PhaseApply, run.OutcomeCanceled)
	if first, last := readStamp(snapshot), readStamp(s.stored["app"]); first.Lineage != last.Lineage || first.Serial >= last.Serial {
		t.Errorf("the final state %+v does not follow the snapshot %+v", last, first)
	}
}

func TestRepositoryPreview(t *testing.T) {
	s := newRepository(t, "tofu")
	pending := func(output plan.Output) {
		s.Inputs.Upstream, _ = json.Marshal(preview.Pending{"up": {State: stack.State{Type: "local", ID: "state/up-prod.tfstate"}, Outputs: preview.Outputs{"used": output}}})
	}
	pending(plan.Output{After: "vpc-planned"})
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "only a plan-only run")
	s.Request.PlanOnly = true
	s.runPlanPhases("vpc-planned")
	assertContains(t, string(s.stored["plan-json"]), "vpc-planned")
	assertLacks(t, string(s.stored["plan-json"]), "preview")
	pending(plan.Output{AfterUnknown: true})
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "deferred because")
	if !s.result.Deferred {
		t.Error("the result is not deferred")
	}
	assertContains(t, s.result.Error, "for_each of terraform_data.a (app/main.tf:13)")
	warnings := s.result.Report.WithoutErrors().WithoutValues().Diagnostics
	if len(warnings) != 1 || warnings[0].Summary != "Deferred because for_each uses an unknown value" || warnings[0].Address == "" || warnings[0].Line == 0 {
		t.Errorf("the warnings for the comment are %+v", warnings)
	}
}

func TestRepositoryHiddenCode(t *testing.T) {
	t.Parallel()
	const code = "resource \"terraform_data\" \"id\" {}\nresource \"terraform_data\" \"task\" {\n  input = jsonencode([terraform_data.id.id, \"old\"])\n}\n"
	s := newServer(t, "tofu", map[string]string{"app/main.tf": strings.Replace(code, "old", "new", 1)})
	s.Directory, s.Repository = "app", &attempt.Repository{Key: "app", Mode: "plan"}
	s.stored[string(run.FileFormerCode)], _ = json.Marshal(codeedit.Former{"app/main.tf": []byte(code)})
	s.Inputs.Changed = check.ChangedFiles{"app/main.tf": nil}
	s.expectPhase(run.PhasePlan, run.OutcomeSucceeded)
	want := []string{"#app/main.tf:3", `-input = jsonencode([terraform_data.id.id, "old"])`, `+input = jsonencode([terraform_data.id.id, "new"])`}
	if got := s.result.CodeDiffs; len(got) != 1 || !slices.Equal(got[0].Rows, want) {
		t.Errorf("got %+v", got)
	}
	if r := s.result.Reach; r == nil || r.Opaque || len(r.Blocks) != 1 || r.Blocks["terraform_data.task"]["input"] == 0 {
		t.Errorf("the edit reaches %+v", r)
	}
}

func TestRepositoryBackends(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", nil)
	s.Repository = &attempt.Repository{Key: ".", Mode: "plan"}
	backend := func(block string) {
		s.stored["configuration"] = packFiles(t, map[string]string{"main.tf": "resource \"terraform_data\" \"a\" {}\nterraform {\n" +
			strings.NewReplacer("HOST", strings.TrimPrefix(s.boot.Server, "https://"), ";", "\n").Replace(block) + "\n}"})
	}
	locks := 0
	s.fault = func(r *http.Request) int {
		if r.Method == "LOCK" {
			locks++
		}
		return map[string]int{"/lock": http.StatusOK}[r.URL.Path]
	}
	backend(`backend "http" {;address = "https://HOST/state/own";lock_address = "https://HOST/lock";unlock_address = "https://HOST/lock";}`)
	s.runPlanPhases()
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded)
	s.expectPhase(run.PhaseApply, run.OutcomeFailed, "the state has changed")
	if !s.result.OwnBackend || s.grants != 1 || locks != 1 || s.stored["app"] != nil { // only the apply locks
		t.Errorf("%+v, %d grants, %d locks, server state %q", s.result, s.grants, locks, s.stored["app"])
	}

	backend(`cloud {;hostname = "HOST";organization = "acme";workspaces { name = "other" };}`)
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "the backend names stack acme/other")
	s.Stack = "other"
	s.runPlanPhases()
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded)
	if s.result.OwnBackend || s.stored["other"] == nil {
		t.Errorf("%+v, server state %q", s.result, s.stored["other"])
	}
}

func TestRepositorySpecification(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"app/estate.cue": "package estate\n$output: greeting: \"hello\"\n"})
	s.Directory, s.Repository = "app", &attempt.Repository{Key: "app", Mode: "plan"}
	s.runPlanPhases("greeting")
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded)
	assertContains(t, string(s.stored["app"]), "hello")
}

func TestCommittedWorkspace(t *testing.T) {
	t.Parallel()
	files := map[string]string{"app/main.tf": `output "o" { value = "in-${terraform.workspace}" }`, "app/.terraform/environment": "prod\n"}
	s := newServer(t, "tofu", files)
	s.Directory, s.Repository = "app", &attempt.Repository{Key: "app", Mode: "plan"}
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, `app/.terraform/environment selects the workspace "prod"`)
	files["app/.assize.yaml"] = "workspace: prod"
	s.stored["configuration"], s.Repository.Key = packFiles(t, files), "app:prod"
	s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, "in-prod")
}

func TestCommittedBackendSettings(t *testing.T) {
	t.Parallel()
	files := map[string]string{"app/main.tf": "terraform {\n  backend \"local\" {}\n}",
		"app/.terraform/terraform.tfstate": `{"version": 3, "backend": {"type": "local", "config": {"path": "prod.json", "workspace_dir": null}}}`}
	s := newServer(t, "tofu", files)
	s.Directory, s.Repository = "app", &attempt.Repository{Key: "app", Mode: "plan"}
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, `sets the backend's "path"`)
	files["app/main.tf"] = "terraform {\n  backend \"local\" { path = \"prod.json\" }\n}"
	s.stored["configuration"] = packFiles(t, files)
	s.expectPhase(run.PhasePlan, run.OutcomeSucceeded)
}

func TestNameOfTopDirectory(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": `output "o" { value = "ex-${basename(path.cwd)}" }`})
	s.Directory = ""
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "main.tf:1 uses the name of a directory", "--working-directory")
	s.Repository = &attempt.Repository{Key: ".", Mode: "plan"}
	s.stored["configuration"] = packFiles(t, map[string]string{"main.tf": `variable "name" { default = "" }
resource "terraform_data" "a" { input = coalesce(var.name, basename(path.cwd)) }`})
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "main.tf:2 uses the name of a directory")
	s.Inputs.Variables = []attempt.Variable{{Key: "name", Value: "network"}}
	s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, "network")
}

func TestSavedPlanWithEphemeralVariable(t *testing.T) {
	t.Parallel()
	s := newServer(t, "terraform", map[string]string{"main.tf": `variable "token" { ephemeral = true }
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "test ${var.token} = writer" }
}`})
	s.Directory, s.Request.SavePlan = "", true
	s.Inputs.Variables = []attempt.Variable{{Key: "TF_CLI_ARGS_plan", Value: "-var=token=reader", Env: true}, {Key: "TF_CLI_ARGS_apply", Value: "-var=token=writer", Env: true}}
	s.runPlanPhases("reuses this run's ephemeral variables: token")
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "do not reach the server")
}

func TestUploadedPoliciesAreNamed(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"app/main.tf": `output "o" { value = 1 }`,
		"assize.yaml": "policies: [{path: own.yaml}, {path: other.yaml, stacks: [net]}]"})
	s.Directory = "app"
	assertLacks(t, s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, "ignores the policy own.yaml"), "other.yaml")
}

func TestCommittedStateNeedsMigration(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"app/main.tf": "terraform {\n  backend \"local\" { path = \"a.tfstate\" }\n}", "app/.assize.yaml": "workspace: prod",
		"app/terraform.tfstate.d/prod/terraform.tfstate": string(upstreamState("a", "b"))})
	s.Directory, s.Repository = "app", &attempt.Repository{Key: "app:prod", Mode: "plan"}
	s.ToolChoice = &selection.Choice{}
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "init wants to migrate a committed state file", "The stack ran with OpenTofu")
}
