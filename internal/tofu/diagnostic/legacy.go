package diagnostic

import (
	"strings"

	"github.com/assize-iac/assize/api"
)

// Code returns the code of a diagnostic. Older runners sent no code, so for their diagnostics, including stored ones, Code
// derives it from the summary.
func Code(d api.Diagnostic) string {
	switch {
	case d.Code != "":
		return d.Code
	case d.Summary == "The unit is skipped":
		return UnitSkipped
	case strings.HasPrefix(d.Summary, "Terragrunt failed: "):
		return UnitFailed
	}
	return ""
}
