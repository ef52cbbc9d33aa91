package cli

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
)

func TestExpiredExceptionBesideADenial(t *testing.T) {
	expired := api.Verdict{Path: "e.yaml", Engine: api.Exceptions, Outcome: api.Passed, Enforcement: api.HardMandatory,
		Findings: []api.Finding{{Rule: "expired-exception", Level: api.Warn, Engine: api.Exceptions}}}
	var out strings.Builder
	err := printRest(&out, []api.Verdict{expired}, true, report.Options{})
	if err != nil || strings.Contains(out.String(), "evaluated") || !strings.Contains(out.String(), "expired-exception") {
		t.Error(err, out.String())
	}
}
