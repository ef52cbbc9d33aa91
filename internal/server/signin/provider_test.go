//go:build integration

package signin_test

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/oauth2-proxy/mockoidc"

	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/signin"
)

// startProvider starts an identity provider, and a server that trusts it.
func startProvider(t *testing.T, domains string) (*mockoidc.MockOIDC, *daemontest.Server) {
	t.Helper()
	m, err := mockoidc.Run()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Shutdown() })
	s := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) {
		s.OIDCIssuer, s.OIDCClient, s.OIDCSecret, s.OIDCDomains = m.Issuer(), m.ClientID, m.ClientSecret, domains
	}})
	return m, s
}

// signIn signs in at the provider, and stops at the confirmation page.
func signIn(b browser, s *daemontest.Server) page {
	b.t.Helper()
	send := b.openPage("GET", s.URL+"/oauth/authorize?"+loginRequest().Encode(), nil)
	return b.openPage("GET", s.URL+send.buttonTarget(b.t), nil)
}

// TestProvider checks that a permitted user gets a token, as the same user each time, and that others
// get none.
func TestProvider(t *testing.T) {
	t.Parallel()
	m, s := startProvider(t, "example.com, example.org")
	for _, c := range []struct {
		user mockoidc.MockUser
		want string // on the refusal page; "" if the sign-in succeeds
	}{
		{mockoidc.MockUser{Subject: "1", Email: "Ann@Example.com", EmailVerified: true}, ""},
		{mockoidc.MockUser{Subject: "1", Email: "ann@example.com", EmailVerified: true}, ""},
		{mockoidc.MockUser{Subject: "2", Email: "bob@example.org", EmailVerified: true}, ""},
		{mockoidc.MockUser{Subject: "3", Email: "eve@example.com", EmailVerified: false}, "has not verified"},
		{mockoidc.MockUser{Subject: "4", EmailVerified: true}, "has not verified"},
		{mockoidc.MockUser{Subject: "5", Email: "eve@evil.com", EmailVerified: true}, "has not been invited"},
		{mockoidc.MockUser{Subject: "6", Email: "eve@example.com@evil.com", EmailVerified: true}, "has not been invited"},
		{mockoidc.MockUser{Subject: "7", Email: "eve@sub.example.com", EmailVerified: true}, "has not been invited"},
		{mockoidc.MockUser{Subject: "8", Email: "ann@example.com", EmailVerified: true}, "already taken"},
	} {
		b := newBrowser(t, s)
		m.QueueUser(&c.user)
		p := signIn(b, s)
		if c.want != "" {
			if p.status < 400 || !strings.Contains(p.text, c.want) || strings.Contains(p.text, "code=") {
				t.Errorf("%+v: %d %s", c.user, p.status, p.text)
			}
			continue
		}
		to, err := url.Parse(p.buttonTarget(t))
		if err != nil || !strings.HasPrefix(to.String(), back+"?") || !strings.Contains(p.text, strings.ToLower(c.user.Email)) {
			t.Errorf("%+v: %v %s", c.user, to, p.text)
			continue
		}
		status, token, _ := exchangeCode(b, s, to.Query().Get("code"))
		if status != 200 || tokenName(b, s, token) != "200 OK" {
			t.Errorf("%+v: %d", c.user, status)
		}
	}
	// A token cannot bypass the provider.
	b := newBrowser(t, s)
	if p := b.openPage("POST", s.URL+"/oauth/authorize?"+loginRequest().Encode(), url.Values{"token": {s.Token}}); p.status != 403 {
		t.Errorf("a pasted token: %d", p.status)
	}
}

