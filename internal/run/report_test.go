package run_test

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
)

func TestPublishedOmitsUndeclaredStoredVariables(t *testing.T) {
	for file, want := range map[string]int{"/private/run.tfvars.json": 0, "prod.tfvars": 1} {
		var r run.Remote
		r.Report.Diagnostics = []api.Diagnostic{{Severity: api.SeverityWarning, Summary: "Value for undeclared variable", Detail: "found in file " + file}}
		if _, report := r.Published(false, 1<<10); len(report.Diagnostics) != want {
			t.Errorf("%s: %+v", file, report.Diagnostics)
		}
	}
}
