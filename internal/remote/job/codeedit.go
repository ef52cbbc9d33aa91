package job

import (
	"context"
	"encoding/json"

	"github.com/assize-iac/assize/internal/codeedit"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
)

// reportHiddenCode adds the edits behind the plan's unknown documents to the result.
func (j *job) reportHiddenCode(ctx context.Context) {
	const summary = "Some edits behind unknown values are not shown"
	diffs, err := j.diffHiddenCode(ctx)
	j.result.CodeDiffs = codeedit.Limit(diffs)
	if err != nil {
		j.reportWarning(summary, "They cannot be read: "+err.Error())
	} else if len(j.result.CodeDiffs) < len(diffs) {
		j.reportWarning(summary, "There are too many. Review them in the pull request's files.")
	}
}

func (j *job) diffHiddenCode(ctx context.Context) ([]codeedit.Diff, error) {
	if j.Files[run.FileFormerCode] == "" || !j.result.Changes {
		return nil, nil
	}
	data, err := j.downloadFile(run.FileFormerCode)
	if err != nil {
		return nil, err
	}
	var former codeedit.Former
	if err := json.Unmarshal(data, &former); err != nil {
		return nil, err
	}
	return j.stack.DiffHiddenCode(j.tree.Name(), former, func() (*plan.Plan, error) { return j.decodePlan(ctx) })
}
