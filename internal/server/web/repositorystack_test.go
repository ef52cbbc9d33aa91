//go:build integration

package web

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestMovedStackFollowsItsProject(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	repository, id := f.addRollout()
	path, dns := acme+"/rollouts/"+id, f.addStack("dns")
	f.execSQL(`UPDATE repository_stacks SET stack = '` + f.stack.ID + `';
		UPDATE rollouts SET record = (record - 'pull_request') || '{"kind": "push", "diffs": {
			"a": {"kinds": ["update"], "rows": ["+ private = 1"]}, "b": {"kinds": ["update"], "rows": ["+ public = 1"]}}}',
		members = '[{"key": "infra/vpc", "stack": "` + f.stack.ID + `", "status": "planned", "review": {"changes": {"listed": [{"diff": "a", "addresses": ["x.a"]}]}}},
			{"key": "dns", "stack": "` + dns.ID + `", "status": "planned", "review": {"changes": {"listed": [{"diff": "b", "addresses": ["x.b"]}]}}}]'`)
	payments, err := f.CreateProject(ctx, f.owner.who, f.org.ID, "payments")
	f.must(err)
	bob := f.memberOf(dns, "bob", identity.Reader)
	grant := func(role identity.Role, project string) {
		f.update(func(u *postgres.Update) error {
			return u.Grant(ctx, f.owner.who, bob.who.ID, identity.Grant{Role: role, Scope: identity.Scope{Organisation: f.org.ID, Project: project}})
		})
	}
	grant(identity.Applier, f.org.Project)
	bob.get(path).expectHas(200, "private = 1", "Apply 2 stacks")

	f.owner.editForm(network+"/settings", network+"/details", "project", payments.ID)
	f.owner.get(acme+"/audit?q=moved").expectHas(200, "moved stack network to project payments.")
	bob.get(path).expectHas(200, "public = 1", "Apply 1 stack", "Not shown").expectAbsent("private = 1", "x.a")
	if doc, err := f.Rollout(ctx, bob.who, id); err != nil || len(doc.Diffs) != 1 {
		t.Errorf("got the diffs %v, %v", doc.Diffs, err)
	}
	f.execSQL(`UPDATE rollouts SET record = (record - 'typed') || '{"checks": [{"key": "infra/vpc", "name": "pci-scan", "status": "fail"}],
		"policy_change": {"replayed": 1, "plans": [{"key": "infra/vpc", "added": ["DENY pci-scan"]}]},
		"blockers": [{"what": "check", "message": "check pci-scan failed for infra/vpc"}]}'`)
	f.owner.get(path).expectHas(200, "pci-scan failed")
	bob.get(path).expectHas(200, "that you cannot see is blocked").expectAbsent("pci-scan")
	if listed, err := f.Rollouts(ctx, bob.who, postgres.RolloutQuery{Repository: repository, Limit: 1}); err != nil || len(listed) != 1 || strings.Contains(fmt.Sprint(listed, listed[0].PolicyChange), "pci-scan") {
		t.Errorf("got the list %v, %v", listed, err)
	}
	if g, err := f.RepositoryGraph(ctx, bob.who, repository, ""); err != nil || len(g.Stacks) > 0 {
		t.Errorf("got the stacks %v, %v", g.Stacks, err)
	}
	for action, err := range map[string]error{
		"apply":   f.ApplyRollout(ctx, bob.who, v1.ApplyRollout{Rollout: id, Stacks: []string{"infra/vpc"}}),
		"approve": f.ApproveRollout(ctx, bob.who, id),
		"unlock":  f.UnlockRollout(ctx, bob.who, id, nil, "reason"),
		"check":   f.SetNamedCheck(ctx, bob.who, id, v1.NamedCheck{Key: "infra/vpc", Name: "lint", Status: "pass"}),
	} {
		if err == nil || !strings.Contains(err.Error(), "another project") {
			t.Errorf("%s: got %v", action, err)
		}
	}
	bob.submitForm(path + "/apply")
	if got := f.claimSubject(v1.RolloutPullRequest).Commands; len(got) != 1 || !slices.Equal(got[0].Stacks, []string{"dns"}) {
		t.Errorf("queued commands: %+v", got)
	}
	grant(identity.Reader, payments.ID)
	bob.post(path+"/apply").expectHas(403, "another project", "private = 1")
	bob.post(network + "/plan").expectHas(403)
}

