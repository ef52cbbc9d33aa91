//go:build integration

package web

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// addPlannedRepository connects a repository whose pull request has a run, and returns the values of the routes' wildcards.
func (f *fixture) addPlannedRepository(name string, summaryOnly bool) map[string]string {
	ctx := f.t.Context()
	repository, err := f.ConnectRepository(ctx, f.owner.who, v1.ConnectRepository{Organisation: f.org.Name, Name: "team/" + name, Forge: "github"})
	f.must(err)
	stacks, err := f.store.EnsureRepositoryStacks(ctx, repository, map[string]string{name: ""})
	f.must(err)
	archive, err := f.StoreRolloutInput(ctx, f.org.ID, postgres.KindRunInput, []byte("\x1f\x8b\x08"))
	f.must(err)
	m := &hosted.Member{RolloutStack: v1.RolloutStack{Key: name, Stack: stacks[name].Stack, Status: api.StackPlanned}, Basis: hosted.Basis{SummaryOnly: summaryOnly}}
	r := &hosted.Rollout{Rollout: v1.Rollout{ID: "rollout_" + name, Repository: repository.ID, RepositoryName: repository.Name, Kind: v1.RolloutPullRequest,
		Status: v1.RolloutPlanned, Created: time.Now(), PullRequest: &v1.PullRequest{Number: 1}}, PlanFiles: hosted.PlanFiles{Archive: archive}, Members: hosted.Members{m}}
	f.must(f.store.QueueReconcile(ctx, repository.ID, forge.Hint{PullRequest: 1}))
	subject := f.claimSubject(v1.RolloutPullRequest)
	f.must(f.store.SaveProgress(ctx, repository, subject, postgres.Progress{Rollout: r}))
	x, err := f.CreateRun(ctx, postgres.Server(), m.Stack, control.NewRun{Request: run.Request{Source: run.FromRollout, Commit: strings.Repeat("a", 40), Repository: repository.ID},
		Rollout: &postgres.RolloutInputs{Archive: archive, Directory: name, Membership: run.Membership{ID: r.ID, Key: name, Mode: "plan", Executor: forge.Sandbox, ShowValues: !summaryOnly}}})
	f.must(err)
	return map[string]string{"repository": repository.ID, "rollout": r.ID, "run": x.ID, "stack": x.Stack.Name}
}

// A guest may use only the routes of their own repository's plans, and only while the forge lists them as a member.
func TestGuestOnEveryRoute(t *testing.T) {
	t.Parallel()
	github := githubtest.Start(t)
	f := newFixture(t, func(o *control.RunOptions) {
		o.Guests = true
		o.Forges = &control.Forges{Find: kinds.Find, Transport: func(forge.Connection) http.RoundTripper { return http.DefaultTransport }}
	})
	finished := f.planForReview()
	f.must(f.DiscardRun(t.Context(), f.owner.who, finished.ID, ""))
	common := f.seedPages()
	common["pool"], common["agenttoken"] = f.seedAgentPool()
	common["org"], common["stack"], common["run"], common["phase"] = "acme", "network", finished.ID, "plan"
	common["parent"], common["secret"], common["page..."] = "workspaces", "unknown", "README.md"

	own, summary := github.Repository("team/own"), github.Repository("team/summary")
	github.Repository("team/public").SetPublic()
	github.Repository("team/private")
	app := v1.SaveForge{Organisation: f.org.Name, Name: "github", Kind: forge.GitHub, URL: github.URL, AppID: githubtest.AppID, PrivateKey: githubtest.PrivateKey(),
		WebhookSecret: "secret", ClientID: "client", ClientSecret: "secret"}
	f.must(f.SaveForge(t.Context(), f.owner.who, app))
	ids := map[string]map[string]string{"no repository": {}}
	for _, name := range []string{"own", "summary", "public", "private"} {
		ids[name] = f.addPlannedRepository(name, name == "summary")
	}

	const (
		home, rolloutPage = "GET /{$}", "GET /rollouts/{rollout}"
		runPage, log      = "GET " + runPattern, "GET " + runPattern + "/logs/{phase}"
	)
	wildcard := regexp.MustCompile(`\{.*?\}`)
	expectRoutes := func(g control.Guest, repository string, want ...string) {
		t.Helper()
		pass, err := f.IssueGuestPass(t.Context(), g)
		f.must(err)
		var served []string
		for _, rt := range new(server).allRoutes() {
			method, path, _ := strings.Cut(rt.pattern, " ")
			path = wildcard.ReplaceAllStringFunc(strings.TrimSuffix(path, "{$}"), func(name string) string {
				name = strings.Trim(name, "{}")
				return cmp.Or(ids[repository][name], common[name])
			})
			r := httptest.NewRequest(method, path, nil)
			r.AddCookie(&http.Cookie{Name: guestCookie, Value: url.QueryEscape(pass)})
			got := visitor{f: f}.do(r)
			isServed := got.Code == http.StatusOK && !rt.public
			if isServed {
				served = append(served, rt.pattern)
			} else if got.Code != http.StatusSeeOther {
				got.expectAbsent("team/")
			}
		}
		slices.Sort(served)
		slices.Sort(want)
		if !slices.Equal(served, want) {
			t.Errorf("%+v gets %q of %s, want %q", g, served, repository, want)
		}
	}

	ann := control.Guest{Forge: github.URL, ID: githubtest.UserID("ann"), Login: "ann", SignedIn: time.Now()}
	own.SetRole("ann", "write")
	summary.SetRole("ann", "write")
	expectRoutes(ann, "own", home, rolloutPage, runPage, log)
	expectRoutes(ann, "summary", home, rolloutPage, runPage)
	for _, other := range []string{"public", "private", "no repository"} {
		expectRoutes(ann, other, home)
	}

	earlierOwnerOfLogin, ofOtherForge, expired := ann, ann, ann
	earlierOwnerOfLogin.ID++
	ofOtherForge.Forge = "https://forge.example.com"
	expired.SignedIn = time.Now().Add(-10 * time.Minute)
	expectRoutes(earlierOwnerOfLogin, "own", home)
	expectRoutes(ofOtherForge, "own", home)
	expectRoutes(expired, "own")

	own.SetRole("ann", "read")
	expectRoutes(ann, "own", home, rolloutPage, runPage)
	own.SetRole("ann", "none")
	expectRoutes(ann, "own", home)
}
