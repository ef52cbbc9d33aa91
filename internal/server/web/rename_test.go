//go:build integration

package web

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/vcslink"
)

func TestEveryStackFormHasItsID(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	ids := f.seedPages()
	attachment := f.owner.submitForm(network+"/policies/attach", "version", ids["version"], "enforcement", "advisory").findSubmatch(`detach=(\w+)`)
	repository := forge.Repository{ID: ids["repository"], Organisation: f.org.ID, Project: f.org.Project, Name: "acme/infra"}
	_, err := f.store.EnsureRepositoryStacks(t.Context(), repository, map[string]string{"wanted": f.stack.Name}) // asks for a takeover
	f.must(err)

	var pages strings.Builder
	for _, path := range []string{"", "/settings", "/sharing", "/quarantine", "/policies?detach=" + attachment, "/states/" + ids["state"] + "?from=current",
		"/variables", "/variables/" + ids["variable"], "/notifications", "/notifications/" + ids["notification"]} {
		pages.WriteString(f.owner.get(network + path).Body.String())
	}
	pages.WriteString(f.owner.submitForm(network + "/lock").Body.String())
	pages.WriteString(f.owner.get(f.owner.get(acme + "/stacks?q=infra/vpc").findSubmatch(`href="([^"]+)">infra/vpc<`)).Body.String())
	forms := regexp.MustCompile(`(?s)<form[^>]* method="post".*?</form>`).FindAllString(pages.String(), -1)
	for _, rt := range new(server).allRoutes() {
		ending, ofStack := strings.CutPrefix(rt.pattern, "POST "+stackRoute)
		if !ofStack {
			continue
		}
		action, found := regexp.MustCompile(`action="`+acme+`/stacks/[^/"]+`+regexp.MustCompile(`\{.*?\}`).ReplaceAllLiteralString(ending, `\w+`)+`["?]`), false
		for _, form := range forms {
			if action.MatchString(form) {
				found = true
				if !strings.Contains(form, `name="stack_id" value="`+identity.StackID) {
					t.Errorf("%s: its form has no stack ID", rt.pattern)
				}
			}
		}
		if !found {
			t.Errorf("%s: no page of this test has its form", rt.pattern)
		}
	}
}

func TestOldPagesKeepTheirObject(t *testing.T) {
	t.Parallel()
	f, core := newFixture(t), acme+"/stacks/core"
	ids := f.seedPages()
	f.owner.submitForm(acme+"/roles/grant", "holder", ids["team"], "role", "applier", "stack", "network")
	revoked := f.owner.get(acme + "/roles?holder=" + ids["team"]).findSubmatch(`type="hidden" name="stack" value="(\w+)"`)
	f.owner.editForm(network+"/settings", network+"/details", "name", "core")

	f.owner.get(network + "/resources?q=a/b").expectRedirect(core + "/resources?q=a/b")
	f.owner.get(network + "?q=a/b").expectRedirect(core + "?q=a/b")
	f.owner.get(acme+"/drift?stack=network").expectHas(200, ">core</a>", "drift.csv?stack="+f.stack.ID)
	f.owner.get(explorerPath + "/changes?stack=network").expectHas(200)
	f.owner.post(network + "/lock").expectHas(404)
	outsider := f.memberOf(f.addStack("other"), "outsider", identity.Reader)
	for _, path := range []string{network, acme + "/runs?stack=network", explorerPath + "/changes?stack=network"} {
		outsider.get(path).expectHas(404).expectAbsent(core)
	}

	successor := f.addStack("network")
	f.owner.submitForm(network+"/lock", "stack_id", f.stack.ID).expectHas(200, "<h1>core", "Locked by admin")
	f.owner.submitForm(network+"/policies/attach", "stack_id", f.stack.ID, "version", ids["version"], "enforcement", "advisory").expectHas(200, "<h1>core", "Detach")
	f.owner.post(network+"/delete", "stack_id", f.stack.ID, "name", "network").expectHas(422, "Type core to delete")
	f.owner.get(network).expectHas(200, "<h1>network").expectAbsent("Locked by")
	f.owner.submitForm(acme+"/roles/revoke", "holder", ids["team"], "role", "applier", "stack", revoked).expectAbsent("on stack core")
	for _, query := range []string{"q=core", "stack=core", "stack=" + f.stack.ID} {
		f.owner.get(acme+"/audit?"+query).expectHas(200, "imported a state into stack network", "locked stack core").expectAbsent(successor.ID)
	}

	f.owner.submitForm(network+"/delete", "name", "network")
	f.addStack("network")
	f.owner.post(network+"/delete", "stack_id", successor.ID, "name", "network").expectHas(404, "Nothing was changed")
	f.owner.get(acme+"/audit?stack="+successor.ID).expectHas(200, "deleted stack network")

	for path, field := range map[string]string{acme + "/credentials/prod": "profile_id", acme + "/forges/gitea": "forge_id"} {
		f.owner.get(strings.TrimSuffix(path, "/gitea")).expectHas(200, `name="`+field+`"`)
		f.owner.post(path+"/delete", field, "earlier").expectHas(404, "Nothing was changed")
	}
}

