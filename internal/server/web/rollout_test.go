//go:build integration

package web

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// addRollout stores a repository with its graph and a rollout of two waves, and returns their IDs.
func (f *fixture) addRollout() (string, string) {
	ctx, who := f.t.Context(), f.owner.who
	repository := forge.Repository{Organisation: f.org.ID, Project: f.org.Project, Name: "acme/infra", URL: "https://example.com/acme/infra", Executor: forge.Sandbox}
	f.update(func(u *postgres.Update) error {
		c, err := u.PrepareConnection(ctx, who, forge.Connection{Organisation: f.org.ID, Name: "gitea", Kind: forge.Gitea, Sealed: []byte{1}})
		if err == nil {
			err = u.SaveConnection(ctx, who, c)
		}
		if err == nil {
			repository.Connection = c.ID
			repository, err = u.ConnectRepository(ctx, who, repository)
		}
		return err
	})
	f.must(f.store.EnsureRepositoryStacks(ctx, repository, map[string]string{"infra/vpc": ""}))
	f.must(f.store.SaveGraph(ctx, repository.ID, "0123456789abcdef", api.Graph{
		Stacks:  []api.Stack{{Key: "infra/vpc"}, {Key: markup}},
		Modules: []api.StackModule{{Key: "acme/vpc/aws@5.1.0", Base: "acme/vpc/aws", Kind: "registry", Ref: "5.1.0"}},
		Edges:   []api.Edge{{From: markup, To: "infra/vpc", Kind: api.ReadsState}, {From: "infra/vpc", To: "acme/vpc/aws@5.1.0", Kind: api.UsesModule, Ref: "5.1.0"}},
	}))
	x := &hosted.Rollout{Rollout: v1.Rollout{ID: "rollout_1", Repository: repository.ID, RepositoryName: repository.Name, Kind: v1.RolloutPullRequest,
		Status: v1.RolloutPlanned, Verdict: "2 stacks to apply", Commit: "fedcba9876543210", Created: time.Now(),
		PullRequest: &v1.PullRequest{Number: 7, Title: markup, Author: "author", URL: repository.URL + "/pull/7"},
		Checks:      []v1.NamedCheck{{Name: "lint", Status: "warn", Details: markup}},
	}, PlanFiles: hosted.PlanFiles{Archive: "sha256:" + strings.Repeat("0", 64)}, Members: []*hosted.Member{
		{RolloutStack: v1.RolloutStack{Key: "infra/vpc", Status: api.StackPlanned, Reasons: []api.Reason{api.ReasonChanged}, Summary: &api.Summary{Destroy: 1},
			Changes: []v1.PlannedChange{{Address: "aws_vpc.main", Action: "delete"}}}},
		{RolloutStack: v1.RolloutStack{Key: markup, Wave: 1, Status: api.StackRefused, Reasons: []api.Reason{api.ReasonReadsState}, After: []string{"infra/vpc"}, Findings: []string{"DENY " + markup}}},
	}}
	x.Blockers = []problem.Notice{{Message: "needs an approval", Hint: "request a review"}}
	f.must(f.store.QueueReconcile(ctx, repository.ID, forge.Hint{PullRequest: 7}))
	subject := f.claimSubject(v1.RolloutPullRequest)
	f.must(f.store.SaveProgress(ctx, repository, subject, postgres.Progress{Rollout: x}))
	f.must(f.store.SaveProgress(ctx, repository, subject, postgres.Progress{Rollout: x})) // must not use up a number
	f.must(f.store.ReleaseSubject(ctx, subject, time.Hour, ""))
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
	f.owner.get("/rollouts/"+id).expectHas(303, path)
	f.owner.get(path).expectHas(200, "Wave 2", "It reads the state of an affected stack", "Needs an approval", `data-status="Denied"`, "data-poll", `"edges":[[1,0,0]]`)
	f.owner.get(repository).expectHas(200, `"wave 2"`, `data-stack="infra/vpc"`)
	f.owner.get(acme+"/modules?q=vpc").expectHas(200, "acme/vpc/aws", ">infra/vpc<", "5.1.0")
	f.owner.get(acme+"/rollouts?status=applied").expectHas(200, "No matches")

	f.owner.submitForm(path+"/rerun").expectHas(200, "2 stacks to apply")
	f.owner.submitForm(path+"/unlock", "reason", "abandoned")
	if got := f.claimSubject(v1.RolloutPullRequest).Commands; len(got) != 2 || got[0].Verb != "plan" || got[1].Verb != "unlock" {
		t.Errorf("queued commands: %+v", got)
	}
	f.owner.submitForm(repository + "/drift")
	f.claimSubject(v1.RolloutDrift)
	f.owner.submitForm(repository+"/disconnect").expectHas(200, "No repositories yet")
}

