//go:build integration

package web

import (
	"fmt"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// addEstate gives the repository of [fixture.addRollout] some components in dev and prod, and returns its graph.
func (f *fixture) addEstate(repository string, components int) api.Graph {
	var g api.Graph
	wanted := map[string]string{}
	for i := range components {
		for position, name := range []string{"dev", "prod"} {
			s := api.Stack{Key: fmt.Sprintf("%s/app%02d", name, i), Environment: name, EnvironmentOrder: position + 1, Component: fmt.Sprintf("app%02d", i)}
			g.Stacks = append(g.Stacks, s)
			wanted[s.Key] = fmt.Sprintf("%s-app%02d", name, i)
		}
	}
	ctx := f.t.Context()
	f.must(f.store.EnsureRepositoryStacks(ctx, forge.Repository{ID: repository, Organisation: f.org.ID, Project: f.org.Project, Name: "acme/infra"}, wanted))
	f.must(f.store.SaveGraph(ctx, repository, "0123456789abcdef", g))
	return g
}

func TestOverviewShowsEstate(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	repository, _ := f.addRollout()
	f.addEstate(repository, 25)
	applied := f.planRun(f.stack, run.Request{}, deletePlan)
	f.execSQL(`UPDATE runs SET stage = 'applied', ended_at = now(), stack = (SELECT id FROM stacks WHERE name = 'dev-app24'),
			record = jsonb_set(record, '{request,commit}', '"abcdef0123456789"') WHERE id = '` + applied.ID + `';
		UPDATE repository_stacks SET locked_by = 7 WHERE key = 'dev/app23';
		INSERT INTO rollout_subjects (repository, name, record) VALUES ('` + repository + `', 'push', '{"push": {"pending": {"prod/app24": {}}}}')
			ON CONFLICT (repository, name) DO UPDATE SET record = excluded.record`)

	f.owner.get(acme).expectHas(200, "20 of 25 components", ">app24<", "<code>abcdef0123</code>", "Behind", ">app23<", "Open pull requests", "Needs an approval").expectAbsent(">app22<")
	f.memberOf(f.stack, "bob", identity.Reader).get(acme).expectHas(200).expectAbsent("app24")

	// A rollout that was applied keeps its status when a push replaces it, or its pull request is closed.
	for _, subject := range []string{`'rollout_later', '{}'`, `'', '{"pull_request": {"Open": false}}'`} {
		f.execSQL(`DELETE FROM rollout_subjects WHERE name = 'pull_request/7';
			INSERT INTO rollout_subjects (repository, name, rollout, record) VALUES ('` + repository + `', 'pull_request/7', ` + subject + `)`)
		f.owner.get(acme).expectHas(200, "No pull request is open")
	}
	f.execSQL(`DELETE FROM rollout_subjects WHERE name = 'pull_request/7';
		UPDATE rollouts SET record = jsonb_set(record, '{pull_request,merged}', 'true')`)
	f.owner.get(acme).expectHas(200, "No pull request is open")
}

func TestPauseOfEnvironment(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	repository, _ := f.addRollout()
	g := f.addEstate(repository, 1)
	f.tagStack(f.stack, postgres.Tag{Key: "environment", Value: "prod"})
	f.owner.expectExport(acme+"/stacks.csv?environment=dev", "key", "dev/app00")

	f.owner.submitForm(pausePath+"?environment=prod", "reason", "Freeze")
	f.expectPaused("network prod-app00")

	// A stack that enters the environment is paused, and one that leaves it stays paused.
	g.Stacks[0].Environment = "prod"
	g.Stacks[1].Environment = "dev"
	f.must(f.store.SaveGraph(t.Context(), repository, "fedcba9876543210", g))
	f.expectPaused("dev-app00 network prod-app00")
	f.endPause()
}
