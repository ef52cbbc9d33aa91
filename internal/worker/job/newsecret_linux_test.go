//go:build integration

package job

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestApplyErrorHidesNewSecret(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": `
resource "terraform_data" "password" {
  input = sensitive("new-${uuid()}")
}
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "eval \"$SCRIPT\"; false --password=${terraform_data.password.input}" }
}`})
	s.runPlanPhases()
	const masked, withheld = "--password=(sensitive)", "The text of the errors is withheld"
	for _, c := range []struct {
		name, script, refused string // refused is a path
		outcome               run.Outcome
		want                  []string
	}{
		{"state is saved", "echo refused", "", run.OutcomeFailed, []string{masked, "refused"}},
		{"outcome is uncertain", "echo; echo Plugin did not respond", "", run.OutcomeUncertain, []string{masked}},
		{"state is in errored.tfstate", "true", "/blob/app", run.OutcomeUncertain, []string{masked}},
		{"state is only printed", "mkdir errored.tfstate", "/blob/app", run.OutcomeUncertain, []string{withheld}},
	} {
		t.Log(c.name)
		s.Inputs.Variables = []attempt.Variable{{Key: "SCRIPT", Value: c.script, Env: true}}
		s.fault = func(r *http.Request) int { return map[string]int{c.refused: http.StatusConflict}[r.URL.Path] }
		log := s.expectPhase(run.PhaseApply, c.outcome, "Error: local-exec provisioner error")
		assertContains(t, log, c.want...)
		assertLacks(t, log, "=new-")

		report, err := json.Marshal(s.result.Report)
		if err != nil {
			t.Fatal(err)
		}
		assertLacks(t, string(report), "=new-")
		delete(s.stored, "app")
		delete(s.stored, "emergency-state")
	}
}

func TestApplyLogHidesNewSecret(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": `
resource "terraform_data" "password" {
  input = sensitive("new-${uuid()}")
}
locals { copy = nonsensitive(terraform_data.password.input) }
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo password=${local.copy}; eval \"$SCRIPT\"" }
}
output "url" { value = "password=${local.copy}" }`})
	s.runPlanPhases()
	for _, c := range []struct {
		name, script string
		outcome      run.Outcome
		want         []string
	}{
		{"apply succeeds", "true", run.OutcomeSucceeded, []string{"(local-exec): password=(sensitive)", `url = "password=(sensitive)"`}},
		{"apply fails", "false", run.OutcomeFailed, []string{"(local-exec): password=(sensitive)"}},
		{"tool is killed", "kill -KILL $PPID", run.OutcomeUncertain, nil},
	} {
		t.Log(c.name)
		s.Inputs.Variables = []attempt.Variable{{Key: "SCRIPT", Value: c.script, Env: true}}
		log := s.expectPhase(run.PhaseApply, c.outcome)
		assertContains(t, log, c.want...)
		assertLacks(t, log, "=new-")
		delete(s.stored, "app")
	}
}

func TestApplyErrorHidesEphemeralValue(t *testing.T) {
	t.Parallel()
	const dir = "terraform.d/plugins/registry.opentofu.org/example/forge/1.0.0/" + platform
	s := newServer(t, "tofu", map[string]string{dir + "/terraform-provider-forge": string(providerBinary(t, "forge")), "main.tf": `
terraform {
  required_providers {
    forge = { source = "example/forge" }
  }
}
ephemeral "forge_ticket" "login" {}
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "false --password=${ephemeral.forge_ticket.login.value}" }
}`})
	s.runPlanPhases()
	log := s.expectPhase(run.PhaseApply, run.OutcomeFailed, "Error: local-exec provisioner error")
	assertContains(t, log, "may hold the value of an ephemeral resource")
	assertLacks(t, log, "=ticket-")

	report, err := json.Marshal(s.result.Report)
	testkit.Must(t, err)
	assertLacks(t, string(report), "=ticket-")
}
