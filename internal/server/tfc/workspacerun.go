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
		if d.ExecutionMode != run.ModeLocal {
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
		// Clear the run's stub relations, because the JSON:API encoder would include them instead of the full documents
		// with the same IDs.
		d.CurrentRun.Workspace = nil
		if !r.includesRelation("current_run.configuration_version") {
			d.CurrentRun.Configuration = nil
		} else if err := r.includeConfiguration(v, d.CurrentRun); err != nil {
			return err
		}
		if !r.includesRelation("current_run") {
			d.CurrentRun.Plan, d.CurrentRun.Apply = nil, nil
		}
	}
	return err
}

// selectByCurrentRun adds the filter and order that depend on current runs to q. A list that
// includes current runs shows the newest first by default, as go-tfe expects.
func (r *request) selectByCurrentRun(v *postgres.View, q *postgres.StackQuery) error {
	statuses, sort := r.filterValues("current-run][status"), r.URL.Query().Get("sort")
	if sort == "current-run.created-at" {
		q.RunOrder = 1
	} else if sort == "-current-run.created-at" || sort == "" && r.includesRelation("current_run") {
		q.RunOrder = -1
	}
	if len(statuses) == 0 {
		return nil
	}
	current, err := v.CurrentRuns(r.Context(), r.who, q.Organisation, nil, stagesWithStatus(statuses))
	q.IDs = []string{}
	for _, x := range current {
		if slices.Contains(statuses, runStatus(x.Run, x.Stage)) {
			q.IDs = append(q.IDs, x.Stack.ID)
		}
	}
	return err
}
