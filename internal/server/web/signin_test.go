//go:build integration

package web

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (r response) redirects(to string) response {
	r.t.Helper()
	if got := r.has(http.StatusSeeOther).Header().Get("Location"); got != to {
		r.t.Errorf("%s: redirected to %q, want %q", r.request, got, to)
	}
	return r
}

// visitorOf returns the browser that received a session cookie.
func (f *fixture) visitorOf(r response) visitor {
	f.t.Helper()
	cookies := r.Result().Cookies()
	if len(cookies) != 1 || !cookies[0].Secure || !cookies[0].HttpOnly || cookies[0].SameSite != http.SameSiteLaxMode {
		f.t.Fatalf("%s: cookies %v", r.request, cookies)
	}
	return visitor{f: f, secret: cookies[0].Value}
}

func (f *fixture) createToken(q postgres.TokenRequest) (text, id string) {
	f.update(func(u *postgres.Update) error {
		token, stored, err := u.CreateToken(f.t.Context(), f.owner.who, q)
		text, id = token.Reveal(), stored.ID
		return err
	})
	return text, id
}

// exec changes the database directly, to simulate the passing of time.
func (f *fixture) exec(sql string) {
	f.t.Helper()
	conn, err := pgx.Connect(f.t.Context(), f.database)
	f.ok(err)
	defer conn.Close(f.t.Context())
	f.ok(conn.Exec(f.t.Context(), sql))
}

const signedIn, signedOut = "/orgs/acme", "/login?next=%2F"

func TestTokenSignIn(t *testing.T) {
	f := newFixture(t)
	anonymous := visitor{f: f}
	token, id := f.createToken(postgres.TokenRequest{Owner: f.owner.who.ID})
	shared, _ := f.createToken(postgres.TokenRequest{Owner: f.org.ID, Role: identity.Owner, Description: "ci"})
	anonymous.get("/app/a?b=c").redirects("/login?next=%2Fapp%2Fa%3Fb%3Dc")
	anonymous.post("/login", "token", canary, "next", "/app/a").has(401, `value="/app/a"`)
	anonymous.post("/login", "token", shared).has(403, "requires a user token")
	anonymous.post("/login", "token", strings.Repeat("x", formMax)).has(422, "larger than 1 MiB")
	for _, next := range []string{"", "//example.org", `/\example.org`, "/\t/example.org", "https://example.org", `/a/../\example.org`} {
		anonymous.post("/login", "token", token, "next", next).redirects("/")
	}
	first := f.visitorOf(anonymous.post("/login", "token", token+"\n", "next", "/app/a?b=c").redirects("/app/a?b=c"))
	second := f.visitorOf(anonymous.post("/login", "token", token))
	first.get("/app/a").has(404, "Sign out")
	first.post("/logout").redirects("/login")
	first.get("/").redirects(signedOut)
	second.get("/").redirects(signedIn)
	f.update(func(u *postgres.Update) error { return u.RevokeToken(t.Context(), f.owner.who, id) })
	second.get("/").redirects(signedOut)
}

func TestSignInLink(t *testing.T) {
	f := newFixture(t)
	anonymous := visitor{f: f}
	token, _ := f.createToken(postgres.TokenRequest{Owner: f.owner.who.ID})
	secret, err := f.CreateSignInLink(t.Context(), token)
	f.ok(err)
	visitor{f: f, secret: secret}.get("/").redirects(signedOut)
	anonymous.get("/login/link/"+secret).has(200, "Continue")
	admin := f.visitorOf(anonymous.post("/login/link/" + secret))
	anonymous.post("/login/link/"+secret).has(401, "already used", `name="token"`)

	secret, err = f.CreateSignInLink(t.Context(), token)
	f.ok(err)
	f.exec(`UPDATE browser_sessions SET expires_at = expires_at - interval '61 minutes'`)
	anonymous.post("/login/link/"+secret).has(401, "expired")
	admin.get("/").redirects(signedIn)
	f.exec(`UPDATE tokens SET created_at = now() - interval '2 days', expires_at = now() - interval '1 day'`)
	admin.get("/").redirects(signedOut)
}

func TestSessionEnds(t *testing.T) {
	f := newFixture(t)
	disabled := f.member(f.org, "disabled", identity.Reader)
	f.update(func(u *postgres.Update) error {
		f.ok(u.DisableUser(t.Context(), f.owner.who, disabled.who.ID, false))
		return u.EnableUser(t.Context(), f.owner.who, disabled.who.ID)
	})
	disabled.get("/").redirects(signedOut)

	f.org.Settings = []byte(`{"session-timeout":30,"session-remember":50}`)
	f.update(func(u *postgres.Update) error { return u.ChangeOrganisation(t.Context(), f.owner.who, f.org) })
	const wait = `UPDATE browser_sessions SET created_at = created_at - interval '20 minutes', active_at = active_at - interval '20 minutes'`
	active, idle := f.owner, f.signIn(f.owner.who)
	for _, status := range []int{http.StatusSeeOther, http.StatusUnauthorized} {
		f.exec(wait)
		active.get("/").redirects(signedIn)
		poll := httptest.NewRequest("GET", "/", nil)
		poll.Header.Set("X-Background", "1")
		idle.do(poll).has(status)
	}
	f.exec(wait)
	active.get("/").redirects(signedOut)
}

func TestDisabledUserTokens(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	token, _ := f.createToken(postgres.TokenRequest{Owner: f.owner.who.ID})
	pasted := f.visitorOf(visitor{f: f}.post("/login", "token", token))
	applier, r := f.member(f.org, "applier", identity.Applier), f.plan(f.stack, run.Request{}, deletePlan)
	f.exec("UPDATE organisations SET user_tokens = false")

	pasted.get(network).has(404)
	pasted.get("/").has(200, "disables user tokens")
	f.owner.get(acme+"/tokens").has(200, "does not accept user tokens")
	applier.get(acme + "/audit").has(403)
	applier.submit(pathOfRun(r)+"/approve", "plan", r.Warrant.Binding.Plan).has(200, "Approved and waiting")
	f.claim() // the approval must still count when the server grants the apply
	f.owner.get(pathOfRun(r)).has(200, ">Applying<")
}
