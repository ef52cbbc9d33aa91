//go:build integration

package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regotest"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/tooltest"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// Every response is checked for both: markup must be escaped, and the canary absent.
const (
	markup = "<img src=x>"
	canary = "canary-5f1c9e7b2a"
)

// A fixture is the UI over a real database, with the organisation acme and its remote
// stack network. The test plays the runner.
type fixture struct {
	*control.Control
	t        testing.TB
	store    *postgres.Store
	database string
	mux      *http.ServeMux
	org      postgres.Organisation
	stack    postgres.Stack
	owner    visitor // also a site administrator
}

func newFixture(t testing.TB, changes ...func(*control.RunOptions)) *fixture {
	tooltest.LeaveCheckout(t)
	f := &fixture{t: t, mux: http.NewServeMux(), database: postgrestest.URL(t)}
	keys, err := artifact.ParseRing(artifact.NewKey())
	f.must(err)
	artifacts, err := artifact.CreateTree(t.TempDir(), keys)
	f.must(err)
	t.Cleanup(func() { _ = artifacts.Close() })
	f.store, err = postgres.Open(t.Context(), f.database)
	f.must(err)
	t.Cleanup(f.store.Close)
	f.Control = control.New(f.store, artifacts, keys)
	options := control.RunOptions{URL: "https://example.com", DefaultExecutionMode: run.ModeRemote, Engines: []policy.Engine{regotest.New()},
		Forges: &control.Forges{Find: kinds.Find}}
	for _, change := range changes {
		change(&options)
	}
	f.ConfigureRuns(options)
	pages := fstest.MapFS{"README.md": {Data: []byte("# Manual\n")}, "reference/refusals.md": {Data: []byte("# Refusals\n\n### local_state\n")}}
	Register(f.mux, f.Control, Options{URL: "https://example.com", Manual: pages, Failed: func(r *http.Request, err error) {
		if statusOf(err) == http.StatusInternalServerError {
			t.Errorf("%s %s: %v", r.Method, r.URL, err)
		}
	}})
	admin, _, err := f.store.Administrator(t.Context(), "acme")
	f.must(err)
	f.owner = f.signIn(admin)
	f.update(func(u *postgres.Update) (err error) {
		f.org, err = u.Organisation(t.Context(), admin, "acme")
		return err
	})
	f.stack = f.addStack("network")
	return f
}

// must fails the test if the last result is an error.
func (f *fixture) must(results ...any) {
	f.t.Helper()
	if err := results[len(results)-1]; err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) update(fn func(*postgres.Update) error) {
	f.t.Helper()
	f.must(f.Update(f.t.Context(), fn))
}

// addStack creates a remote stack with a configuration.
func (f *fixture) addStack(name string) postgres.Stack {
	ctx := f.t.Context()
	stack, err := f.CreateStack(ctx, f.owner.who, f.org.Name, "", name, "")
	f.must(err)
	var c postgres.Configuration
	var secret string
	f.update(func(u *postgres.Update) (err error) {
		c, secret, err = u.CreateConfiguration(ctx, f.owner.who, stack.ID, postgres.Configuration{Source: "tfe-api"})
		return err
	})
	f.must(f.UploadConfiguration(ctx, c.ID, secret, strings.NewReader("\x1f\x8b\x08")))
	return stack
}

// newMember signs in a new user with a role in the whole organisation.
func (f *fixture) newMember(org postgres.Organisation, name string, role identity.Role) visitor {
	return f.newMemberAt(name, role, identity.Scope{Organisation: org.ID})
}

func (f *fixture) newMemberAt(name string, role identity.Role, scope identity.Scope) visitor {
	ctx := f.t.Context()
	var token identity.Token
	f.update(func(u *postgres.Update) (err error) {
		_, token, err = u.CreateMember(ctx, f.owner.who, scope.Organisation, postgres.NewMember{Name: name})
		return err
	})
	who, err := f.Authenticate(ctx, token.Reveal())
	f.must(err)
	f.update(func(u *postgres.Update) error {
		return u.Grant(ctx, f.owner.who, who.ID, identity.Grant{Role: role, Scope: scope})
	})
	return f.signIn(who)
}

func (f *fixture) signIn(who identity.Principal) visitor {
	secret, err := f.StartBrowserSession(f.t.Context(), who, "test")
	f.must(err)
	return visitor{f, who, secret}
}

