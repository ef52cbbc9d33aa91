package agent

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner"
)

// locate converts a path in the tool's output to one from the root of the configuration.
func (j *job) locate(file string) string {
	return diagnostic.Relative(j.tree.Name(), filepath.Join(j.tree.Name(), j.dir))(file)
}

// recordApply adds the result of an apply to the report. After an uncertain one the
// stored state may be outdated, so it is not read.
func (j *job) recordApply(ctx context.Context, saved *runner.Saved, document []byte, applyErr error) {
	if p, err := plan.Decode(document); err == nil { // the server has decoded it before
		j.stack.RecordApply(ctx, saved, p, applyErr, !errors.As(applyErr, new(uncertainError)))
	}
}

// reportWarning adds a warning to the log and to the report, which pull requests show.
func (j *job) reportWarning(summary, detail string) {
	j.warn(summary + ". " + detail)
	warning := api.Diagnostic{Severity: "warning", Step: "plan", Summary: summary, Detail: j.secrets.Text(detail)}
	j.result.Report.Diagnostics = append(j.result.Report.Diagnostics, warning)
}
