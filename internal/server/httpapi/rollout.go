package httpapi

import (
	"cmp"
	"context"
	"strconv"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) rolloutEndpoints() []endpoint {
	c := s.control
	return []endpoint{
		newEndpoint("List rollouts", identity.RunRead, s.listRollouts),
		newEndpoint("List the releases that wait for a promotion", identity.RunRead, s.listReleases),
		newEndpoint("Get a rollout", identity.RunRead, func(ctx context.Context, who identity.Principal, in v1.ShowRollout) (v1.Rollout, error) {
			return c.Rollout(ctx, who, in.Rollout)
		}),
		newEndpoint("Plan a rollout again", identity.RunPlan, func(ctx context.Context, who identity.Principal, in v1.RerunRollout) (nothing, error) {
			return nothing{}, c.RerunRollout(ctx, who, in.Rollout)
		}),
		newEndpoint("Release a pull request's locks", identity.RunApply, func(ctx context.Context, who identity.Principal, in v1.UnlockRollout) (nothing, error) {
			return nothing{}, c.UnlockRollout(ctx, who, in.Rollout, in.Stacks, in.Reason)
		}),
		newEndpoint("Apply the default branch", identity.RunApply, func(ctx context.Context, who identity.Principal, in v1.ApplyRollout) (nothing, error) {
			return nothing{}, c.ApplyRollout(ctx, who, in)
		}),
		newEndpoint("Approve the default branch's plans", identity.RunApply, func(ctx context.Context, who identity.Principal, in v1.ApproveRollout) (nothing, error) {
			return nothing{}, c.ApproveRollout(ctx, who, in.Rollout)
		}),
		newEndpoint("Report a named check", identity.RunApply, func(ctx context.Context, who identity.Principal, in v1.SetRolloutCheck) (nothing, error) {
			return nothing{}, c.SetNamedCheck(ctx, who, in.Rollout, v1.NamedCheck{Key: in.Key, Name: in.Name, Status: in.Status, Summary: in.Summary, URL: in.URL, Details: in.Details})
		}),
		newEndpoint("Replay approval rules on a rollout", identity.RunRead, c.ReplayApprovalRules),
		newEndpoint("Check a repository for drift", identity.RunPlan, func(ctx context.Context, who identity.Principal, in v1.StartDrift) (nothing, error) {
			return nothing{}, c.StartDrift(ctx, who, in.Repository)
		}),
		newEndpoint("Get a repository's graph and stacks", identity.RunRead, s.showRepositoryGraph),
		newEndpoint("List modules and their consumers", identity.RunRead, s.listModules),
	}
}

func (s *server) homeID(ctx context.Context, who identity.Principal, name string) (id string, err error) {
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, name)
		id = o.ID
		return err
	})
	return id, err
}

func (s *server) listRollouts(ctx context.Context, who identity.Principal, in v1.ListRollouts) (none v1.Page[v1.Rollout], err error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return none, err
	}
	q := postgres.RolloutQuery{Repository: in.Repository, Status: in.Status, Kind: in.Kind, Commit: in.Commit, PullRequest: in.PullRequest, Limit: c.fetchLimit()}
	if q.Before, err = strconv.ParseInt(cmp.Or(c.after, "0"), 10, 64); err != nil {
		return none, problem.New(api.Invalid, "invalid cursor")
	}
	if in.Repository == "" {
		if q.Organisation, err = s.homeID(ctx, who, in.Organisation); err != nil {
			return none, err
		}
	}
	found, err := s.control.Rollouts(ctx, who, q)
	return buildPage(c, found, func(r v1.Rollout) string { return strconv.FormatInt(r.Number, 10) }, func(r v1.Rollout) v1.Rollout { return r }), err
}

func (s *server) listReleases(ctx context.Context, who identity.Principal, in v1.ListReleases) (found v1.WaitingReleases, _ error) {
	organisation, err := s.homeID(ctx, who, in.Organisation)
	if err == nil {
		found.Items, err = control.Read(ctx, s.control, who, (*postgres.View).Releases, organisation)
	}
	return found, err
}

func (s *server) listModules(ctx context.Context, who identity.Principal, in v1.ListModules) (none v1.Page[v1.Module], err error) {
	c, errPage := parsePaging(in.Paging)
	organisation, err := s.homeID(ctx, who, in.Organisation)
	if err := cmp.Or(err, errPage); err != nil {
		return none, err
	}
	all, err := s.control.Modules(ctx, who, organisation, in.Search)
	key := func(m v1.Module) string { return m.Key }
	return buildPage(c, itemsAfter(c, all, key), key, func(m v1.Module) v1.Module { return m }), err
}

func (s *server) showRepositoryGraph(ctx context.Context, who identity.Principal, in v1.ShowRepositoryGraph) (v1.RepositoryGraph, error) {
	g, err := s.control.RepositoryGraph(ctx, who, in.Repository, in.Ref)
	if err != nil || !in.Guards {
		return g, err
	}
	err = s.control.View(ctx, func(v *postgres.View) error {
		g.Guards, err = v.RepositoryGuards(ctx, who, in.Repository)
		return err
	})
	return g, err
}