func TestRolloutLocksAndHistory(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	repository, id := f.addRollout()
	path := acme + "/rollouts/" + id
	f.owner.get(path).expectHas(200, `finding bad">DENY`, "Destroys or replaces 1 resource", "aws_vpc.main").expectAbsent("Release locks")
	f.execSQL("UPDATE repository_stacks SET locked_by = 8")
	f.owner.get(path).expectHas(200).expectAbsent("Release locks")
	f.execSQL("UPDATE repository_stacks SET locked_by = 7")
	f.owner.get(path).expectHas(200, "Release 1 lock")
	f.owner.get(acme).expectHas(200, "1</strong>Locked", "Locked by #7", "2 stacks to apply")
	stack := f.owner.get(acme + "/stacks?q=infra/vpc").findSubmatch(`href="([^"]+)">infra/vpc<`)
	f.owner.get(stack).expectHas(200, "<h1>infra/vpc", "Locked by #7", "Open a pull request")

	f.execSQL(`INSERT INTO rollouts (id, repository, record, members, touches, updated_at)
			SELECT 'rollout_2', repository, record || '{"id":"rollout_2"}', members, touches, updated_at FROM rollouts;
		UPDATE rollouts SET record = record || '{"status":"superseded"}' WHERE id = 'rollout_1'`)
	f.owner.get(path).expectHas(200, `rollout_2">Rollout 2<`).expectAbsent("Release locks", "Plan again", "Needs an approval")
	f.owner.get(acme+"/rollouts?pr=7&kind=pull_request").expectHas(200, "rollout_1", "rollout_2")
	f.owner.get(acme+"/rollouts?pr=8").expectHas(200, "No matches")
	f.owner.get(acme+"/rollouts?kind=drift").expectHas(200, "No matches")
	f.owner.get(acme + "/rollouts?pr=x").expectHas(422)

	graph := acme + "/repositories/" + repository
	f.owner.get(graph + "?ref=fedcba98").expectRedirect(graph)
	f.must(f.store.SaveCommitGraph(t.Context(), repository, "fedcba9876543210", api.Graph{Stacks: []api.Stack{{Key: "infra/new"}}}))
	f.owner.get(graph+"?ref=fedcba98").expectHas(200, "infra/new")
}

func TestPullRequestRuns(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	repository, id := f.addRollout()
	f.execSQL("UPDATE repository_stacks SET stack = '" + f.stack.ID + "'")
	archive := f.planRun(f.stack, run.Request{PlanOnly: true}, deletePlan).Files[run.FileConfiguration]
	plan := func(rollout string, preview bool) string {
		return pathOfRun(f.planAs(postgres.Server(), f.stack, control.NewRun{
			Request: run.Request{Source: run.FromRollout, Commit: strings.Repeat("a", 40), Repository: repository, PlanOnly: preview, SavePlan: !preview},
			Rollout: &postgres.RolloutInputs{Archive: archive, Membership: run.Membership{ID: rollout, Key: "infra/vpc", Executor: forge.Sandbox, PullRequest: 7}},
		}, deletePlan))
	}
	held := plan(id, false)
	f.owner.get(held).expectHas(200, ">Planned<", "applied from its pull request", "/pull/7").expectAbsent("Waiting for approval", "Needs approval", `id="approve"`, "newer rollout")
	f.owner.get(plan("rollout_0", true)).expectHas(200, ">Previewed<", "newer rollout").expectAbsent("Finished")
	f.attachNoDeletes("hard_mandatory")
	f.owner.get(plan(id, false)).expectHas(200, ">Denied<", "Push a fix").expectAbsent("new run")

	// A role on the stack alone does not reveal the repository.
	reader := f.newMember(f.org, "reader", identity.Reader)
	f.owner.submitForm(acme+"/roles/grant", "holder", reader.who.ID, "role", "reader", "stack", "network")
	f.owner.submitForm(acme+"/roles/revoke", "holder", reader.who.ID, "role", "reader")
	for _, path := range []string{held, network, acme, acme + "/stacks"} {
		reader.get(path).expectHas(200).expectAbsent("acme/infra")
	}
}

