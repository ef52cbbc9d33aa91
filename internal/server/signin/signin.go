// Package signin serves the browser flow of `tofu login` (RFC 6749, 7636 and 8252).
// Users sign in with OpenID Connect or an existing token. Package control issues and
// redeems the authorization codes.
package signin

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The OAuth client ID and the loopback redirect ports that service discovery advertises.
const (
	Client    = "tofu"
	FirstPort = 10000
	LastPort  = 10010
)

// Settings configure sign-in. Without an issuer, users paste a token.
type Settings struct {
	URL     string // of this server, as browsers see it
	Issuer  string
	Client  string
	Secret  string
	Domains []string // of the addresses that may become users without an invitation

	Scopes      []string // requested in addition to openid and email
	GroupsClaim string   // empty means "groups"

	// StartSession completes a web UI sign-in, which begins at /oauth/start?next=PATH.
	StartSession func(w http.ResponseWriter, r *http.Request, who identity.Principal, next string) error
}

// A handler serves browsers and the CLIs that opened them.
type handler struct {
	control  *control.Control
	provider *provider // nil: people paste a token
	failed   func(*http.Request, error)
}

// Handler serves everything below /oauth/. It also passes each error to failed.
func Handler(c *control.Control, s Settings, failed func(*http.Request, error)) http.Handler {
	h := &handler{control: c, failed: failed}
	if s.Issuer != "" {
		h.provider = newProvider(s)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /oauth/authorize", h.handleAuthorize)
	mux.HandleFunc("POST /oauth/authorize", h.handlePastedToken)
	mux.HandleFunc("GET /oauth/start", h.handleStart)
	mux.HandleFunc("GET /oauth/callback", h.handleCallback)
	mux.HandleFunc("POST /oauth/token", h.handleToken)
	return http.NewCrossOriginProtection().Handler(mux)
}

// A login is a CLI's login request.
type login struct {
	control.LoginRequest
	State string // the CLI's OAuth state
}

var (
	redirect = lazy.Regexp(`^http://localhost:([0-9]{5})/login$`)
	visible  = lazy.Regexp(`^[ -~]*$`)
)

// loginOf parses a login request. A code is sent only to the browser's own machine, on an
// advertised port (docs/operations/server.md#browser-login).
func loginOf(query url.Values) (login, error) {
	l := login{State: query.Get("state"), LoginRequest: control.LoginRequest{
		Client: query.Get("client_id"), Redirect: query.Get("redirect_uri"), Challenge: query.Get("code_challenge")}}
	port := 0
	if found := redirect().FindStringSubmatch(l.Redirect); found != nil {
		port, _ = strconv.Atoi(found[1]) // 0 is not an allowed port
	}
	switch {
	case l.Client != Client:
		return login{}, problem.New(api.Invalid, "invalid OAuth client ID")
	case port < FirstPort || port > LastPort:
		return login{}, problem.New(api.Invalid, "invalid redirect URI: must be the local login address of tofu or terraform")
	case query.Get("response_type") != "code" || query.Get("code_challenge_method") != "S256" || len(l.Challenge) != 43 || len(l.State) > 512 || !visible().MatchString(l.State):
		return login{}, problem.New(api.Invalid, "invalid login request: requires the authorization code flow with PKCE (S256)")
	}
	return l, nil
}

// encodeQuery returns the request again, as a client would send it.
func (l login) encodeQuery() string {
	return url.Values{"client_id": {l.Client}, "redirect_uri": {l.Redirect}, "code_challenge": {l.Challenge},
		"code_challenge_method": {"S256"}, "response_type": {"code"}, "state": {l.State}}.Encode()
}

// redirectURL returns the redirect URL with a code.
func (l login) redirectURL(code string) string {
	return l.Redirect + "?" + url.Values{"code": {code}, "state": {l.State}}.Encode()
}

// handleAuthorize shows the user the request and the ways to sign in.
func (h *handler) handleAuthorize(w http.ResponseWriter, r *http.Request) {
	l, err := loginOf(r.URL.Query())
	if err != nil {
		h.writeRefusal(w, r, err)
		return
	}
	h.writePage(w, http.StatusOK, view{Login: &l, Provider: h.provider != nil})
}

// handlePastedToken accepts a user's token and redirects with a code. It is disabled if a provider is
// configured.
func (h *handler) handlePastedToken(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, bodyMax)
	l, err := loginOf(r.URL.Query())
	if err == nil && h.provider != nil {
		err = problem.New(api.Forbidden, "token sign-in is disabled; sign in with the identity provider")
	}
	if err != nil {
		h.writeRefusal(w, r, err)
		return
	}
	who, err := h.control.Authenticate(r.Context(), strings.TrimSpace(r.PostFormValue("token")))
	var code string
	if err == nil {
		code, err = h.control.AllowLogin(r.Context(), who, l.LoginRequest)
	}
	if err != nil {
		h.failed(r, err)
		h.writePage(w, httpStatus(err), view{Login: &l, Problem: publicMessage(err)})
		return
	}
	http.Redirect(w, r, l.redirectURL(code), http.StatusSeeOther)
}

// bodyMax is the maximum size of a form, in bytes.
const bodyMax = 16 << 10

// handleToken exchanges the CLI's code for a token (RFC 6749, section 4.1.3).
func (h *handler) handleToken(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, bodyMax)
	w.Header().Set("Content-Type", "application/json")
	if err := r.ParseForm(); err != nil || r.PostForm.Get("grant_type") != "authorization_code" {
		writeJSON(w, http.StatusBadRequest, map[string]any{"error": "unsupported_grant_type", "error_description": "grant_type must be authorization_code"})
		return
	}
	form := r.PostForm
	created, kept, err := h.control.Login(r.Context(), control.LoginRequest{Client: form.Get("client_id"), Redirect: form.Get("redirect_uri")},
		form.Get("code"), form.Get("code_verifier"))
	switch {
	case err == nil:
		left := int(time.Until(kept.Expires).Seconds())
		writeJSON(w, http.StatusOK, map[string]any{"access_token": created.Reveal(), "token_type": "bearer", "expires_in": left})
	case problem.Code(err) == api.Unauthenticated:
		h.failed(r, err)
		writeJSON(w, http.StatusBadRequest, map[string]any{"error": "invalid_grant", "error_description": publicMessage(err)})
	default:
		h.failed(r, err)
		writeJSON(w, httpStatus(err), map[string]any{"error": "server_error", "error_description": publicMessage(err)})
	}
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client has disconnected
}

// writeRefusal shows an error page. It does not redirect, since the target is as untrusted as the rest of
// the request.
func (h *handler) writeRefusal(w http.ResponseWriter, r *http.Request, err error) {
	h.failed(r, err)
	h.writePage(w, httpStatus(err), view{Problem: publicMessage(err)})
}

// httpStatus returns an error's HTTP status for browsers.
func httpStatus(err error) int {
	switch problem.Code(err) {
	case api.Invalid:
		return http.StatusBadRequest
	case api.Unauthenticated, api.Forbidden, api.NotFound:
		return http.StatusForbidden
	case api.Conflict:
		return http.StatusConflict
	case api.Unavailable, api.Limited:
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}
