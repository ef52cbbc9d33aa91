package signin

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A provider signs users in. Discovery runs at the first sign-in, so that a server can start while
// its provider is down.
type provider struct {
	settings Settings
	client   *http.Client

	mu    sync.Mutex
	known *oidc.Provider
}

func newProvider(s Settings) *provider {
	return &provider{settings: s, client: &http.Client{Timeout: 15 * time.Second}}
}

// discoverProvider returns the provider's discovered configuration.
func (p *provider) discoverProvider(ctx context.Context) (*oidc.Provider, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.known != nil {
		return p.known, nil
	}
	// The provider reuses this context to fetch keys after the request has ended.
	known, err := oidc.NewProvider(oidc.ClientContext(context.WithoutCancel(ctx), p.client), p.settings.Issuer)
	if err != nil {
		return nil, unavailableError(err)
	}
	p.known = known
	return known, nil
}

func unavailableError(cause error) *problem.Error {
	e := problem.New(api.Unavailable, "the identity provider is unreachable or returned an invalid response").WithHint("try again; see the server log for details")
	e.Cause = cause
	return e
}

func (p *provider) oauthConfig(known *oidc.Provider) oauth2.Config {
	return oauth2.Config{ClientID: p.settings.Client, ClientSecret: p.settings.Secret, Endpoint: known.Endpoint(),
		RedirectURL: p.settings.URL + "/oauth/callback", Scopes: append([]string{oidc.ScopeOpenID, "email"}, p.settings.Scopes...)}
}

// A visit is one round trip to the provider. It is stored only in a browser cookie, so any replica
// can complete it.
type visit struct {
	Secret [32]byte
	Query  string // of the login that it is for
	Next   string // for a web UI sign-in instead, the page to return to
}

// deriveValue derives a value for one purpose from the secret of this sign-in attempt.
func (v visit) deriveValue(purpose string) string {
	mac := hmac.New(sha256.New, v.Secret[:])
	mac.Write([]byte(purpose))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// cookieName has a prefix that makes browsers accept it only from this exact host over TLS.
const (
	cookieName = "__Host-assize-sign-in"
	visitLife  = 10 * time.Minute
)

// toCookie returns the cookie that stores the visit until it expires, or that deletes it.
func (v *visit) toCookie() *http.Cookie {
	c := &http.Cookie{Name: cookieName, Path: "/", Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode, MaxAge: -1}
	if v == nil {
		return c
	}
	text, err := json.Marshal(v)
	if err != nil {
		return c
	}
	c.Value, c.MaxAge = base64.RawURLEncoding.EncodeToString(text), int(visitLife.Seconds())
	return c
}

// visitOf decodes the pending sign-in from the browser's cookie.
func visitOf(r *http.Request) (visit, error) {
	lost := problem.New(api.Invalid, "the sign-in session is missing or has expired").WithHint("sign in or run tofu login again, and allow cookies")
	c, err := r.Cookie(cookieName)
	if err != nil {
		return visit{}, lost
	}
	text, err := base64.RawURLEncoding.DecodeString(c.Value)
	if err != nil {
		return visit{}, lost
	}
	var v visit
	if err := json.Unmarshal(text, &v); err != nil {
		return visit{}, lost
	}
	return v, nil
}

// handleStart sends a browser to the provider.
func (h *handler) handleStart(w http.ResponseWriter, r *http.Request) {
	v := &visit{Next: r.URL.Query().Get("next")}
	var err error
	if v.Next == "" {
		var l login
		l, err = loginOf(r.URL.Query())
		v.Query = l.encodeQuery()
	}
	if err == nil && h.provider == nil {
		err = problem.New(api.NotFound, "no identity provider is configured")
	}
	var known *oidc.Provider
	if err == nil {
		known, err = h.provider.discoverProvider(r.Context())
	}
	if err != nil {
		h.writeRefusal(w, r, err)
		return
	}
	_, _ = rand.Read(v.Secret[:]) // never fails
	config := h.provider.oauthConfig(known)
	http.SetCookie(w, v.toCookie())
	http.Redirect(w, r, config.AuthCodeURL(v.deriveValue("state"), oidc.Nonce(v.deriveValue("nonce")), oauth2.S256ChallengeOption(v.deriveValue("verifier"))), http.StatusSeeOther)
}

// handleCallback handles the provider's redirect. The user must then confirm, so a page that triggers the
// flow invisibly gains nothing.
func (h *handler) handleCallback(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, (*visit)(nil).toCookie())
	if err := h.completeSignIn(w, r); err != nil {
		h.writeRefusal(w, r, err)
	}
}