// TestCallbackIsBoundToBrowser also checks that it works only once.
func TestCallbackIsBoundToBrowser(t *testing.T) {
	t.Parallel()
	m, s := startProvider(t, "example.com")
	m.QueueUser(&mockoidc.MockUser{Subject: "1", Email: "ann@example.com", EmailVerified: true})
	b := newBrowser(t, s)
	var came *url.URL
	b.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path == "/oauth/callback" {
			came = r.URL
			return http.ErrUseLastResponse
		}
		return nil
	}
	signIn(b, s)
	refused := func(b browser, address string) {
		t.Helper()
		if p := b.openPage("GET", address, nil); p.status != 400 || strings.Contains(p.text, "code=") {
			t.Errorf("%s: %d %s", address, p.status, p.text)
		}
	}
	other := newBrowser(t, s)
	refused(other, came.String()) // has started no sign-in
	other.CheckRedirect = b.CheckRedirect
	mine := *came
	signIn(other, s)
	refused(other, mine.String()) // has started a different one
	query := mine.Query()
	query.Del("state")
	refused(newBrowser(t, s), s.URL+"/oauth/callback?"+query.Encode())
	if p := b.openPage("GET", mine.String(), nil); p.status != 200 {
		t.Fatalf("%d %s", p.status, p.text)
	}
	refused(b, mine.String()) // a second time
}

// TestDiscovery checks the services that are announced to clients.
func TestDiscovery(t *testing.T) {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{})
	b := newBrowser(t, s)
	var found struct {
		Login struct {
			Client       string
			Authz, Token string
			Ports        [2]int
			Grants       []string `json:"grant_types"`
		} `json:"login.v1"`
	}
	if err := json.Unmarshal([]byte(b.openPage("GET", s.URL+"/.well-known/terraform.json", nil).text), &found); err != nil {
		t.Fatal(err)
	}
	if l := found.Login; l.Client != signin.Client || l.Ports != [2]int{signin.FirstPort, signin.LastPort} {
		t.Errorf("%+v", l)
	}
	if p := b.openPage("GET", s.URL+found.Login.Authz+"?"+loginRequest().Encode(), nil); p.status != 200 {
		t.Errorf("%d", p.status)
	}
	if p := b.openPage("POST", s.URL+found.Login.Token, url.Values{"grant_type": {"authorization_code"}}); p.status != 400 || !strings.Contains(p.text, "invalid_grant") {
		t.Errorf("%d %s", p.status, p.text)
	}
}

// TestLogHasNoSecret runs successful and failed logins of both kinds with debug logging. No token,
// code, verifier, state or cookie may be in the log, or complete on an error page.
func TestLogHasNoSecret(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	level := &slog.HandlerOptions{Level: slog.LevelDebug}
	m, err := mockoidc.Run()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Shutdown() })
	s := daemontest.Start(t, daemontest.Options{Log: slog.New(slog.NewTextHandler(&log, level)), Settings: func(s *daemon.Settings) {
		s.OIDCIssuer, s.OIDCClient, s.OIDCSecret, s.OIDCDomains = m.Issuer(), m.ClientID, m.ClientSecret, "example.com"
	}})
	b := newBrowser(t, s)
	m.QueueUser(&mockoidc.MockUser{Subject: "1", Email: "ann@example.com", EmailVerified: true})
	to, err := url.Parse(signIn(b, s).buttonTarget(t))
	if err != nil {
		t.Fatal(err)
	}
	code := to.Query().Get("code")
	_, token, _ := exchangeCode(b, s, code)
	exchangeCode(b, s, code)
	tokenName(b, s, token)
	tokenName(b, s, token[:len(token)-1])
	b.openPage("POST", s.URL+"/oauth/authorize?"+loginRequest().Encode(), url.Values{"token": {s.Token}})
	b.openPage("GET", s.URL+"/oauth/callback?code=canary-4f1e&state=canary-4f1e", nil)
	b.openPage("GET", s.URL+"/oauth/authorize?"+loginRequest("redirect_uri", "http://canary-4f1e/").Encode(), nil)
	if err := s.Stop(t.Context()); err != nil { // after which nothing is logged
		t.Fatal(err)
	}
	for _, secret := range []string{token, token[:20], s.Token, code, verifier, m.ClientSecret, "canary-4f1e", loginRequest().Get("code_challenge"), "__Host-"} {
		if strings.Contains(log.String(), secret) {
			t.Errorf("%q is in the log:\n%s", secret, log.String())
		}
	}
	if !strings.Contains(log.String(), "path=/oauth/callback status=400") || !strings.Contains(log.String(), "msg=failed") {
		t.Errorf("%s", log.String())
	}
}
