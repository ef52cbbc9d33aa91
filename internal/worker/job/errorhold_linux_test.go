//go:build integration

package job

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/run"
)

func TestApplyErrorHidesNewSecret(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": `
resource "terraform_data" "password" {
  input = sensitive("new-${uuid()}")
}
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo refused; false --password=${terraform_data.password.input}" }
}`})
	s.runPlanPhases()
	log := s.expectPhase(run.PhaseApply, run.OutcomeFailed, "Error: local-exec provisioner error", "--password=(sensitive)", "refused")

	if strings.Contains(log, "=new-") {
		t.Errorf("the log has the password:\n%s", log)
	}
}