func TestRepositoryStackPages(t *testing.T) {
	t.Parallel()
	f, settings := newFixture(t), network+"/settings"
	repository, id := f.addRollout()
	archive := f.planRun(f.stack, run.Request{PlanOnly: true}, deletePlan).Files[run.FileConfiguration]
	f.owner.editForm(settings, settings, "auto_apply", "on")
	f.execSQL("UPDATE repository_stacks SET stack = '" + f.stack.ID + "'")
	f.owner.editForm(settings, settings, "tool", "tofu", "drift", "on").expectHas(200, "drift.schedule").expectAbsent(`name="drift"`, `name="directory"`, `name="auto_apply`, `value="local"`)
	if x, _, err := f.RunSettings(t.Context(), f.owner.who, f.stack.ID); err != nil || x.Tool != "tofu" || x.AssessmentsEnabled || !x.AutoApply {
		t.Errorf("got %+v, %v", x, err)
	}
	f.owner.get(acme+"/audit").expectHas(200, "changed the settings of stack network: tool to ").expectAbsent("approval rule")
	f.owner.editForm(settings, settings, "required", "1")
	f.owner.get(acme+"/audit").expectHas(200, "approval rule").expectAbsent("saved stack")
	f.owner.editForm(settings, settings, "required", "0")
	f.owner.get(network+"/sharing").expectHas(200, "depends_on").expectAbsent("Add run trigger")

	held := f.planAs(postgres.Server(), f.stack, control.NewRun{
		Request: run.Request{Source: run.FromRollout, Commit: strings.Repeat("a", 40), Repository: repository, SavePlan: true},
		Rollout: &postgres.RolloutInputs{Archive: archive, Membership: run.Membership{ID: id, Key: "infra/vpc", Executor: forge.Sandbox,
			Starters: []run.Actor{{Principal: f.owner.who}}}},
	}, deletePlan)
	f.owner.get(acme).expectHas(200, "1</strong>Waiting")
	f.owner.get(pathOfRun(held)).expectHas(200, "applied from its rollout")
}

func TestFormsExplainThemselves(t *testing.T) {
	t.Parallel()
	f, settings, save := newFixture(t), network+"/settings", network+"/variables/save"
	for _, value := range []string{"{a = ", "unquoted", strings.Repeat("[", 5000)} {
		f.owner.post(save, "key", "v", "category", "terraform", "hcl", "on", "value", value).expectHas(422, "Invalid HCL")
	}
	f.owner.submitForm(save, "key", "v", "category", "terraform", "hcl", "on", "value", "{a = <<EOT\n${1 + 1}\nEOT\n}")
	f.owner.post(save, "key", "v", "category", "terraform").expectHas(409, "Edit the variable").expectAbsent("case-insensitive")

	f.owner.editForm(settings, settings, "allow_destroy", "")
	f.owner.post(network+"/start", "mode", "destroy").expectHas(422, `href="`+settings+`">Turn on`).expectAbsent("assize stack set")
	for _, h := range pageHints {
		if strings.HasPrefix(h.path, "/") {
			f.owner.get(acme + h.path).expectHas(200)
		}
	}

	f.owner.editForm(settings, network+"/details", "tags", "old=1")
	old := f.owner.get(settings)
	f.owner.editForm(settings, network+"/details", "tags", "a=1\nold=1")
	f.owner.post(network+"/details", old.editedForm(network+"/details", "tags", "b=2")...).expectHas(409, "a=1\nb=2</textarea>", "Saving keeps that")
	f.owner.post(network+"/details", old.editedForm(network+"/details", "tags", "a=2")...).expectHas(409, ">a=2</textarea>", "Saving replaces that")

	f.addRollout()
	f.owner.editForm(settings, settings, "mode", "local")
	f.owner.editForm(settings, network+"/link", "repository", "acme/infra").expectHas(200, `value="remote" selected`)

	f.addStack("billing")
	f.owner.submitForm(network+"/triggers", "source", "billing").expectHas(200, "billing")
	f.memberOf(f.stack, "tenant", identity.Reader).get(network+"/sharing").expectHas(200, "a stack that you cannot see").expectAbsent("billing")
}

