//go:build integration

package job

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func (s *fakeServer) issueCredentials(w http.ResponseWriter, _ *http.Request) {
	identity, token := fmt.Sprint("grants-", s.grants), fmt.Sprint("header.claims.signature-", s.grants)
	if s.Request.PlanOnly {
		identity, token = "", ""
	}
	json.NewEncoder(w).Encode([]attempt.Credential{{Token: token}, {Cloud: "aws", Identity: identity, Token: token}, {Cloud: "azure", Alias: "EU", Identity: identity, Token: token}})
}

func TestCloudCredentials(t *testing.T) {
	t.Parallel()
	const main = `
variable "tfc_azure_dynamic_credentials" {
  type = object({ default = object({ client_id_file_path = string }), aliases = map(object({ client_id_file_path = string })) })
}
resource "terraform_data" "a" {
  provisioner "local-exec" {
    command = "echo $AWS_ROLE_ARN $(cat ${var.tfc_azure_dynamic_credentials.aliases.EU.client_id_file_path}) $(cut -d. -f3 $AWS_WEB_IDENTITY_TOKEN_FILE) $TFC_WORKLOAD_IDENTITY_TOKEN"
  }
}`
	files := map[string]string{"app/main.tf": main, "assize.yaml": "env: {API_TOKEN: from-settings}", ".assize/hooks/pre-plan.sh": "#!/bin/sh\necho role=$AWS_ROLE_ARN $API_TOKEN"}
	var s *fakeServer
	for _, tool := range []string{"terraform", "tofu"} {
		s = newServer(t, tool, files)
		s.Directory, s.Repository, s.Inputs.Credentials = "app", &attempt.Repository{Key: "app", Mode: "plan"}, "digest"
		log := s.runPlanPhases("role=grants-0 (sensitive)") + s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "cat ../../home/", "grants-1 grants-1 (sensitive) (sensitive)")
		if strings.Contains(log+string(s.stored["plan-json"]), "signature-") {
			t.Errorf("a token was logged or stored:\n%s", log)
		}
	}
	s.Request.PlanOnly = true
	s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, "gets no aws token", "role= ")
	for name, want := range map[string]string{"TFC_AWS_RUN_ROLE_ARN": "assize.yaml cannot set", "AWS_ROLE_ARN": "conflicts"} {
		files["assize.yaml"] = "env: {" + name + ": other}"
		s.stored["configuration"] = packFiles(t, files)
		s.expectPhase(run.PhasePlan, run.OutcomeFailed, name, want)
	}
}
