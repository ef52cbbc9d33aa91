//go:build integration

package web

import (
	"encoding/csv"
	"fmt"
	"html"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

const replacePlan = `{"format_version":"1.2","terraform_version":"1.10.0","resource_changes":[
	{"address":"aws_instance.a","mode":"managed","type":"aws_instance","name":"a","change":{"actions":["delete","create"],"before":{"ami":"1"},"after":{"ami":"2"}}},
	{"address":"aws_instance.b","mode":"managed","type":"aws_instance","name":"b","change":{"actions":["create"],"before":null,"after":{"ami":"2"}}}]}`

// exportCSV downloads a CSV file, and returns the named columns of each row joined by "|".
func (v visitor) exportCSV(path string, columns ...string) (lines []string) {
	v.f.t.Helper()
	body := v.get(path).expectHas(200).expectAbsent(canary).Body.String()
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(body, "\ufeff"))).ReadAll()
	v.f.must(err)
	for _, row := range rows[1:] {
		var cells []string
		for _, name := range columns {
			cells = append(cells, row[slices.Index(rows[0], name)])
		}
		lines = append(lines, strings.Join(cells, "|"))
	}
	return lines
}

// expectExport requires the rows of an export. columns are separated by spaces.
func (v visitor) expectExport(path, columns string, want ...string) {
	v.f.t.Helper()
	if got := v.exportCSV(path, strings.Fields(columns)...); !slices.Equal(got, want) {
		v.f.t.Errorf("%s: got %q, want %q", path, got, want)
	}
}

// checkStatusFilter requires that the SQL filter finds each run under the status that it shows.
func (f *fixture) checkStatusFilter() {
	f.t.Helper()
	for _, line := range f.owner.exportCSV(acme+"/runs.csv", "id", "status") {
		id, status, _ := strings.Cut(line, "|")
		f.owner.expectExport(acme+"/runs.csv?q="+id+"&status="+status, "id", id)
	}
}

// restrictToStack replaces a reader's role in the organisation by one on the stack network.
func (f *fixture) restrictToStack(reader visitor) {
	f.owner.submitForm(acme+"/roles/grant", "holder", reader.who.ID, "role", "reader", "stack", "network")
	f.owner.submitForm(acme+"/roles/revoke", "holder", reader.who.ID, "role", "reader")
}

func TestListsPageInBothDirections(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.update(func(u *postgres.Update) error {
		for i := range 2*rowsPerPage + 1 {
			if _, err := u.CreateStack(t.Context(), f.owner.who, postgres.Stack{Project: f.org.Project, Name: fmt.Sprintf("app-%03d", i)}); err != nil {
				return err
			}
		}
		return nil
	})
	follow := func(path string, from response, rel string) response {
		return f.owner.get(path + html.UnescapeString(from.findSubmatch(`rel="`+rel+`" href="([^"]+)"`)))
	}
	const stacks, audit = acme + "/stacks", acme + "/audit"
	first := f.owner.get(stacks+"?q=APP&sort=-name").expectHas(200, "101 stacks", "1–50 of 101", "app-100", "app-051").expectAbsent("app-050", "Previous page")
	last := follow(stacks, follow(stacks, first, "next"), "next").expectHas(200, "101–101 of 101", "app-000", "First page").expectAbsent("Next page", network)
	follow(stacks, follow(stacks, last, "prev").expectHas(200, "51–100 of 101"), "prev").expectHas(200, "1–50 of 101", "app-100")
	follow(stacks, f.owner.get(stacks+"?q=app&after=9999").expectHas(200, "No matches"), "prev").expectHas(200, "app-100")
	follow(stacks, f.owner.get(stacks).expectHas(200, "1–50 of 102", "app-049"), "next").expectHas(200, "app-050", "app-099").expectAbsent("app-049", "app-100")
	f.owner.get(stacks+"?sort=-name&after=50").expectHas(200, "app-051", "app-002").expectAbsent("app-052", "app-001")
	if got := f.owner.exportCSV(stacks+".csv?q=app&after=50", "name"); len(got) != 101 {
		t.Errorf("exported %d stacks, want all 101", len(got))
	}

	last = follow(audit, follow(audit, f.owner.get(audit).expectHas(200, "app-100"), "next"), "next").expectHas(200, "app-000")
	follow(audit, follow(audit, last, "prev").expectHas(200, "app-050"), "prev").expectHas(200, "app-100").expectAbsent("Previous page")
}

