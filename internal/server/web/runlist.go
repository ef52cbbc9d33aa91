package web

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func runListKind() listKind {
	return listKind{sorts: []string{"-created", "stack", "status", "-changes"}, Statuses: append(postgres.StatusWords(), string(run.StageFinished))}
}

// A runList is the data of the template run-list.
type runList struct {
	listing[*postgres.Run]
	Controls listControls
}

func (s *server) listRuns(r *request) error {
	runs, err := s.findRuns(r)
	if err != nil {
		return err
	}
	return r.renderPage("runs", page{Title: "Runs", Section: "Runs", Data: runs})
}

// findRuns returns the requested page of runs. On a stack's page, it has only that stack's.
func (s *server) findRuns(r *request) (l runList, err error) {
	q, err := s.listQuery(r, runListKind())
	if err != nil {
		return l, err
	}
	runs, total, err := control.List(r.ctx, s.control, r.who, (*postgres.View).RunList, q)
	if err != nil {
		return l, err
	}
	l = runList{countedPage(r, runs, total), listControls{listKind: runListKind(), r: r}}
	if r.PathValue("stack") == "" {
		l.Controls, err = s.listControls(r, runListKind())
	}
	return l, err
}

// PathStack returns the name of the stack whose page this is, or "".
func (v view) PathStack() string { return v.r.PathValue("stack") }

func (s *server) exportRuns(r *request) error {
	q, err := s.listQuery(r, runListKind())
	if err != nil {
		return err
	}
	var rows [][]string
	err = control.Export(r.ctx, s.control, r.who, (*postgres.View).RunList, q, func(runs []*postgres.Run, total int) error {
		for _, x := range runs {
			rows = append(rows, slices.Concat([]string{x.ID, stackLabel(x), runTitle(x), x.StatusWord()}, changeCells(x),
				[]string{x.Request.Operation(), string(x.Request.Source), x.Creator.Name, x.Request.Commit, csvTime(x.Time("created")),
					s.URL + runPath(r.org.Name, x.Stack.Name, x.ID)}))
		}
		return checkExportSize(total)
	})
	if err != nil {
		return err
	}
	return r.writeCSV("runs", []string{"id", "stack", "title", "status", "add", "change", "destroy", "operation", "source", "started_by", "commit", "created", "url"}, rows)
}

// A runGroup is the runs of one pull request on a page, or else a single run without a title.
type runGroup struct {
	Title string
	Rows  []runRow
}

// A runRow is one run in a list. It leaves out the stack or the title if the page or the row's group already shows it.
type runRow struct {
	Run                  *postgres.Run
	ShowStack, ShowTitle bool
}

// groupRuns groups the runs of each pull request, at the position of that pull request's first run in the list.
func groupRuns(runs []*postgres.Run) (groups []*runGroup) {
	byKey := map[string]*runGroup{}
	for _, x := range runs {
		key := x.ID
		if x.Rollout != nil && x.Rollout.PullRequest > 0 {
			key = x.Request.Repository + "#" + strconv.Itoa(x.Rollout.PullRequest)
		}
		g := byKey[key]
		if g == nil {
			g = &runGroup{}
			byKey[key], groups = g, append(groups, g)
		} else {
			g.Title, g.Rows[0].ShowTitle = runTitle(g.Rows[0].Run), false
		}
		g.Rows = append(g.Rows, runRow{Run: x, ShowStack: true, ShowTitle: g.Title == ""})
	}
	return groups
}

// Groups returns the list's rows, grouped by pull request. The rows stay ungrouped if the user has chosen a sort order,
// or if the page shows one stack.
func (l runList) Groups() (groups []*runGroup) {
	r := l.Controls.r
	ofAllStacks := r.PathValue("stack") == ""
	if ofAllStacks && r.queryValue("sort") == "" {
		return groupRuns(l.Rows)
	}
	for _, x := range l.Rows {
		groups = append(groups, &runGroup{Rows: []runRow{{Run: x, ShowStack: ofAllStacks, ShowTitle: true}}})
	}
	return groups
}

// runTitle returns a run's name in a list.
func runTitle(x *postgres.Run) string {
	switch {
	case x.PullRequestTitle != "":
		return "#" + strconv.Itoa(x.Rollout.PullRequest) + " " + x.PullRequestTitle
	case x.Rollout != nil && x.Request.Source == run.FromDrift:
		return "Drift check"
	case x.Request.SavePlan && x.Request.Destroy:
		return strings.TrimSuffix("Destroy plan: "+x.Title(), ": ")
	case x.Request.SavePlan:
		return cmp.Or(x.Title(), "Plan by "+cmp.Or(x.Creator.Name, x.Creator.ID))
	}
	return cmp.Or(x.Request.Message, x.Title(), humanize(x.Request.Operation()))
}

// changeCells returns a run's additions, changes and destroys, which are empty until it has a plan.
func changeCells(x *postgres.Run) []string {
	if x == nil || x.Warrant.Binding.Document == "" {
		return []string{"", "", ""}
	}
	n := x.Warrant.Summary
	return []string{strconv.Itoa(countAdditions(n)), strconv.Itoa(n.Update), strconv.Itoa(n.Destroy)}
}
