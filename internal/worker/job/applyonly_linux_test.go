//go:build integration

package job

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func applyOnlyEnv(key, value string) attempt.Variable {
	return attempt.Variable{Key: key, Value: value, Env: true, ApplyOnly: true}
}

func refuseGrant(r *http.Request) int {
	if r.Method+" "+r.URL.Path == attempt.GrantRoute {
		return http.StatusConflict
	}
	return 0
}

func TestApplyOnlyVariables(t *testing.T) {
	t.Setenv("TF_CLI_CONFIG_FILE", os.DevNull) // a CI job uses its own
	const main = `
variable "token" {
  ephemeral = true
  default   = "none"
}
variable "stored" { default = "planned" }
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo ${var.token} >token" }
  provisioner "local-exec" { command = "echo $KEY $(printf %s $KEY | wc -c) $(cat token) ${var.stored} $OWNER" }
}`
	for name, owner := range map[string]string{"upload": "variable", "repository": "settings", "CI job": "settings"} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t, "tofu", map[string]string{"app/main.tf": main, "assize.yaml": "env: {OWNER: {apply: settings}}"})
			s.Directory = "app"
			if name != "upload" {
				s.Repository = &attempt.Repository{Key: "app", Mode: "plan"}
			}
			if name == "CI job" {
				s.job = &Host{Dir: filepath.Join(t.TempDir(), "run"), Log: io.Discard}
			}
			s.Inputs.Variables = []attempt.Variable{{Key: "KEY", Value: "canary-read", Env: true, Sensitive: true}}
			s.applyOnly = []attempt.Variable{
				{Key: "KEY", Value: "canary-writing", Env: true, Sensitive: true, ApplyOnly: true},
				{Key: "token", Value: "granted", ApplyOnly: true},
				{Key: "stored", Value: "changed", ApplyOnly: true},
				applyOnlyEnv("TF_VAR_stored", "changed"),
				applyOnlyEnv("OWNER", "variable"),
			}

			s.runPlanPhases()
			log := s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "(sensitive) 14 granted planned "+owner, "uses the plan's value of stored")
			assertLacks(t, log, "canary")
			assertContains(t, string(s.stored["app"]), "terraform_data")
		})
	}
}

func TestApplyOnlyVariableIsInvalid(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": `resource "terraform_data" "a" {}`})
	s.applyOnly = []attempt.Variable{applyOnlyEnv("TFE_PARALLELISM", "many")}
	s.runPlanPhases()

	s.fault = refuseGrant
	s.expectPhase(run.PhaseApply, run.OutcomeFailed, "Conflict")

	s.fault = nil
	s.expectPhase(run.PhaseApply, run.OutcomeFailed, "invalid TFE_PARALLELISM")
	if !s.result.Untouched {
		t.Error("an apply that never started may have changed resources")
	}
}
