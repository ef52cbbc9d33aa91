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

	denied := api.Verdict{Path: "rules.yaml", Outcome: api.Failed, Enforcement: api.HardMandatory,
		Findings: []api.Finding{{Rule: "size", Level: api.Deny}}}
	var rest, denial strings.Builder
	err = printVerdicts(&rest, &denial, []api.Verdict{denied, expired}, nil, report.Options{})
	if err != nil || rest.Len() > 0 || !strings.Contains(denial.String(), "expired-exception") {
		t.Errorf("got %q before the denial %q, %v", rest.String(), denial.String(), err)
	}
}
