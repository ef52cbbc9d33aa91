package web

import (
	"fmt"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report/graph"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) rolloutRoutes() []route {
	const one = orgRoute + "/rollouts/{rollout}"
	return []route{
		get("/rollouts/{rollout}", s.locateRollout),
		get(orgRoute+"/rollouts", s.listRollouts),
		get(one, s.showRollout),
		post(one+"/rerun", s.rerunRollout, s.showRollout),
		post(one+"/unlock", s.unlockRollout, s.showRollout),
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
	return r.done(err, "/rollouts/"+x.ID, "")
}

func (s *server) listRollouts(r *request) error {
	all, err := s.control.Rollouts(r.ctx, r.who, postgres.RolloutQuery{Organisation: r.org.ID, Repository: r.field("repository"),
		Status: r.field("status"), Before: r.descendingCursor(), Limit: rowsPerPage + 1})
	if err != nil {
		return err
	}
	repositories, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Repositories, r.org.ID)
	if err != nil {
		return err
	}
	return r.render("rollouts", page{Title: "Rollouts", Section: "Rollouts", Data: struct {
		listing[v1.Rollout]
		Repositories []forge.Repository
	}{paginate(r, all, func(x v1.Rollout) any { return x.Number }), repositories}})
}

func (s *server) showRollout(r *request) error {
	x, err := s.control.Rollout(r.ctx, r.who, r.PathValue("rollout"))
	if err != nil {
		return err
	}
	p, err := s.repositoryPage(r, x.Repository, rolloutPicture(x))
	if err != nil {
		return err
	}
	waves := map[int][]v1.RolloutStack{}
	for _, k := range x.Stacks {
		waves[k.Wave] = append(waves[k.Wave], k)
	}
	return r.render("rollout", r.below("Rollouts", fmt.Sprint("Rollout ", x.Number), struct {
		repositoryPage
		v1.Rollout
		Waves map[int][]v1.RolloutStack
	}{p, x, waves}))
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
	return r.done(s.control.RerunRollout(r.ctx, r.who, r.PathValue("rollout")), "/rollouts", "A new rollout is queued.")
}

func (s *server) unlockRollout(r *request) error {
	id := r.PathValue("rollout")
	return r.done(s.control.UnlockRollout(r.ctx, r.who, id, nil, r.field("reason")), "/rollouts/"+id, "The release of the locks is queued.")
}
