package web

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report/graph"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) rolloutRoutes() []route {
	const one = orgRoute + "/rollouts/{rollout}"
	return []route{
		withGuests(getRoute("/rollouts/{rollout}", s.locateRollout), s.showGuestRollout),
		getRoute(orgRoute+"/rollouts", s.listRollouts),
		getRoute(one, s.showRollout),
		postRoute(one+"/rerun", s.rerunRollout, s.showRollout),
		postRoute(one+"/unlock", s.unlockRollout, s.showRollout),
	}
}

// locateRollout serves the links in pull request comments, which name no organisation.
func (s *server) locateRollout(r *request) error {
	x, err := s.control.Rollout(r.ctx, r.who, r.PathValue("rollout"))
	if err != nil {
		return err
	}
	repository, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Repository, x.Repository)
	if err == nil {
		r.org, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).HomeOf, repository.Organisation)
	}
	return r.finishForm(err, "/rollouts/"+x.ID, "")
}

var (
	rolloutStatuses = strings.Fields("planning planned applying applied failed superseded closed")
	rolloutKinds    = strings.Fields("pull_request push merge_group drift upstream")
)

func (s *server) listRollouts(r *request) error {
	if err := cmp.Or(r.checkQuery("repository", "status", "kind", "pr", "from", "to"), r.checkChoices("status", rolloutStatuses), r.checkChoices("kind", rolloutKinds)); err != nil {
		return err
	}
	repository, err := s.readRepositoryFilter(r)
	if err != nil {
		return err
	}
	number, err := strconv.ParseUint(cmp.Or(r.formField("pr"), "0"), 10, 31)
	if err != nil {
		return problem.New(api.Invalid, "invalid pull request number").WithHint("enter a positive whole number")
	}
	from, to, err := r.parsePeriod()
	if err != nil {
		return err
	}
	all, err := s.control.Rollouts(r.ctx, r.who, postgres.RolloutQuery{Organisation: r.org.ID, From: from, To: to, Repository: repository,
		Statuses: r.queryValues("status"), Kind: r.formField("kind"), PullRequest: int(number), Before: r.descendingCursor(), Limit: rowsPerPage + 1})
	if err != nil {
		return err
	}
	repositories, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Repositories, r.org.ID)
	if err != nil {
		return err
	}
	return r.renderPage("rollouts", page{Title: "Rollouts", Section: "Rollouts", Data: struct {
		listing[v1.Rollout]
		Repositories    []forge.Repository
		Statuses, Kinds []string
	}{paginateRows(r, all, func(x v1.Rollout) any { return x.Number }), repositories, rolloutStatuses, rolloutKinds}})
}

// A rolloutView is the data of the rollout page.
type rolloutView struct {
	repositoryPage
	v1.Rollout
	Report *group.Report
	Failed []v1.RolloutStack // the failed stacks, which the page lists before the changes
	Others []v1.RolloutStack
	Total  api.Summary
	Latest v1.Rollout // the latest rollout, set only if this rollout is superseded
	Locks  []string   // the keys of the stacks that the rollout's pull request has locked
}

// Link returns the path of a stack's run, or else of the stack, or "".
func (rolloutView) Link(org string, k v1.RolloutStack) string {
	switch {
	case k.Run != "":
		return runPath(org, k.StackName, k.Run)
	case k.StackName != "":
		return stackPath(org, k.StackName)
	}
	return ""
}

// IsFindings reports whether a part of the rollout's report holds sentences, such as policy findings, rather than
// diffs.
func (v rolloutView) IsFindings(p *group.Part) bool { return v.Report.IsProse(p) }

// StartsOpen reports whether a change is unfolded at first. Long ones and most creations are not.
func (rolloutView) StartsOpen(s group.Section, e group.Entry) bool {
	limit := 40
	if slices.Contains(e.Kinds, "replace") {
		limit = 200
	}
	return len(e.Rows) > 0 && len(e.Rows) <= limit && (len(s.Entries) <= 3 || group.RankOf(e.Kinds) != group.Creation)
}