func TestListsFilterAndSort(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	const stacks, runs = acme + "/stacks.csv", acme + "/runs.csv"
	f.owner.submitForm(network+"/variables/save", "key", "password", "category", "env", "value", canary, "sensitive", "on")
	broken, app := f.addStack("broken"), f.addStack("app")
	f.addStack("idle")
	waiting := f.planRun(f.stack, run.Request{Message: "=1+1 " + markup}, replacePlan)
	f.planRun(broken, run.Request{}, "not a plan")
	f.must(f.DiscardRun(ctx, f.owner.who, f.planRun(broken, run.Request{}, deletePlan).ID, ""))
	f.planRun(app, run.Request{}, deletePlan)
	f.update(func(u *postgres.Update) error {
		f.must(u.PutTags(ctx, f.owner.who, f.org.Project, []postgres.Tag{{Key: "env", Value: "dev"}}, false))
		return u.PutTags(ctx, f.owner.who, f.stack.ID, []postgres.Tag{{Key: "env", Value: "prod"}}, false)
	})
	f.checkStatusFilter()

	f.owner.expectExport(stacks, "name status add destroy tags", "app|needs_approval|0|1|env=dev", "broken|failed|||env=dev", "idle|idle|||env=dev", "network|needs_approval|2|1|env=prod")
	for _, path := range []string{acme, acme + "/runs?q=network", acme + "/stacks?q=network", network, pathOfRun(waiting)} {
		f.owner.get(path).expectHas(200, "Needs approval", ">+2", ">−1").expectAbsent("±")
	}
	project, err := control.Read(ctx, f.Control, f.owner.who, (*postgres.View).Project, f.org.Project)
	f.must(err)
	tomorrow, yesterday := time.Now().UTC().AddDate(0, 0, 1).Format(time.DateOnly), time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	f.execSQL("UPDATE stacks SET created_at = '2020-02-03T23:59:00Z'")
	for query, want := range map[string]string{
		"status=failed": "broken", "status=failed_or_denied": "broken", "status=idle": "idle", "status=drifted": "",
		"tag=env": "app broken idle network", "tag=" + url.QueryEscape("env=dev"): "app broken idle", "tag=other": "",
		"tag=ENV:prod": "network", "tag=env:+prod": "network",
		"project=" + f.org.Project + "&q=NET": "network", "project=" + url.QueryEscape(project.Name) + "&project=&q=NET": "network",
		"tag=env&tag=env:prod&tag=": "network", "tag=env:dev&tag=env:prod": "", "tag=env&tag=ENV&tag=env&q=idle": "idle",
		"status=failed&status=idle": "broken idle", "status=abandoned&status=drifted&status=failed_or_denied": "broken", "q=e&q=rk": "network", "q=bro+app": "",
		"from=2020-02-03&to=2020-02-03": "idle", "to=2020-02-02": "", "from=" + yesterday + "&to=" + tomorrow: "app broken network",
		"sort=status": "broken app network idle", "sort=-changes": "network app broken idle", "sort=-updated": "app broken network idle", "sort=-resources": "app broken idle network",
	} {
		f.owner.expectExport(stacks+"?"+query, "name", strings.Fields(want)...)
	}
	for query, want := range map[string]string{
		"": "app broken broken network", "sort=created": "network broken broken app", "sort=-stack": "network broken broken app",
		"sort=status": "broken app network broken", "sort=-changes&status=needs_approval": "network app",
		"tag=" + url.QueryEscape("env=prod"): "network", "stack=app": "app", "stack=" + app.ID: "app", "q=%25": "",
		"status=failed&status=discarded": "broken broken", "tag=env&tag=env:prod": "network", "q=admin&q=APP": "app", "to=2020-01-01": "", "q=admin&status=discarded&from=" + yesterday: "broken",
	} {
		f.owner.expectExport(runs+"?"+query, "stack", strings.Fields(want)...)
	}
	f.owner.expectExport(runs+"?stack=network", "title", "'=1+1 "+markup)
	for _, query := range []string{"status=green", "sort=colour", "from=1/2/2026", "from=2026-02-01&to=2026-01-01", "status=failed&status=green", "sort=status&sort=-status", "tags=env", "project=unknown", "repository=unknown",
		"q=a+b+c+d+e+f&q=g+h+i+j+k", "q=%00", "tag=%ff", "q=" + strings.Repeat("x", 401)} {
		for _, path := range []string{acme + "/stacks", runs, network} {
			f.owner.get(path+"?"+query).expectHas(422, "Invalid filter", "Clear the filter")
		}
	}

	f.owner.get(acme+"/stacks?tag=env&tag=env:prod&status=idle&status=needs_approval").expectHas(200, `name="tag" value="env"`, `name="tag" value="env:prod"`,
		`value="idle" selected`, `value="needs_approval" selected`, "stacks.csv?status=idle&amp;status=needs_approval&amp;tag=env&amp;tag=env%3Aprod")
	for _, path := range []string{"/drift?status=failed", "/audit?tag=a", "/rollouts?status=green", "/explorer?status=failed", "/explorer/duplicates?q=a", "/explorer/changes?since=1d&since=2d"} {
		f.owner.get(acme+path).expectHas(422, "Invalid filter")
	}

	reader := f.newMember(f.org, "reader", identity.Reader)
	f.restrictToStack(reader)
	reader.expectExport(stacks, "name", "network")
	reader.expectExport(runs, "stack", "network")
	reader.get(runs + "?stack=app").expectHas(404)
}