func TestRunOfChangedLink(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	f.addRollout()
	readLink := func() *postgres.VCSLink {
		l, err := f.StackLink(ctx, f.owner.who, f.stack)
		f.must(err)
		return l
	}
	store := func(l *postgres.VCSLink, digit string) error {
		commit := strings.Repeat(digit, 40)
		return f.StoreLinkedConfiguration(ctx, l, vcslink.Progress{Commit: commit, Stored: commit}, []byte(commit))
	}
	startedFiles := func() string {
		x, err := f.CreateRun(ctx, f.owner.who, f.stack.ID, control.NewRun{Request: run.Request{PlanOnly: true}})
		f.must(err)
		return x.Files[run.FileConfiguration]
	}
	seen := map[string]bool{startedFiles(): true}
	for i, change := range [][]string{{"/link", "repository", "acme/infra", "directory", "a"}, {"/link", "branch", "next"}, {"/settings", "directory", "b"}} {
		f.owner.editForm(network+"/settings", network+change[0], change[1:]...)
		l, stored := readLink(), make(chan error, 1)
		time.AfterFunc(200*time.Millisecond, func() { stored <- store(l, "123"[i:i+1]) })
		files := startedFiles()
		f.must(<-stored)
		if seen[files] {
			t.Errorf("after %v, a run plans the earlier files", change)
		}
		seen[files] = true
	}
	f.owner.get(network).expectHas(200, "commit <code>3333333333</code> of acme/infra")
	f.owner.uploadArchive(network+"/start").expectHas(409, "takes no upload")

	f.owner.editForm(network+"/settings", network+"/link", "branch", "gone")
	f.must(f.store.SaveLinkProgress(ctx, readLink(), vcslink.Progress{Error: "no such branch"}))
	f.owner.post(network+"/start").expectHas(409, "no commit of acme/infra to plan: no such branch")
	f.owner.expectNotice("has no effect yet", network+"/link", f.owner.get(network+"/settings").editedForm(network+"/link", "repository", "acme/unconnected")...)
	f.owner.post(network+"/start").expectHas(409, "acme/unconnected is not connected")
}

func TestEarlierFilesOfLinkAreNotReused(t *testing.T) {
	t.Parallel()
	for _, change := range [][]string{{"/link", "branch", "next"}, {"/link", "directory", "b"}, {"/settings", "directory", "b"}} {
		f, ctx := newFixture(t), t.Context()
		f.addRollout()
		store := func(digit string) {
			l, err := f.StackLink(ctx, f.owner.who, f.stack)
			f.must(err)
			commit := strings.Repeat(digit, 40)
			f.must(f.StoreLinkedConfiguration(ctx, l, vcslink.Progress{Commit: commit, Stored: commit}, []byte(commit)))
		}
		start := func(source run.Source) *postgres.Run {
			x, err := f.CreateRun(ctx, postgres.Server(), f.stack.ID, control.NewRun{Request: run.Request{Source: source, PlanOnly: source == run.FromDrift}})
			f.must(err)
			return x
		}
		expectDue := func(want int) {
			if due, err := f.store.DriftChecks(ctx, 0); len(due) != want {
				t.Errorf("%v: got the drift checks %v, %v; want %d", change, due, err, want)
			}
		}
		f.owner.editForm(network+"/settings", network+"/link", "repository", "acme/infra", "directory", "a")
		f.owner.editForm(network+"/settings", network+"/settings", "auto_apply_triggered", "on", "drift", "on")
		store("1")
		first := start(run.FromAPI)
		f.must(f.CancelRun(ctx, f.owner.who, first.ID, ""))
		f.execSQL(`UPDATE runs SET accepted = true WHERE id = '` + first.ID + `'`)
		earlier := first.Files[run.FileConfiguration]

		f.owner.editForm(network+"/settings", network+"/link") // the same source
		store("2")
		if x := start(run.FromTrigger); x.Files[run.FileConfiguration] != earlier || !x.AutoApply {
			t.Errorf("%v: with an unchanged link, a trigger does not apply the accepted files", change)
		}
		f.owner.submitForm(pathOfRun(first) + "/retry")

		f.owner.editForm(network+"/settings", network+change[0], change[1:]...)
		expectDue(0)
		store("3")
		expectDue(1)
		f.owner.post(pathOfRun(first)+"/retry").expectHas(409, "has changed since", "tart a new run")
		current := start(run.FromAPI).Files[run.FileConfiguration]
		for _, source := range []run.Source{run.FromTrigger, run.FromDrift} {
			if x := start(source); x.Files[run.FileConfiguration] != current || current == earlier || x.AutoApply {
				t.Errorf("%v: a %s run plans the earlier files, or applies the new ones unconfirmed", change, source)
			}
		}
	}
}

func TestContradictoryInputIsRefused(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	project := acme + "/projects/" + f.org.Project
	for page, action := range map[string]string{network + "/settings": network + "/details", project: project + "/save"} {
		f.owner.post(action, f.owner.get(page).editedForm(action, "tags", "team=a\nteam=b")...).expectHas(422, "is given twice", "team=a\nteam=b")
	}
	other, err := f.CreateProject(t.Context(), f.owner.who, f.org.ID, "other")
	f.must(err)
	f.owner.post(acme+"/roles/grant", "holder", f.owner.who.ID, "role", "reader", "project", other.ID, "stack", "network").expectHas(422, "not in the selected project")
	f.owner.post(network+"/start", "mode", "destory").expectHas(422, "Invalid planning mode")
}
