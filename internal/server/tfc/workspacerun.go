package tfc

import (
	"slices"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// addCurrentRuns sets the current run and run count of the workspaces in remote mode.
func (r *request) addCurrentRuns(v *postgres.View, organisation string, docs []*workspaceDoc) error {
	byID := map[string]*workspaceDoc{}
	var ids []string
	for _, d := range docs {
		if d.ExecutionMode == run.ModeRemote {
			byID[d.ID], ids = d, append(ids, d.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	current, err := v.CurrentRuns(r.Context(), r.who, organisation, ids, run.Stages())
	for _, x := range current {
		d := byID[x.Stack.ID]
		d.CurrentRun, d.RunsCount = r.newRunDoc(x.Run), x.Total
		// The encoder would include these references instead of the documents with the same IDs.
		d.CurrentRun.Workspace = nil
		if !r.includes("current_run.configuration_version") {
			d.CurrentRun.Configuration = nil
		} else if err := r.includeConfiguration(v, d.CurrentRun); err != nil {
			return err
		}
		if !r.includes("current_run") {
			d.CurrentRun.Plan, d.CurrentRun.Apply = nil, nil
		}
	}
	return err
}

// stacksByRunStatus returns the IDs that filter[current-run][status] selects, or nil without it.
func (r *request) stacksByRunStatus(v *postgres.View, organisation string) ([]string, error) {
	statuses := r.filterValues("current-run][status")
	if len(statuses) == 0 {
		return nil, nil
	}
	current, err := v.CurrentRuns(r.Context(), r.who, organisation, nil, stagesWithStatus(statuses))
	ids := []string{}
	for _, x := range current {
		if slices.Contains(statuses, runStatus(x.Run, x.Stage)) {
			ids = append(ids, x.Stack.ID)
		}
	}
	return ids, err
}