// claimAttempt opens the next attempt.
func (f *fixture) claimAttempt() postgres.Attempt {
	ctx := f.t.Context()
	bootstrap := mint.RunToken()
	a, err := f.store.ClaimAttempt(ctx, "host", 2, time.Hour, bootstrap)
	f.must(err)
	f.must(f.store.ChangeAttempt(ctx, a, func(r *postgres.Run, _ run.Actor) error {
		r.Tool = api.Tool{Name: "tofu", Version: "1.10.0", Digest: "d"}
		return nil
	}))
	f.must(f.OpenSession(ctx, bootstrap, attempt.Session{Protocol: attempt.Protocol, Revision: attempt.Revision, Digest: mint.RunToken().Digest(), ToolDigest: mint.RunToken().Digest()}))
	if a.Phase == run.PhaseApply {
		f.must(f.GrantApply(ctx, a))
	}
	return a
}

// succeedAttempt ends an attempt after storing content as each of the files.
func (f *fixture) succeedAttempt(a postgres.Attempt, content string, files ...run.File) {
	for _, file := range files {
		f.must(f.StoreAttemptFile(f.t.Context(), a, file, strings.NewReader(content)))
	}
	f.must(f.EndAttempt(f.t.Context(), a, attempt.Result{Outcome: run.OutcomeSucceeded, Changes: true}))
	f.must(f.store.ReleaseAttempt(f.t.Context(), a))
}

// planRun takes a run with this plan JSON through its policy checks.
func (f *fixture) planRun(stack postgres.Stack, q run.Request, planJSON string) *postgres.Run {
	return f.planAs(f.owner.who, stack, control.NewRun{Request: q}, planJSON)
}

func (f *fixture) planAs(who identity.Principal, stack postgres.Stack, n control.NewRun, planJSON string) *postgres.Run {
	r, err := f.CreateRun(f.t.Context(), who, stack.ID, n)
	f.must(err)
	f.succeedAttempt(f.claimAttempt(), r.ID, run.FileDependencies, run.FilePlan)
	f.succeedAttempt(f.claimAttempt(), planJSON, run.FilePlanJSON)
	r, err = f.Run(f.t.Context(), f.owner.who, r.ID)
	f.must(err)
	return r
}

// A visitor is a browser. Without a secret it is anonymous.
type visitor struct {
	f      *fixture
	who    identity.Principal
	secret string
}

func (v visitor) get(path string) response { return v.do(httptest.NewRequest("GET", path, nil)) }

// post submits a form given as names and values.
func (v visitor) post(path string, fields ...string) response {
	values := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		values.Add(fields[i], fields[i+1])
	}
	r := httptest.NewRequest("POST", path, strings.NewReader(values.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return v.do(r)
}

// expectNotice submits a form, and requires a text on the page that it redirects to.
func (v visitor) expectNotice(text, action string, fields ...string) {
	v.f.t.Helper()
	saved := v.post(action, fields...).expectHas(http.StatusSeeOther)
	next := httptest.NewRequest("GET", saved.Header().Get("Location"), nil)
	for _, cookie := range saved.Result().Cookies() {
		next.AddCookie(cookie)
	}
	v.do(next).expectHas(http.StatusOK, text)
}

func (v visitor) do(r *http.Request) response {
	r.AddCookie(&http.Cookie{Name: sessionCookie, Value: v.secret})
	got := response{httptest.NewRecorder(), v.f.t, r.Method + " " + r.URL.Path + " as " + v.who.Name}
	v.f.mux.ServeHTTP(got.ResponseRecorder, r)
	if got.Header().Get("Content-Disposition") == "" {
		got.expectAbsent(markup, canary, "ZgotmplZ")
	}
	return got
}

type response struct {
	*httptest.ResponseRecorder
	t       testing.TB
	request string
}

// expectHas requires a status and texts in the body.
func (r response) expectHas(status int, texts ...string) response {
	r.t.Helper()
	body := r.Body.String()
	content := strings.Join(strings.Fields(body[max(0, strings.Index(body, "<main")):]), " ")
	if r.Code != status {
		r.t.Errorf("%s: status %d, want %d\n%.700s", r.request, r.Code, status, content)
		return r
	}
	for _, text := range texts {
		if !strings.Contains(body, text) {
			r.t.Errorf("%s: missing %q\n%.2000s", r.request, text, content)
		}
	}
	return r
}

func (r response) expectAbsent(texts ...string) response {
	r.t.Helper()
	for _, text := range texts {
		if before, _, found := strings.Cut(r.Body.String(), text); found {
			r.t.Errorf("%s: unexpected %q after %q", r.request, text, before[max(0, len(before)-150):])
		}
	}
	return r
}
