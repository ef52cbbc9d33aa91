//go:build integration

package job

import (
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestTemporaryFilesReachTheApply(t *testing.T) {
	t.Parallel()
	const dir = "terraform.d/plugins/registry.opentofu.org/hashicorp/random/3.0.0/" + platform
	const provider = `#!/bin/sh
case $(tr '\0' ' ' </proc/$PPID/cmdline) in
*" plan "*) mkdir -p /tmp/build; echo packed by the plan >/tmp/build/app.zip; echo >/tmp/unnamed ;;
esac
exec "$(dirname "$0")/real"
`
	s := newServer(t, "tofu", map[string]string{dir + "/terraform-provider-random": provider, dir + "/real": string(providerBinary(t, "random")),
		"main.tf": "resource \"random_pet\" \"a\" {\n provisioner \"local-exec\" { command = \"cat /tmp/build/app.zip && cd /tmp && test ! -e unnamed\" }\n}"})
	s.ProviderHost = hostOff // the provider inspects its parent, which must be the tool
	s.runPlanPhases("1 to add")
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "packed by the plan")
}

func TestPlansThatWouldDifferAreRefused(t *testing.T) {
	t.Parallel()
	provisioner := func(body string) string {
		return "resource \"terraform_data\" \"a\" {\n provisioner \"local-exec\" {\n" + body + "\n}\n}"
	}
	const call = "module \"m\" {\n source = \"./m\"\n for_each = toset([\"a.b\"])\n}"
	for _, c := range []struct {
		main, module, want string
		outcome            run.Outcome
	}{
		{call, provisioner(`command = "cd $(git rev-parse --show-toplevel)"`), "has no .git directory", run.OutcomeFailed},
		{provisioner("when = destroy\ncommand = \"git describe\""), "", "1 to add", run.OutcomeSucceeded},
		{`output "o" { value = [for f in fileset(".", "*.tf") : filesha1(f)] }`, "", `reads "main.tf", which a remote run edits`, run.OutcomeFailed},
	} {
		newServer(t, "tofu", map[string]string{"main.tf": c.main, "m/main.tf": c.module}).expectPhase(run.PhasePlan, c.outcome, c.want)
	}
}

func TestEncryptedPlanWithoutChanges(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": `terraform {
  encryption {
    key_provider "pbkdf2" "k" { passphrase = "correct-horse-battery-staple" }
    method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
    plan { method = method.aes_gcm.m }
  }
}`})
	s.runPlanPhases("No changes")
	if s.result.UpdatesState {
		t.Error("an empty plan updates the state")
	}
}

func TestListStoredAsStringGetsAHint(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": `variable "zones" { type = list(string) }`})
	s.Inputs.Variables = []attempt.Variable{{Key: "zones", Value: `["a"]`}}
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "Variable zones is stored as a string", "--hcl")
}
