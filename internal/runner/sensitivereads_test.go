//go:build integration

package runner_test

import (
	"fmt"
	"os"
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

// The secrets look like settings, so that only their marks can reveal them.
func TestSecretsOfAFormerState(t *testing.T) {
	t.Parallel()
	const (
		head    = `{"version":4,"serial":1,"lineage":"l",`
		outputs = `"outputs":{"word":{"value":"purple-tiger-lamp","type":"string","sensitive":%t},"cluster":{"value":"orders-main","type":"string"}}`
		read    = `"resources":[{"mode":"data","type":"terraform_remote_state","name":"up",
"provider":"provider[\"terraform.io/builtin/terraform\"]","instances":[{"attributes":{"backend":"local",
"config":{"value":{"path":"../up/terraform.tfstate"},"type":["object",{"path":"string"}]},
"outputs":{"value":{"word":"purple-tiger-lamp","cluster":%q},"type":["object",{"word":"string","cluster":"string"}]}}}]}]`
	)
	stored := head + fmt.Sprintf(read, "orders-main") + "}"
	for name, state := range map[string]string{
		"the owner": head + fmt.Sprintf(outputs, true) + "}",
		"a relay":   head + fmt.Sprintf(outputs, false) + "," + fmt.Sprintf(read, "another-one") + "}",
		"gone":      "",
	} {
		e := newCheckout(t, map[string]string{"s/main.tf": `resource "terraform_data" "a" {}`, "s/terraform.tfstate": stored})
		isGone := state == ""
		if !isGone {
			e.writeFile("up/terraform.tfstate", state)
		}
		p := e.openStack(settings.Plan, settings.Effective{Path: "s"}).planAndSave(runner.Options{}).Plan
		if !p.HasSecret("purple-tiger-lamp") {
			t.Errorf("%s: the sensitive output is shown", name)
		}
		if p.HasSecret("orders-main") != isGone {
			t.Errorf("%s: the ordinary output reads %q", name, p.Redact("orders-main"))
		}
		if _, err := os.Stat(e.pathOf("up")); isGone && err == nil {
			t.Error("the lookup has created the state's directory")
		}
	}
}
