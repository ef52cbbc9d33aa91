package run

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// The texts about a Terragrunt unit that turns out to be excluded when it is planned.
const (
	SkipReason  = "its exclude block applies in this environment"
	SkipWarning = "The unit is skipped" // the summary of a remote run's diagnostic
)

// IsSkipped reports whether the run has skipped its unit instead of planning it.
func (r *Remote) IsSkipped() bool {
	return r.Stage == StageFinished && !r.HasChanges &&
		slices.ContainsFunc(r.Report.Diagnostics, func(d api.Diagnostic) bool { return diagnostic.Code(d) == diagnostic.UnitSkipped })
}