func TestRepositoryStackIsListedByKey(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.addRollout()
	f.execSQL("UPDATE repository_stacks SET key = 'app/dns', stack = '" + f.stack.ID + "'")
	billing := f.addStack("billing")
	f.storeResources(f.stack, 1, vpcResource("main"))
	f.storeResources(billing, 1, vpcResource("main"))
	f.drainIndex()
	for _, path := range []string{acme + "/stacks", explorerPath, explorerPath + "/versions/stacks"} {
		if first := f.owner.get(path).expectHas(200).findSubmatch(`>(app/dns|billing)<`); first != "app/dns" {
			t.Errorf("%s lists %s first", path, first)
		}
	}
	tenant := f.memberOf(f.stack, "tenant", identity.Reader)
	tenant.get(acme+"/stacks?q=app/dns").expectHas(200, ">app/dns</a> (network)").expectAbsent("acme/infra")
	tenant.get(network).expectHas(200, "<h1>app/dns</h1>", "<code>network</code>")
	f.owner.editForm(network+"/settings", network+"/details", "name", "zones")
	tenant.get(acme+"/stacks?q=dns").expectHas(200, ">app/dns</a> (zones)")
}

func TestSettingsThatRolloutsCannotUse(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.addRollout()
	f.execSQL("UPDATE repository_stacks SET stack = '" + f.stack.ID + "'")
	billing := f.addStack("billing")
	for want, x := range map[string]run.Settings{"local execution": {ExecutionMode: run.ModeLocal}, "working directory": {WorkingDirectory: "a"},
		"on_merge": {AutoApply: true}, "auto-apply": {AutoApplyRunTrigger: true}, "drift.schedule": {AssessmentsEnabled: true}} {
		if got, err := f.DescribeUnusedSettings(t.Context(), f.owner.who, f.stack.ID, x); err != nil || !strings.Contains(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
		if got, err := f.DescribeUnusedSettings(t.Context(), f.owner.who, billing.ID, x); err != nil || got != "" {
			t.Errorf("a stack without a repository gets %q, %v", got, err)
		}
	}
	f.owner.post(network+"/triggers", "source", "billing").expectHas(422, "belongs to a repository")
	f.owner.get(acme + "/stacks/billing/sharing").expectHas(200).expectAbsent("network")
	f.owner.post(network+"/drift-check").expectHas(422, "belongs to a repository")
}

func TestCheckDriftNow(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.owner.get(network).expectHas(200, "Check drift now")
	f.owner.submitForm(network+"/drift-check").expectHas(200, "Drift check")
	f.succeedAttempt(f.claimAttempt(), "plan", run.FileDependencies, run.FilePlan)
	f.succeedAttempt(f.claimAttempt(), `{"format_version":"1.2","planned_values":{},"resource_drift":[{"address":"aws_vpc.main","mode":"managed",
		"type":"aws_vpc","name":"main","change":{"actions":["update"],"before":{"mtu":1},"after":{"mtu":2}}}]}`, run.FilePlanJSON)
	f.owner.get(acme+"/drift").expectHas(200, "aws_vpc", "mtu")

	f.planRun(f.stack, run.Request{AutoApply: new(true)}, deletePlan)
	f.claimAttempt()
	f.owner.post(network+"/drift-check").expectHas(409, "has not finished")
}
