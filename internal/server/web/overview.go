package web

import (
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const (
	overviewMax         = 200
	openPullRequestsMax = 10
)

func (s *server) overviewRoutes() []route {
	return []route{getRoute(orgRoute, s.showOverview), getRoute(orgRoute+"/runs", s.listRuns), getRoute(orgRoute+"/runs.csv", s.exportRuns),
		getRoute(orgRoute+"/stacks.csv", s.exportStacks), getRoute(orgRoute+"/audit.csv", s.exportAudit)}
}

func (s *server) showOverview(r *request) (err error) {
	d := struct {
		postgres.Overview
		Checklist    *checklist
		MayResume    bool
		Limit, Locks int
		FirstFailed  []*postgres.Run
		Rollouts     []v1.Rollout
		Recent       []*postgres.Run
		Stacks       []postgres.Stack
		Estates      []estate
		Releases     []v1.WaitingRelease
		Commits      map[string]string // by stack ID
		Open         []v1.Rollout
		MoreOpen     bool
	}{Limit: overviewMax}
	if d.Overview, err = s.control.Overview(r.ctx, r.who, r.org.ID, overviewMax); err != nil {
		return err
	}
	d.FirstFailed = excerptOf(d.Failed, 10).Shown
	d.Locks = min(overviewMax, len(d.Locked)+len(d.Held))
	if d.Rollouts, err = s.control.Rollouts(r.ctx, r.who, postgres.RolloutQuery{Organisation: r.org.ID, Statuses: listCurrentStatuses(), Limit: 5}); err != nil {
		return err
	}
	if d.Estates, d.Commits, err = s.readEstates(r); err != nil {
		return err
	}
	if d.Releases, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).Releases, r.org.ID); err != nil {
		return err
	}
	open, err := s.control.Rollouts(r.ctx, r.who, postgres.RolloutQuery{Organisation: r.org.ID, Kind: v1.RolloutPullRequest, Open: true, Limit: openPullRequestsMax + 1})
	if err != nil {
		return err
	}
	d.Open = open[:min(len(open), openPullRequestsMax)]
	d.MoreOpen = len(open) > openPullRequestsMax
	if d.Recent, err = s.listRecentRuns(r); err != nil {
		return err
	}
	if d.Stacks, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).StacksAfter, postgres.StackPage{Organisation: r.org.ID, Limit: 1}); err != nil {
		return err
	}
	if d.Checklist, err = s.openChecklist(r); err != nil {
		return err
	}
	if len(r.session.Pauses) > 0 {
		if d.MayResume, err = s.mayPause(r); err != nil {
			return err
		}
	}
	return r.renderPage("overview", page{Title: "Overview", Section: "Overview", Data: d})
}

func listCurrentStatuses() []string {
	return slices.DeleteFunc(slices.Clone(rolloutStatuses), func(status string) bool { return status == v1.RolloutSuperseded })
}

// listRecentRuns leaves out the discarded runs, of which each push leaves some. It filters a longer list, because a
// filter in the query would compute the status of every run.
func (s *server) listRecentRuns(r *request) ([]*postgres.Run, error) {
	const shown, read = 8, 50
	runs, _, err := control.List(r.ctx, s.control, r.who, (*postgres.View).RunList, postgres.ListQuery{Organisation: r.org.ID, Limit: read})
	runs = slices.DeleteFunc(runs, func(x *postgres.Run) bool { return x.Stage == run.StageDiscarded })
	return excerptOf(runs, shown).Shown, err
}
