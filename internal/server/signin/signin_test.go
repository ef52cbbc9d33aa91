//go:build integration

package signin_test

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
)

// A browser keeps cookies, follows links on the server and the provider, and stops at a redirect to
// the local client.
type browser struct {
	*http.Client
	t *testing.T
}

func newBrowser(t *testing.T, s *daemontest.Server) browser {
	t.Helper()
	client := s.Client(t)
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	client.Jar = jar
	client.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path == "/login" {
			return http.ErrUseLastResponse
		}
		return nil
	}
	return browser{client, t}
}

// A page is a response body or a redirect target.
type page struct {
	status   int
	text     string
	header   http.Header
	location *url.URL
}

func (b browser) openPage(method, address string, form url.Values) page {
	b.t.Helper()
	req, err := http.NewRequestWithContext(b.t.Context(), method, address, strings.NewReader(form.Encode()))
	if err != nil {
		b.t.Fatal(err)
	}
	if form != nil {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	res, err := b.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	p := page{status: res.StatusCode, text: string(text), header: res.Header}
	if to := res.Header.Get("Location"); to != "" {
		if p.location, err = url.Parse(to); err != nil {
			b.t.Fatal(err)
		}
	}
	return p
}

var link = regexp.MustCompile(`<a class="yes" href="([^"]*)"`)

// buttonTarget returns where the page's button leads.
func (p page) buttonTarget(t *testing.T) string {
	t.Helper()
	found := link.FindStringSubmatch(p.text)
	if found == nil {
		t.Fatalf("%d, no link in\n%s", p.status, p.text)
	}
	return html.UnescapeString(found[1])
}

const (
	verifier = "a-verifier-that-only-the-command-line-knows-0123456789"
	back     = "http://localhost:10003/login"
)

// loginRequest returns tofu's authorisation request, with overrides given as names and values.
func loginRequest(changes ...string) url.Values {
	sum := sha256.Sum256([]byte(verifier))
	q := url.Values{"client_id": {"tofu"}, "redirect_uri": {back}, "response_type": {"code"}, "state": {"the state"},
		"code_challenge": {base64.RawURLEncoding.EncodeToString(sum[:])}, "code_challenge_method": {"S256"}}
	for i := 0; i < len(changes); i += 2 {
		q.Set(changes[i], changes[i+1])
	}
	return q
}

// exchangeCode exchanges a code for a token, as tofu does.
func exchangeCode(b browser, s *daemontest.Server, code string, changes ...string) (status int, token, failure string) {
	b.t.Helper()
	form := url.Values{"client_id": {"tofu"}, "code": {code}, "code_verifier": {verifier}, "grant_type": {"authorization_code"}, "redirect_uri": {back}}
	for i := 0; i < len(changes); i += 2 {
		form.Set(changes[i], changes[i+1])
	}
	p := b.openPage("POST", s.URL+"/oauth/token", form)
	var body struct {
		Token   string `json:"access_token"`
		Kind    string `json:"token_type"`
		Expires int    `json:"expires_in"`
		Error   string `json:"error"`
	}
	if err := json.Unmarshal([]byte(p.text), &body); err != nil {
		b.t.Fatalf("%d %s: %v", p.status, p.text, err)
	}
	if p.status == 200 && (body.Kind != "bearer" || body.Expires < 89*86400 || body.Expires > 90*86400) {
		b.t.Errorf("%+v", body)
	}
	return p.status, body.Token, body.Error
}

// tokenName returns the name of a token's principal.
func tokenName(b browser, s *daemontest.Server, token string) string {
	b.t.Helper()
	req, err := http.NewRequestWithContext(b.t.Context(), "GET", s.URL+"/api/v2/organizations", nil)
	if err != nil {
		b.t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	res, err := b.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer res.Body.Close()
	return res.Status
}

// TestLoginWithPastedToken checks that the code works once, and only for the client that started the
// login.
func TestLoginWithPastedToken(t *testing.T) {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{})
	b := newBrowser(t, s)
	here := s.URL + "/oauth/authorize?" + loginRequest().Encode()
	form := b.openPage("GET", here, nil)
	if form.status != 200 || !strings.Contains(form.text, `name="token"`) {
		t.Fatalf("%d %s", form.status, form.text)
	}
	for name, want := range map[string]string{"X-Frame-Options": "DENY", "Referrer-Policy": "no-referrer", "Cache-Control": "no-store"} {
		if got := form.header.Get(name); got != want {
			t.Errorf("%s: %q", name, got)
		}
	}
	if got := form.header.Get("Content-Security-Policy"); !strings.Contains(got, "frame-ancestors 'none'") || strings.Contains(got, "unsafe") {
		t.Errorf("%s", got)
	}
	code := func() string {
		t.Helper()
		sent := b.openPage("POST", here, url.Values{"token": {" " + s.Token + "\n"}})
		if sent.status != 303 || !strings.HasPrefix(sent.location.String(), back+"?") || sent.location.Query().Get("state") != "the state" {
			t.Fatalf("%d %v %s", sent.status, sent.location, sent.text)
		}
		return sent.location.Query().Get("code")
	}
	first := code()
	status, token, _ := exchangeCode(b, s, first)
	if status != 200 || tokenName(b, s, token) != "200 OK" || token == s.Token {
		t.Errorf("status %d, want 200 and a new, valid token", status)
	}
	if status, token, failure := exchangeCode(b, s, first); status != 400 || token != "" || failure != "invalid_grant" {
		t.Errorf("a second time: %d %s", status, failure)
	}
	for _, change := range [][]string{
		{"code_verifier", "another"}, {"client_id", "another"}, {"redirect_uri", "http://localhost:10004/login"}, {"code", "nonsense"}, {"code", ""},
	} {
		right := code()
		if status, token, failure := exchangeCode(b, s, right, change...); status != 400 || token != "" || failure != "invalid_grant" {
			t.Errorf("%v: %d %s", change, status, failure)
		}
		if change[0] == "code" {
			continue
		}
		if status, _, _ := exchangeCode(b, s, right); status != 400 {
			t.Errorf("%v: after it the code was still good", change)
		}
	}
	if status, _, failure := exchangeCode(b, s, code(), "grant_type", "password"); status != 400 || failure != "unsupported_grant_type" {
		t.Errorf("%d %s", status, failure)
	}
	wrong := b.openPage("POST", here, url.Values{"token": {"assize_u_nonsense"}})
	if wrong.status != 403 || strings.Contains(wrong.text, "nonsense") || !strings.Contains(wrong.text, `name="token"`) {
		t.Errorf("%d %s", wrong.status, wrong.text)
	}
}

// TestInvalidLoginRequests checks that a request which could leak or share a code is rejected before
// the sign-in page, without a redirect.
func TestInvalidLoginRequests(t *testing.T) {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{})
	b := newBrowser(t, s)
	for _, change := range [][]string{
		{"client_id", "evil"}, {"response_type", "token"}, {"code_challenge_method", "plain"}, {"code_challenge", ""}, {"code_challenge", "short"},
		{"redirect_uri", "https://evil.example.com/login"}, {"redirect_uri", "http://localhost:80/login"}, {"redirect_uri", "http://localhost:10011/login"},
		{"redirect_uri", "http://localhost:10003/login/../x"}, {"redirect_uri", "http://localhost:10003@evil.example.com/login"},
		{"redirect_uri", "http://127.0.0.1:10003/login"}, {"redirect_uri", "http://localhost:10003/login?x"}, {"redirect_uri", "http://localhost:10003/login\n"},
		{"redirect_uri", ""}, {"state", strings.Repeat("x", 1000)}, {"state", "\x00"},
	} {
		for _, method := range []string{"GET", "POST"} {
			p := b.openPage(method, s.URL+"/oauth/authorize?"+loginRequest(change...).Encode(), url.Values{"token": {s.Token}})
			if p.status != 400 || p.location != nil || strings.Contains(p.text, "<form") || strings.Contains(p.text, "evil") {
				t.Errorf("%s %q: %d %v %s", method, change, p.status, p.location, p.text)
			}
		}
	}
	// Input that a page repeats is escaped.
	p := b.openPage("GET", s.URL+"/oauth/authorize?"+loginRequest("state", `"><script>alert(1)</script>`).Encode(), nil)
	if p.status != 200 || strings.Contains(p.text, "<script") {
		t.Errorf("%d %s", p.status, p.text)
	}
	// A cross-site form.
	req, err := http.NewRequestWithContext(t.Context(), "POST", s.URL+"/oauth/authorize?"+loginRequest().Encode(), strings.NewReader("token="+s.Token))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Sec-Fetch-Site", "cross-site")
	res, err := b.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	if res.StatusCode != 403 {
		t.Errorf("a form of another site: %d", res.StatusCode)
	}
}
