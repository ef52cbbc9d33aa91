package tfc

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func runLists() []route {
	return []route{
		{pattern: "GET /api/v2/workspaces/{workspace}/runs", do: listRuns},
		{pattern: "GET /api/v2/organizations/{organisation}/runs", do: listRuns},
		{pattern: "GET /api/v2/organizations/{organisation}/runs/queue", do: listQueue},
		{pattern: "GET /api/v2/organizations/{organisation}/capacity", do: readCapacity},
	}
}

// runScanMax limits how many runs are read when the database cannot apply the requested filter or order itself.
const runScanMax = 1000

var (
	runningStages = []run.Stage{run.StagePlanning, run.StageChecking, run.StageApplying}
	pendingStages = []run.Stage{run.StagePlanQueued, run.StageApplyQueued}
)

// findRuns runs q on the workspace or organisation that the path names.
func (r *request) findRuns(q postgres.RunQuery) (found []*postgres.Run, total int, err error) {
	err = r.view(func(v *postgres.View) error {
		if q.Stack = r.PathValue("workspace"); q.Stack == "" {
			o, err := r.memberOrganisation(v)
			if err != nil {
				return err
			}
			q.Organisation = o.ID
		}
		found, total, err = v.Runs(r.Context(), r.who, q)
		return err
	})
	if q.Limit == runScanMax && total > runScanMax {
		r.addWarning("only the newest " + strconv.Itoa(runScanMax) + " candidate runs were searched")
	}
	return found, total, err
}

// filterValues returns the comma-separated values of filter[name].
func (r *request) filterValues(name string) []string {
	return strings.FieldsFunc(r.URL.Query().Get("filter["+name+"]"), func(c rune) bool { return c == ',' })
}

// runQuery returns a query that finds every run that matchesRun accepts. exact reports whether the query finds no other
// runs.
func (r *request) runQuery() (q postgres.RunQuery, exact bool) {
	get := r.URL.Query().Get
	q = postgres.RunQuery{Operations: r.filterValues("operation"), StackNames: r.filterValues("workspace_names"),
		Stages: stagesWithStatus(r.filterValues("status")),
		Search: cmp.Or(storedRunID("run", get("search[basic]")), get("search[basic]"), get("search[commit]"), get("search[user]"))}
	if len(q.Operations) == 0 { // Terraform Cloud omits plan-only runs by default
		q.Operations = []string{"plan_and_apply", "save_plan", "destroy", "refresh_only", "empty_apply"}
	}
	if len(q.Stages) == 0 {
		q.Stages = statusGroup(get("filter[status_group]"))
	}
	for _, name := range r.filterValues("source") {
		q.Sources = append(q.Sources, run.Source(name)) // an unknown name matches nothing
		for stored, public := range runSources {
			if public.name == name {
				q.Sources = append(q.Sources, stored)
			}
		}
	}
	return q, len(q.Stages) > 0 && cmp.Or(get("filter[status]"), get("filter[timeframe]"), get("filter[agent_pool_names]"), get("search[commit]"), get("search[user]")) == ""
}

func statusGroup(name string) []run.Stage {
	return slices.DeleteFunc(run.Stages(), func(s run.Stage) bool {
		return !map[string]bool{"": true, "final": s.Final(), "non_final": !s.Final(), "discardable": s.Reviewable() || s == run.StageQueued}[name]
	})
}

func (r *request) matchesRun(x *postgres.Run) bool {
	get, created := r.URL.Query().Get, x.Time("created")
	statuses, year := r.filterValues("status"), get("filter[timeframe]")
	return (len(statuses) == 0 || slices.Contains(statuses, runStatus(x, x.Stage))) && x.Stage.In(statusGroup(get("filter[status_group]"))...) &&
		(year == "" || year == strconv.Itoa(created.UTC().Year()) || year == "year" && created.AddDate(1, 0, 0).After(time.Now())) &&
		containsFold(x.Creator.Name, get("search[user]")) && containsFold(x.Request.Commit, get("search[commit]"))
}

// filterByAgentPool keeps the runs of workspaces that select one of the named pools.
func (r *request) filterByAgentPool(found []*postgres.Run) (kept []*postgres.Run, err error) {
	names := r.filterValues("agent_pool_names")
	if len(names) == 0 {
		return found, nil
	}
	err = r.view(func(v *postgres.View) error {
		for _, x := range found {
			var pool postgres.AgentPool
			w, err := settingsOf(x.Stack)
			if w.AgentPool != "" {
				pool, err = v.AgentPool(r.Context(), r.who, w.AgentPool)
			}
			if err != nil {
				return err
			}
			if slices.Contains(names, pool.Name) {
				kept = append(kept, x)
			}
		}
		return nil
	})
	return kept, err
}

func listRuns(r *request) (apiResponse, error) {
	p := r.parsePaging()
	q, exact := r.runQuery()
	q.Limit = runScanMax
	if exact {
		q.Offset, q.Limit = p.offset(), p.size
	}
	found, total, err := r.findRuns(q)
	if err != nil {
		return apiResponse{}, err
	}
	p.total = total
	if !exact {
		if found, err = r.filterByAgentPool(found); err != nil {
			return apiResponse{}, err
		}
		found = slicePage(slices.DeleteFunc(found, func(x *postgres.Run) bool { return !r.matchesRun(x) }), &p)
	}
	docs, err := mapDocuments(found, r.runDoc)
	return pageResponse(docs, p), err
}

// listQueue lists the running runs and then those that wait for a sandbox, oldest first.
func listQueue(r *request) (apiResponse, error) {
	found, _, err := r.findRuns(postgres.RunQuery{Stages: slices.Concat(runningStages, pendingStages), Limit: runScanMax})
	if err != nil {
		return apiResponse{}, err
	}
	var queue []*postgres.Run
	for _, stages := range [][]run.Stage{runningStages, pendingStages} {
		for _, x := range slices.Backward(found) {
			if x.Stage.In(stages...) {
				queue = append(queue, x)
			}
		}
	}
	p := r.parsePaging()
	docs, err := mapDocuments(slicePage(queue, &p), r.runDoc)
	for i, d := range docs {
		d.Position = p.offset() + i + 1
	}
	return pageResponse(docs, p), err
}

type capacityDoc struct {
	ID      string `jsonapi:"primary,organization-capacity"`
	Pending int    `jsonapi:"attr,pending"`
	Running int    `jsonapi:"attr,running"`
}

func readCapacity(r *request) (_ apiResponse, err error) {
	d := &capacityDoc{ID: r.PathValue("organisation")}
	if _, d.Pending, err = r.findRuns(postgres.RunQuery{Stages: pendingStages}); err == nil {
		_, d.Running, err = r.findRuns(postgres.RunQuery{Stages: runningStages})
	}
	return okResponse(d), err
}
