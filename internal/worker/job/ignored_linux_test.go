//go:build integration

package job

import (
	"encoding/json"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// TestIgnoredChangeIsNoDrift checks the files from which the server finds drift, for a run that is part of no rollout.
func TestIgnoredChangeIsNoDrift(t *testing.T) {
	t.Parallel()
	const dir = "terraform.d/plugins/registry.opentofu.org/example/forge/1.0.0/" + platform
	files := map[string]string{dir + "/terraform-provider-forge": string(providerBinary(t, "forge")), "outside.json": `{"disk": 50}`, "main.tf": `
terraform {
  required_providers {
    forge = { source = "example/forge" }
  }
}
resource "forge_server" "web" {
  name = "web"
  disk { size = 10 }
  lifecycle { ignore_changes = [disk[0].size] }
}`}
	s := newServer(t, "tofu", files)
	s.runPlanPhases()
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "1 added")
	s.runPlanPhases("No changes")

	p, err := plan.Decode(s.stored[string(run.FilePlanJSON)])
	testkit.Must(t, err)
	testkit.Must(t, json.Unmarshal(s.stored[string(run.FileSupplement)], &p.Supplement))
	if len(p.OutsideChanges()) != 0 || len(p.IgnoredChanges()) != 1 {
		t.Errorf("the drift is %v, and the ignored changes are %v", p.OutsideChanges(), p.IgnoredChanges())
	}
}