// completeSignIn identifies the user, then starts a web session or offers a code for the command line.
func (h *handler) completeSignIn(w http.ResponseWriter, r *http.Request) error {
	if h.provider == nil {
		return problem.New(api.NotFound, "no identity provider is configured")
	}
	v, err := visitOf(r)
	if err != nil {
		return err
	}
	query, _ := url.ParseQuery(v.Query) // loginOf rejects a request with missing parts
	l, err := loginOf(query)
	if err != nil && v.Next == "" {
		return err
	}
	external, err := h.provider.verifyIdentity(r, v)
	if err != nil {
		return err
	}
	who, err := h.control.SignIn(r.Context(), external, func(string) bool { return h.provider.settings.allowsSignUp(external) })
	if err != nil {
		return err
	}
	if v.Next != "" {
		return h.provider.settings.StartSession(w, r, who, v.Next)
	}
	code, err := h.control.AllowLogin(r.Context(), who, l.LoginRequest)
	if err == nil {
		h.writePage(w, http.StatusOK, view{Login: &l, Name: who.Name, Back: l.redirectURL(code)})
	}
	return err
}

// verifyIdentity returns the provider's claims about the user (OpenID Connect Core 1.0, section 3.1.3),
// after verifying the signature, the audience and that they are for this visit.
func (p *provider) verifyIdentity(r *http.Request, v visit) (postgres.ExternalIdentity, error) {
	query := r.URL.Query()
	if subtle.ConstantTimeCompare([]byte(query.Get("state")), []byte(v.deriveValue("state"))) != 1 {
		return postgres.ExternalIdentity{}, problem.New(api.Invalid, "the response does not match this browser's sign-in session").WithHint("sign in or run tofu login again")
	}
	if query.Get("error") != "" {
		return postgres.ExternalIdentity{}, problem.New(api.Forbidden, "the identity provider did not sign you in")
	}
	known, err := p.discoverProvider(r.Context())
	if err != nil {
		return postgres.ExternalIdentity{}, err
	}
	ctx := oidc.ClientContext(r.Context(), p.client)
	config := p.oauthConfig(known)
	tokens, err := config.Exchange(ctx, query.Get("code"), oauth2.VerifierOption(v.deriveValue("verifier")))
	if err != nil {
		return postgres.ExternalIdentity{}, unavailableError(err)
	}
	raw, _ := tokens.Extra("id_token").(string) // a missing token fails verification
	token, err := known.Verifier(&oidc.Config{ClientID: p.settings.Client}).Verify(ctx, raw)
	if err != nil {
		return postgres.ExternalIdentity{}, unavailableError(err)
	}
	if subtle.ConstantTimeCompare([]byte(token.Nonce), []byte(v.deriveValue("nonce"))) != 1 {
		return postgres.ExternalIdentity{}, problem.New(api.Invalid, "the identity provider's response does not match the sign-in request").WithHint("sign in or run tofu login again")
	}
	var fromToken claims
	if err := token.Claims(&fromToken); err != nil {
		return postgres.ExternalIdentity{}, unavailableError(err)
	}
	if known.UserInfoEndpoint() == "" {
		return p.settings.identifyUser(fromToken, nil)
	}
	return p.settings.identifyUser(fromToken, func() (found claims, err error) {
		info, err := known.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
		if err == nil {
			err = info.Claims(&found)
		}
		if err != nil {
			return nil, unavailableError(err)
		}
		return found, nil
	})
}
