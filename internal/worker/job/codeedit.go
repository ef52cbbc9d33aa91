package job

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/run"
)

// reportEdits adds to the result what the pull request's edits can change, and the edits that the plan cannot show,
// because they affect documents whose values are unknown until the apply.
func (ph *planPhase) reportEdits(ctx context.Context) {
	const summary = "Some edits behind unknown values are not shown"
	if !ph.result.Changes {
		return
	}
	var diffs []codeedit.Diff
	former, err := ph.readFormerCode()
	if err == nil {
		diffs, err = ph.stack.DiffHiddenCode(ph.tree.Name(), former, func() (*plan.Plan, error) { return ph.decodePlan(ctx) })
	}
	ph.result.Reach = ph.stack.TraceEdits(ph.tree.Name(), former, slices.Collect(maps.Keys(ph.Inputs.Changed)))
	ph.result.CodeDiffs = codeedit.Limit(diffs)
	if err != nil {
		ph.reportWarning(summary, "They cannot be read: "+err.Error())
	} else if len(ph.result.CodeDiffs) < len(diffs) {
		ph.reportWarning(summary, "There are too many. Review them in the pull request's files.")
	}
}

// readFormerCode returns the base's version of the source files that the pull request changes.
func (ph *planPhase) readFormerCode() (former codeedit.Former, _ error) {
	if ph.Files[run.FileFormerCode] == "" {
		return nil, nil
	}
	data, err := ph.downloadFile(run.FileFormerCode)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(data, &former)
	return former, err
}