func TestRolloutGroupsChanges(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, id := f.addRollout()
	f.execSQL(`UPDATE rollouts SET
		record = record || '{"diffs": {
			"tag": {"kinds": ["update"], "rows": ["    tags = {", "+     team = \"core\"", "    }"]},
			"size": {"kinds": ["replace"], "rows": ["#   replacement forced by size", "!   size = 1 → 2"], "rows_omitted": 3}}}',
		members = '[
			{"key": "a", "status": "planned", "stack_name": "a", "run": "run_1", "review": {"changes": {"listed": [{"diff": "tag", "addresses": ["x.one", "x.both"]}]}}},
			{"key": "b", "status": "planned", "stack_name": "b", "run": "run_2", "review": {"changes": {"omitted": {"create": 7},
				"listed": [{"diff": "size", "addresses": ["x.db"]}, {"diff": "tag", "addresses": ["x.both"]}]}}},
			{"key": "c", "status": "failed", "findings": ["WARN owner (p) x.a: tag it", "WARN owner (p) x.b: tag it", "WARN owner (p) x.c: tag it"],
				"finding_layout": [{"label": "WARN", "rule": 5, "source": 3, "address": 3}, {"label": "WARN", "rule": 5, "source": 3, "address": 3}, {"label": "WARN", "rule": 5, "source": 3, "address": 3}],
				"diagnostics": [{"severity": "error", "step": "plan", "summary": "Unknown <b>variable", "file": "c/main.tf", "line": 4}]}]'`)
	got := f.owner.get(acme + "/rollouts/" + id)
	got.expectHas(200, "In each of 2 stacks", "x.one (in a)", "<div>x.both</div>", "3 more lines are in", `runs/run-2">7 more changes in the run`).expectAbsent("<b>variable")
	got.findSubmatch(`(?s)(WARN owner \(p\) 3 findings: tag it</p>\s*<details>.*x\.a</p>.*x\.c</p></details>)`)
	got.findSubmatch(`(?s)(Unknown &lt;b&gt;variable.*c/main.tf:4.*Destroys and replacements.*x\.db.*team =)`)
	f.owner.get(acme+"/rollouts").expectHas(200, "2 stacks to apply")
}

func TestPagesNameBothParents(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	repository, id := f.addRollout()
	head, base := strings.Repeat("a", 40), strings.Repeat("b", 40)
	path := acme + "/rollouts/" + id
	f.owner.get(path).expectHas(200).expectAbsent("merged with")
	f.execSQL(`UPDATE rollouts SET record = record || '{"merged_with":"` + base + `"}'`)
	f.owner.get(path).expectHas(200, "fedcba9", "merged with base", base)

	f.execSQL("UPDATE repository_stacks SET stack = '" + f.stack.ID + "'")
	archive := f.planRun(f.stack, run.Request{PlanOnly: true}, deletePlan).Files[run.FileConfiguration]
	planned := f.planAs(postgres.Server(), f.stack, control.NewRun{
		Request: run.Request{Source: run.FromRollout, Commit: head, Repository: repository, SavePlan: true},
		Rollout: &postgres.RolloutInputs{Archive: archive, Membership: run.Membership{ID: id, Key: "infra/vpc", Executor: forge.Sandbox, MergedWith: base}},
	}, deletePlan)
	f.owner.get(pathOfRun(planned)).expectHas(200, head, "Merged with", base)
}
