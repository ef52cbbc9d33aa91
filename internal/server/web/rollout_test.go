package web

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// addRollout stores a repository with its graph and a rollout of two waves, and returns their IDs.
func (f *fixture) addRollout() (string, string) {
	ctx, who := f.t.Context(), f.owner.who
	repository := forge.Repository{Organisation: f.org.ID, Project: f.org.Project, Name: "acme/infra", URL: "https://example.com/acme/infra", Executor: forge.Sandbox}
	f.update(func(u *postgres.Update) error {
		c, err := u.PrepareConnection(ctx, who, forge.Connection{Organisation: f.org.ID, Name: "gitea", Kind: forge.Gitea, Sealed: []byte{1}})
		if err = cmp.Or(err, u.SaveConnection(ctx, who, c)); err == nil {
			repository.Connection = c.ID
			repository, err = u.ConnectRepository(ctx, who, repository)
		}
		return err
	})
	f.ok(f.store.EnsureRepositoryStacks(ctx, repository, map[string]string{"infra/vpc": ""}))
	f.ok(f.store.SaveGraph(ctx, repository.ID, "0123456789abcdef", api.Graph{
		Stacks:  []api.Stack{{Key: "infra/vpc"}, {Key: markup}},
		Modules: []api.StackModule{{Key: "acme/vpc/aws@5.1.0", Base: "acme/vpc/aws", Kind: "registry", Ref: "5.1.0"}},
		Edges:   []api.Edge{{From: markup, To: "infra/vpc", Kind: api.ReadsState}, {From: "infra/vpc", To: "acme/vpc/aws@5.1.0", Kind: api.UsesModule, Ref: "5.1.0"}},
	}))
	x := &rollout.Remote{Rollout: v1.Rollout{ID: "rollout_1", Repository: repository.ID, RepositoryName: repository.Name, Kind: v1.RolloutPullRequest,
		Status: v1.RolloutPlanned, Verdict: "2 stacks to apply", Commit: "fedcba9876543210", Created: time.Now(),
		PullRequest: &v1.PullRequest{Number: 7, Title: markup, Author: "author", URL: repository.URL + "/pull/7"},
		Blockers:    []api.Refusal{{Message: "needs an approval", Hint: "request a review"}},
	}, Archive: "sha256:" + strings.Repeat("0", 64), Members: []*rollout.Member{
		{RolloutStack: v1.RolloutStack{Key: "infra/vpc", Status: api.StackPlanned, Reasons: []api.Reason{api.ReasonChanged}, Summary: &api.Summary{Create: 3}}},
		{RolloutStack: v1.RolloutStack{Key: markup, Wave: 1, Status: api.StackRefused, Reasons: []api.Reason{api.ReasonReadsState}, After: []string{"infra/vpc"}, Findings: []string{markup}}},
	}}
	f.ok(f.store.Hint(ctx, repository.ID, forge.Hint{PullRequest: 7}))
	subject := f.claimSubject(v1.RolloutPullRequest)
	f.ok(f.store.SaveProgress(ctx, repository, subject, postgres.Progress{Rollout: x}))
	f.ok(f.store.ReleaseSubject(ctx, subject, time.Hour, ""))
	return repository.ID, x.ID
}

// claimSubject requires queued work of a kind for the rollout engine.
func (f *fixture) claimSubject(kind string) postgres.Subject {
	for {
		subject, err := f.store.ClaimSubject(f.t.Context(), time.Hour)
		if err != nil || subject.Repository == "" {
			f.t.Fatalf("no %s is queued: %v", kind, err)
		}
		if strings.HasPrefix(subject.Name, kind) {
			return subject
		}
	}
}

func TestRolloutAndRepositoryPages(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	repository, id := f.addRollout()
	repository, path := acme+"/repositories/"+repository, acme+"/rollouts/"+id
	f.owner.get("/rollouts/"+id).has(303, path)
	f.owner.get(path).has(200, "Wave 2", "It reads the state of an affected stack", "Needs an approval", `data-status="Refused"`, "data-poll", `"edges":[[1,0,0]]`)
	f.owner.get(repository).has(200, `"wave 2"`, `data-stack="infra/vpc"`)
	f.owner.get(acme+"/modules?q=vpc").has(200, "acme/vpc/aws", ">infra/vpc<", "5.1.0")
	f.owner.get(acme+"/rollouts?status=applied").has(200, "No matches")

	f.owner.submit(path+"/rerun").has(200, "2 stacks to apply")
	f.owner.submit(path+"/unlock", "reason", "abandoned")
	if got := f.claimSubject(v1.RolloutPullRequest).Commands; len(got) != 2 || got[0].Verb != "plan" || got[1].Verb != "unlock" {
		t.Errorf("queued commands: %+v", got)
	}
	f.owner.submit(repository + "/drift")
	f.claimSubject(v1.RolloutDrift)
	f.owner.submit(repository+"/disconnect").has(200, "No repositories yet")
}
