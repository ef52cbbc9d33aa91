//go:build integration

package web

import (
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const (
	cleanPlan  = `{"format_version":"1.2","terraform_version":"1.10.0","planned_values":{}}`
	ownerCause = acme + "/drift/cause%s?action=update&attribute=tags.owner&cause=outside&type=aws_vpc"
)

// tagDriftPlan has one VPC for each name, whose tag was changed outside.
func tagDriftPlan(tag string, names ...string) string {
	var changes []string
	for _, name := range names {
		changes = append(changes, fmt.Sprintf(`{"address":"aws_vpc.%s","mode":"managed","type":"aws_vpc","name":%[1]q,
			"change":{"actions":["update"],"before":{"tags":{%[2]q:"a"}},"after":{"tags":{%[2]q:%[3]q}}}}`, name, tag, canary))
	}
	return `{"format_version":"1.2","terraform_version":"1.10.0","resource_drift":[` + strings.Join(changes, ",") + `]}`
}

func (f *fixture) checkDrift(stack postgres.Stack, planJSON string) *postgres.Run {
	return f.planRun(stack, run.Request{Source: run.FromDrift, PlanOnly: true, RefreshOnly: true}, planJSON)
}

func (f *fixture) wantNotifications(want int) {
	f.t.Helper()
	conn, err := pgx.Connect(f.t.Context(), f.database)
	f.must(err)
	defer conn.Close(f.t.Context())
	var got int
	f.must(conn.QueryRow(f.t.Context(), "SELECT count(*) FROM river_job WHERE kind = 'notification'").Scan(&got))
	if got != want {
		f.t.Errorf("%d notifications, want %d", got, want)
	}
}

func TestDriftByCause(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	app, dns, broken := f.addStack("app"), f.addStack("dns"), f.addStack("broken")
	f.owner.submitForm(acme+"/stacks/dns/variables/save", "key", "password", "category", "env", "value", canary, "sensitive", "on")
	f.checkDrift(f.stack, tagDriftPlan("owner", "a", "b"))
	f.checkDrift(app, tagDriftPlan("owner", "a"))
	f.checkDrift(dns, tagDriftPlan(canary, "a"))
	f.checkDrift(broken, tagDriftPlan(markup, "a"))
	f.checkDrift(broken, "not a plan")
	f.checkDrift(f.addStack("clean"), cleanPlan)
	repository, id := f.addRollout()
	linked, err := f.store.RepositoryStacks(t.Context(), repository)
	f.must(err)
	ofRepository := f.planAs(postgres.Server(), postgres.Stack{ID: linked["infra/vpc"].Stack}, control.NewRun{
		Request: run.Request{Source: run.FromDrift, Commit: strings.Repeat("a", 40), Repository: repository, PlanOnly: true},
		Rollout: &postgres.RolloutInputs{Archive: f.planRun(app, run.Request{PlanOnly: true}, cleanPlan).Files[run.FileConfiguration],
			Membership: run.Membership{ID: id, Key: "infra/vpc", Executor: forge.Sandbox, Mode: "drift"}},
	}, deletePlan)
	f.checkStatusFilter()

	page := f.owner.get(acme+"/drift").expectHas(200, "4</strong>Outside changes", "1</strong>Unapplied configuration", "1</strong>Failed checks", "0</strong>Ignored", "Unapplied delete")
	page.findSubmatch(`(?s)(id="failed".*>broken<.*aws_vpc.tags.owner.*app, network.*>3<.*>2<.*id="configuration".*aws_db_instance)`)
	f.owner.get(html.UnescapeString(page.findSubmatch(`href="([^"]+)">aws_vpc.tags.owner`))).expectHas(200, "Drifted in 2 stacks", "aws_vpc.b", "Plan revert")
	f.owner.get(html.UnescapeString(page.findSubmatch(`href="([^"]+)">aws_vpc.tags\[&#34;&lt;img`))).expectHas(200, "Drifted in 1 stack")
	f.owner.get(acme).expectHas(200, "5</strong>Drifted", "1</strong>Drift check failed")
	f.owner.expectExport(acme+"/stacks.csv?status=drift_check_failed", "name drift", "broken|drifted")
	f.owner.expectExport(acme+"/stacks.csv?status=no_drift", "name", "clean")
	f.owner.expectExport(acme+"/drift.csv?repository="+repository, "stack cause type action", "infra/vpc|configuration|aws_db_instance|delete")
	f.owner.expectExport(acme+"/drift.csv?stack=broken", "cause", "outside", "check_failed")
	f.owner.expectExport(acme+"/drift.csv?stack=dns", "attribute", "tags.(sensitive)")

	reader := f.newMember(f.org, "reader", identity.Reader)
	reader.get(fmt.Sprintf(ownerCause, "")).expectHas(200, "Drifted in 2 stacks").expectAbsent("Plan revert", "Ignore drift")
	f.restrictToStack(reader)
	reader.expectExport(acme+"/drift.csv", "stack address", "network|aws_vpc.a", "network|aws_vpc.b")

	// A repository's stack is planned by the rollout engine, which this test does not wait for.
	stopping := make(chan struct{})
	close(stopping)
	f.ConfigureRuns(control.RunOptions{URL: "https://example.com", Stopping: stopping})
	f.execSQL(`INSERT INTO rollout_subjects (repository, name, record) VALUES ('` + repository + `', '', '{"tip": "abc"}')
		ON CONFLICT (repository, name) DO UPDATE SET record = excluded.record`)
	f.owner.submitForm(fmt.Sprintf(ownerCause, "/revert"), "revert", ofRepository.ID).expectHas(200)
	if got := f.claimSubject(v1.RolloutPush).Commands; len(got) == 0 || !slices.Equal(got[len(got)-1].Stacks, []string{"infra/vpc"}) {
		t.Errorf("queued commands: %+v", got)
	}
	f.execSQL(`UPDATE rollouts SET record = record || '{"env_branch": {"name": "production"}, "kind": "drift", "error": "cannot fetch"}'`)
	f.owner.post(fmt.Sprintf(ownerCause, "/revert"), "revert", ofRepository.ID).expectHas(409, "applied from the branch production")
	f.owner.get(acme+"/drift").expectHas(200, "cannot fetch", "planned no stack")

	// Checks of an earlier release have no findings.
	f.execSQL("UPDATE runs SET record = record - 'drift_findings'")
	f.owner.get(acme+"/drift").expectHas(200, "4</strong>Outside changes", "1</strong>Unapplied configuration", "does not list")
}

func TestIgnoredDrift(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.execSQL(`INSERT INTO deposits (id, organisation, stack, settings, created_at, updated_at) VALUES ('ntf_` + strings.Repeat("a", 22) + `', '` + f.org.ID + `', '` + f.stack.ID + `',
		'{"enabled": true, "destination-type": "generic", "triggers": ["assessment:drifted"]}', now(), now())`)
	applier, ignore, unignore := f.newMember(f.org, "applier", identity.Applier), fmt.Sprintf(ownerCause, "/ignore"), fmt.Sprintf(ownerCause, "/unignore")
	hasDrift := func(want string) {
		t.Helper()
		f.owner.expectExport(acme+"/stacks.csv?q=network&status="+want, "drift", want)
		f.owner.get(network).expectHas(200, ">"+humanize(want)+"<")
	}
	check := f.checkDrift(f.stack, tagDriftPlan("owner", "a")).ID
	f.wantNotifications(1)
	f.newMember(f.org, "planner", identity.Planner).post(ignore, "check", check, "reason", "r", "days", "1").expectHas(403)
	applier.post(ignore, "check", check, "reason", "typed", "days", "366").expectHas(422, "1 to 365 days", `value="typed"`)
	applier.post(ignore, "check", check, "reason", " ", "days", "1").expectHas(422, "Invalid reason")
	applier.post(ignore, "reason", "r", "days", "1").expectHas(422, "Select the stacks")
	applier.post(ignore, "check", check, "check", f.checkDrift(f.addStack("app"), cleanPlan).ID, "reason", "r", "days", "1").expectHas(409, "did not find")
	hasDrift("drifted")

	applier.submitForm(ignore, "check", check, "reason", markup, "days", "7").expectHas(200, "Ignored by applier until").expectAbsent("Drifted in")
	f.owner.post(ignore, "check", check, "reason", "from an old page", "days", "365").expectHas(409, "applier ignored this drift")
	hasDrift("drift_ignored")
	f.owner.get(acme).expectHas(200, "0</strong>Drifted")
	f.owner.get(acme+"/audit").expectHas(200, "applier ignored drift of aws_vpc tags.owner in stack network.", "<dt>expires", "<dt>reason")
	check = f.checkDrift(f.stack, tagDriftPlan("owner", "a")).ID
	f.wantNotifications(1)
	hasDrift("drift_ignored")
	applier.submitForm(unignore, "check", check).expectHas(200, "Drifted in 1 stack")
	applier.post(unignore, "check", check).expectHas(409)
	applier.submitForm(ignore, "check", check, "reason", "again", "days", "1")

	// Another resource, another attribute and the expiry each count again.
	f.checkDrift(f.stack, tagDriftPlan("owner", "a", "b"))
	f.owner.expectExport(acme+"/drift.csv", "address reason", "aws_vpc.b|", "aws_vpc.a|again")
	hasDrift("drifted")
	f.checkDrift(f.stack, tagDriftPlan("team", "a"))
	f.wantNotifications(3)
	f.checkDrift(f.stack, tagDriftPlan("owner", "a"))
	f.execSQL("UPDATE drift_ignores SET expires_at = now()")
	hasDrift("drifted")
	f.checkDrift(f.stack, tagDriftPlan("owner", "a"))
	f.wantNotifications(4)
}

func TestRevertDrift(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	revert := fmt.Sprintf(ownerCause, "/revert")
	f.owner.editForm(network+"/settings", network+"/settings", "auto_apply", "on")
	check := f.checkDrift(f.stack, tagDriftPlan("owner", "a"))
	f.update(func(u *postgres.Update) error { // an upload that nobody has reviewed
		_, _, err := u.CreateConfiguration(ctx, f.owner.who, f.stack.ID, postgres.Configuration{Source: "tfe-api"})
		return err
	})
	f.execSQL("UPDATE configurations SET status = 'uploaded', digest = 'sha256:' || repeat('1', 64), size = 1, uploaded_at = now() WHERE status = 'pending'")
	f.owner.submitForm(revert, "revert", check.ID).expectHas(200, "Revert drift")
	a := f.claimAttempt()
	f.succeedAttempt(a, "plan", run.FileDependencies, run.FilePlan)
	f.succeedAttempt(f.claimAttempt(), strings.Replace(tagDriftPlan("owner", "a"), "resource_drift", "resource_changes", 1), run.FilePlanJSON)
	x, err := f.Run(ctx, f.owner.who, a.Run)
	if err != nil || x.Stage != run.StageNeedsApproval || x.Request.Configuration != check.Request.Configuration {
		t.Fatalf("want a run of the checked configuration that waits for approval, got %+v, %v", x, err)
	}
	f.must(f.ApproveRun(ctx, f.owner.who, x.ID, "", ""))
	f.succeedAttempt(f.claimAttempt(), "")
	f.owner.expectExport(acme+"/stacks.csv", "status drift", "applied|")
	f.owner.post(revert, "revert", check.ID).expectHas(409, "applied or checked again")
}
