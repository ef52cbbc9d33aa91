package diagnostic

import (
	"strings"

	"github.com/assize-iac/assize/api"
)

// Code returns the code of d. Older runners, and the runs that they have stored, have only these words.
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
