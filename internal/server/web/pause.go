package web

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) pauseRoutes() []route {
	return []route{
		postRoute(orgRoute+"/stacks/pause/applies", s.pauseApplies, s.listStacks),
		postRoute(orgRoute+"/resume", s.endPause, s.showOverview),
	}
}

// A pauseNotice describes a pause.
type pauseNotice struct {
	Text string
	ID   string // set only for a pause of selected stacks, which the organisation's pages can end
}

// PauseNotices describes the pauses that affect the page's organisation. It leaves out the pause that follows a restore
// from a backup, because the page layout shows that pause.
func (v view) PauseNotices() (notices []pauseNotice) {
	for _, p := range v.Pauses {
		siteWide := p.Selection == nil && (p.PauseRuns || p.PauseApplies || len(p.OnlyStacks) > 0)
		switch {
		case p.Selection != nil && p.Selection.Organisation == v.Org.ID:
			notices = append(notices, pauseNotice{Text: wait.DescribePause(p), ID: p.ID})
		case p.ID != v1.RestorePause && (siteWide || slices.Contains(p.Suspended, v.Org.ID)):
			notices = append(notices, pauseNotice{Text: wait.DescribePause(p)})
		}
	}
	return notices
}

func (s *server) mayPause(r *request) (bool, error) {
	user, err := s.control.User(r.ctx, r.who)
	return user.SiteAdmin, err
}

// isPausable reports whether a list is filtered only by project, tag or pattern, so that a pause of that selection
// would cover the listed stacks and no others.
func isPausable(q postgres.ListQuery) bool {
	hasOtherFilters := q.Repository != "" || q.Stack != "" || len(q.Search)+len(q.Statuses) > 0 || !q.From.IsZero() || !q.To.IsZero()
	return !q.StackSelection.IsZero() && !hasOtherFilters
}

// pauseApplies pauses the stacks that the URL selects.
func (s *server) pauseApplies(r *request) error {
	selection, err := s.readSelection(r)
	if err != nil {
		return err
	}
	wanted := v1.CreatePause{
		LaunchControls: v1.LaunchControls{PauseApplies: true, Reason: r.formField("reason")},
		Selection:      &v1.PauseSelection{Organisation: r.org.ID, StackSelection: selection},
	}
	var created v1.Pause
	err = s.control.Update(r.ctx, func(u *postgres.Update) (err error) {
		created, err = u.CreatePause(r.ctx, r.who, wanted)
		return err
	})
	if err != nil {
		return err
	}
	return r.finishForm(nil, "", "Paused the applies of "+problem.Count(created.Selection.Stacks, "stack", "stacks")+".")
}

func (s *server) endPause(r *request) error {
	id := r.formField("pause")
	// The pause after a restore can be ended only on the command line, which first shows what has changed since the
	// backup.
	if id == v1.RestorePause {
		return problem.New(api.Refused, wait.RestoredCause).WithHint(wait.RestoredHint)
	}
	err := s.control.Update(r.ctx, func(u *postgres.Update) error { return u.EndPause(r.ctx, r.who, id) })
	return r.finishForm(err, "", "The pause has ended.")
}