func (s *server) showRollout(r *request) error {
	shown, err := s.control.ShownRollout(r.ctx, r.who, r.PathValue("rollout"))
	if err != nil {
		return err
	}
	x := shown.Document
	p, err := s.repositoryPage(r, x.Repository, rolloutPicture(x))
	if err != nil {
		return err
	}
	x.Blockers, x.Refusals = rewordRefusals(x, shown.Blockers), rewordRefusals(x, shown.Refusals)
	v := rolloutView{repositoryPage: p, Rollout: x, Report: group.Rollout(x)}
	for _, k := range x.Stacks {
		if k.Status == api.StackFailed || k.Status == api.StackRefused || k.Status == v1.StackUncertain {
			v.Failed = append(v.Failed, k)
		} else {
			v.Others = append(v.Others, k)
		}
		if k.Summary != nil {
			v.Total = addSummaries(v.Total, *k.Summary)
		}
	}
	number := cmp.Or(x.PullRequest, &v1.PullRequest{}).Number
	if x.Status == v1.RolloutSuperseded {
		v.Latest, err = s.latestRollout(r, x.Repository, x.Kind, number)
	} else if number != 0 {
		v.Locks, err = s.lockedKeys(r, x.Repository, number)
	}
	if err != nil {
		return err
	}
	return r.renderPage("rollout", r.subpage("Rollouts", fmt.Sprint("Rollout ", x.Number), v))
}

func addSummaries(a, b api.Summary) api.Summary {
	return api.Summary{Create: a.Create + b.Create, Update: a.Update + b.Update, Replace: a.Replace + b.Replace, Destroy: a.Destroy + b.Destroy,
		Import: a.Import + b.Import, Move: a.Move + b.Move, Forget: a.Forget + b.Forget, Invoke: a.Invoke + b.Invoke}
}

// A rolloutRows is the data of the template rollout-stacks.
type rolloutRows struct {
	rolloutView
	Rows []v1.RolloutStack
}

// List returns the data for the template rollout-stacks, which shows the given stacks.
func (v rolloutView) List(rows []v1.RolloutStack) rolloutRows {
	return rolloutRows{v, rows}
}

// HasStackWarnings reports whether the list of stacks says something that the graph does not, and that may need action.
func (v rolloutView) HasStackWarnings() bool {
	return slices.ContainsFunc(v.Others, func(k v1.RolloutStack) bool {
		return k.Behind || k.LockedBy != 0 || len(k.Overlaps) > 0 || k.Status == api.StackBlocked
	})
}

// latestRollout returns a repository's most recent rollout of a kind, or the zero value if there is none.
func (s *server) latestRollout(r *request, repository, kind string, pullRequest int) (v1.Rollout, error) {
	found, err := s.control.Rollouts(r.ctx, r.who, postgres.RolloutQuery{Repository: repository, Kind: kind, PullRequest: pullRequest, Limit: 1})
	if len(found) == 0 {
		return v1.Rollout{}, err
	}
	return found[0], err
}

// lockedKeys returns the keys of the stacks that a pull request has locked, including those that its earlier rollouts
// locked.
func (s *server) lockedKeys(r *request, repository string, pullRequest int) (keys []string, err error) {
	g, err := s.control.RepositoryGraph(r.ctx, r.who, repository, "")
	for _, k := range g.Stacks {
		if k.LockedBy == pullRequest {
			keys = append(keys, k.Key)
		}
	}
	return keys, err
}

func rolloutPicture(x v1.Rollout) graph.Picture {
	p := graph.Picture{Affected: &api.Affected{}}
	keys := map[string]bool{}
	for _, k := range x.Stacks {
		keys[k.Key] = true
	}
	for _, k := range x.Stacks {
		p.Graph.Stacks = append(p.Graph.Stacks, api.Stack{Key: k.Key, Environment: k.Environment})
		p.Affected.Stacks = append(p.Affected.Stacks, api.AffectedStack{Key: k.Key, Reasons: k.Reasons})
		for len(p.Waves) <= k.Wave {
			p.Waves = append(p.Waves, nil)
		}
		p.Waves[k.Wave] = append(p.Waves[k.Wave], k.Key)
		for _, dependency := range k.After {
			if keys[dependency] {
				p.Graph.Edges = append(p.Graph.Edges, api.Edge{From: k.Key, To: dependency, Kind: api.DependsOn})
			}
		}
	}
	return p
}

func (s *server) rerunRollout(r *request) error {
	return r.finishForm(s.control.RerunRollout(r.ctx, r.who, r.PathValue("rollout")), "/rollouts", "A new rollout is queued.")
}

func (s *server) unlockRollout(r *request) error {
	id := r.PathValue("rollout")
	return r.finishForm(s.control.UnlockRollout(r.ctx, r.who, id, nil, r.formField("reason")), "/rollouts/"+id, "The release of the locks is queued.")
}
