package job

import (
	"context"
	"encoding/json"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/run"
)

// reportHiddenCode adds to the result the code edits that the plan cannot show, because they affect documents whose values
// are unknown until the apply.
func (ph *planPhase) reportHiddenCode(ctx context.Context) {
	const summary = "Some edits behind unknown values are not shown"
	diffs, err := ph.diffHiddenCode(ctx)
	ph.result.CodeDiffs = codeedit.Limit(diffs)
	if err != nil {
		ph.reportWarning(summary, "They cannot be read: "+err.Error())
	} else if len(ph.result.CodeDiffs) < len(diffs) {
		ph.reportWarning(summary, "There are too many. Review them in the pull request's files.")
	}
}

func (ph *planPhase) diffHiddenCode(ctx context.Context) ([]codeedit.Diff, error) {
	if ph.Files[run.FileFormerCode] == "" || !ph.result.Changes {
		return nil, nil
	}
	data, err := ph.downloadFile(run.FileFormerCode)
	if err != nil {
		return nil, err
	}
	var former codeedit.Former
	if err := json.Unmarshal(data, &former); err != nil {
		return nil, err
	}
	return ph.stack.DiffHiddenCode(ph.tree.Name(), former, func() (*plan.Plan, error) { return ph.decodePlan(ctx) })
}
