package tfc

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
)

func TestCheckOutputHasNoEscapedLineBreaks(t *testing.T) {
	finding := api.Finding{Engine: api.Checks, Level: api.Deny, Rule: "lint", Message: "exit code 1:\nfirst\nsecond"}
	verdict := api.Verdict{Engine: api.Checks, Findings: []api.Finding{finding}}

	var out strings.Builder
	if err := writePolicyLines(&out, verdictLines("run_1", run.Policy{}, verdict)...); err != nil {
		t.Fatal(err)
	}
	if want := "DENY lint: exit code 1: first | second\n"; !strings.Contains(out.String(), want) {
		t.Errorf("got %q, want it to contain %q", out.String(), want)
	}
}
