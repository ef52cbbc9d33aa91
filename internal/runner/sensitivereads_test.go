//go:build integration

package runner_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
)

// The tools drop the mark of an output that terraform_remote_state reads.
func TestSensitiveReadsStayOutOfErrors(t *testing.T) {
	t.Parallel()
	const master = "GRN4HR0QazJhmjQM"
	e := newCheckout(t, map[string]string{
		"up.tfstate": `{"version":4,"serial":1,"lineage":"l","outputs":{"master":{"value":"` + master + `","type":"string","sensitive":true}}}`,
		"s/main.tf": `
data "terraform_remote_state" "up" {
  backend = "local"
  config  = { path = "../up.tfstate" }
}
resource "terraform_data" "a" { input = tonumber(data.terraform_remote_state.up.outputs.master) }
`})
	st := e.openStack(settings.Plan, settings.Effective{Path: "s"})
	st.Secrets.Declare = func() secret.Declarations { return secret.Declarations{Sensitive: []string{"master"}} }
	st.Record()
	if _, err := st.Plan(t.Context(), runner.Options{}); err == nil {
		t.Fatal("the plan succeeded")
	}
	if got := fmt.Sprint(st.Report().Errors()); strings.Contains(got, master) || !strings.Contains(got, "(sensitive)") {
		t.Errorf("the errors are %s", got)
	}
}