func TestPullRequestPlansGiveNoStatus(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	repository, id := f.addRollout()
	linked, err := f.store.RepositoryStacks(ctx, repository)
	f.must(err)
	vpc := postgres.Stack{ID: linked["infra/vpc"].Stack}
	archive := f.planRun(f.stack, run.Request{PlanOnly: true}, deletePlan).Files[run.FileConfiguration]
	plan := func(preview bool, planJSON string) {
		f.planAs(postgres.Server(), vpc, control.NewRun{
			Request: run.Request{Source: run.FromRollout, Commit: strings.Repeat("a", 40), Repository: repository, PlanOnly: preview, SavePlan: !preview},
			Rollout: &postgres.RolloutInputs{Archive: archive, Membership: run.Membership{ID: id, Key: "infra/vpc", Executor: forge.Sandbox, PullRequest: 7}},
		}, planJSON)
	}
	const stacks = acme + "/stacks.csv"
	plan(true, deletePlan)
	plan(false, deletePlan)
	f.owner.expectExport(stacks+"?status=idle&repository="+repository, "key status destroy", "infra/vpc|idle|")
	f.checkStatusFilter()
	f.execSQL(`INSERT INTO approval_rules VALUES ('` + vpc.ID + `', '{"required": 1}')`)
	f.owner.expectExport(acme+"/runs.csv?status=needs_approval", "stack status", "infra/vpc|needs_approval")

	plan(false, "not a plan")
	f.owner.get(acme).expectHas(200, "0</strong>Failed", "#7 &lt;img")
	f.owner.expectExport(stacks+"?status=failed", "key")
	f.owner.expectExport(acme+"/runs.csv?status=failed&q=img", "title", "#7 "+markup)
	f.owner.get(acme + "/rollouts/" + id).findSubmatch(`(?s)(Failed stacks.*data-status="Denied".*data-status="Planned")`)

	f.owner.get(acme+"/rollouts?from=2020-01-01").expectHas(200, id)
	f.owner.get(acme+"/rollouts?status=closed&status=planned&repository=acme/infra").expectHas(200, id)
	f.owner.get(acme+"/rollouts?to=2020-01-01").expectHas(200, "No matches")

	// The next commit removes the stack's directory.
	f.execSQL(`UPDATE rollouts SET record = record || '{"status":"superseded"}'; UPDATE repository_graphs SET graph = '{"stacks":[]}'`)
	f.owner.get(acme).expectHas(200, "0</strong>Failed")
	f.owner.expectExport(stacks, "key status", "infra/vpc|idle", "|idle")
	f.must(f.store.UnlinkUnusedStacks(ctx, repository, []string{"infra/vpc"}))
	f.owner.expectExport(stacks, "name", "network")
	f.owner.expectExport(stacks+"?status=abandoned", "name status", linked["infra/vpc"].StackName+"|abandoned")
	f.execSQL("INSERT INTO repository_stacks (repository, key, stack) VALUES ('" + repository + "', 'infra/vpc', '" + vpc.ID + "')")
	f.owner.expectExport(stacks, "key", "infra/vpc", "")
}

func TestAuditLog(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	reader := f.newMember(f.org, "=reader", identity.Reader)
	reader.post(acme+"/teams", "name", "mine").expectHas(403)
	f.owner.submitForm(network+"/variables/save", "key", "password", "category", "env", "value", canary, "sensitive", "on")
	f.planRun(f.stack, run.Request{}, "not a plan")
	f.owner.get(acme+"/audit").expectHas(200, "admin granted =reader the reader role in the organisation.", "=reader was not allowed to create team mine.",
		"admin created variable password in stack network.", "admin started a run of stack network.",
		`A run of stack network failed. <span class="badge dot bad">Failed`).expectAbsent("began to plan", "run:planning", ">Done<")
	f.owner.get(acme+"/audit?routine=on").expectHas(200, "A run of stack network began to plan.", "A run locked stack network.")
	f.owner.expectExport(acme+"/audit.csv?q=not+allowed&from=2020-01-01", "description outcome", "'=reader was not allowed to create team mine.|forbidden")
	f.owner.expectExport(acme+"/audit.csv?to=2020-01-01", "action")
	f.owner.get(acme+"/audit?from=2999-01-01").expectHas(200, "No matches")
	f.owner.get(acme+"/audit?from=yesterday").expectHas(422, "YYYY-MM-DD")
}

func TestTargetedRunWithoutChangesKeepsTheStatus(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	finishUnchanged := func(q run.Request) {
		_, err := f.CreateRun(t.Context(), f.owner.who, f.stack.ID, control.NewRun{Request: q})
		f.must(err)
		a := f.claimAttempt()
		for _, file := range []run.File{run.FileDependencies, run.FilePlan} {
			f.must(f.StoreAttemptFile(t.Context(), a, file, strings.NewReader("plan")))
		}
		f.must(f.EndAttempt(t.Context(), a, attempt.Result{Outcome: run.OutcomeSucceeded}))
		f.must(f.store.ReleaseAttempt(t.Context(), a))
		f.succeedAttempt(f.claimAttempt(), cleanPlan, run.FilePlanJSON)
	}
	finishUnchanged(run.Request{Targets: []string{"aws_vpc.a"}})
	f.owner.expectExport(acme+"/stacks.csv?q=network", "status", "idle")
	finishUnchanged(run.Request{})
	f.owner.expectExport(acme+"/stacks.csv?q=network", "status", "unchanged")
}
