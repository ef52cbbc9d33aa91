package web

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
)

// The __Host- prefix stops other hosts of the domain from setting these cookies.
const (
	sessionCookie = "__Host-assize-session"
	noticeCookie  = "__Host-assize-notice"
)

func (s *server) signInRoutes() []route {
	return []route{
		withGuests(getRoute("/{$}", s.showHome), s.showGuestHome),
		publicRoute(getRoute("/login", s.signInPage)),
		publicRoute(postRoute("/login", s.signInWithToken, s.signInPage)),
		publicRoute(getRoute("/login/link/{secret}", s.signInPage)), // a GET must not use up the link: chat programs fetch previews
		publicRoute(postRoute("/login/link/{secret}", s.signInWithLink, s.signInPage)),
		publicRoute(postRoute("/logout", s.signOut, nil)),
	}
}

func (s *server) showHome(r *request) error {
	if all := r.session.Organisations; len(all) > 0 {
		return r.redirectTo(orgPath(all[0].Name), "")
	}
	return r.renderPage("welcome", page{Title: "Welcome"})
}

func (s *server) signInPage(r *request) error {
	next := localPath(r.formField("next"))
	var providers []link
	if f, err := s.control.SignInForge(r.ctx); err == nil {
		providers = append(providers, link{"Sign in with " + f.Product, "/auth/" + f.Kind + "?next=" + url.QueryEscape(next)})
	}
	if s.OIDC {
		providers = append(providers, link{"Sign in with SSO", "/oauth/start?next=" + url.QueryEscape(next)})
	}
	return r.renderPage("signin", page{Title: "Sign in", Data: struct {
		Next      string
		Providers []link
		Link      bool
	}{next, providers, r.PathValue("secret") != "" && r.rejected == nil}})
}

func (s *server) signInWithToken(r *request) error {
	secret, err := s.control.StartTokenSession(r.ctx, strings.TrimSpace(r.PostFormValue("token")), s.OIDC)
	if err == nil {
		startSession(r.w, r.Request, secret, r.formField("next"))
	}
	return err
}

func (s *server) signInWithLink(r *request) error {
	secret, err := s.control.RedeemSignInLink(r.ctx, r.PathValue("secret"))
	if err == nil {
		startSession(r.w, r.Request, secret, r.formField("next"))
	}
	return err
}

// SignIn starts a session for a user whom an identity provider authenticated, and redirects to next.
func SignIn(c *control.Control, w http.ResponseWriter, r *http.Request, who identity.Principal, method, next string) error {
	secret, err := c.StartBrowserSession(r.Context(), who, method)
	if err == nil {
		startSession(w, r, secret, next)
	}
	return err
}

func startSession(w http.ResponseWriter, r *http.Request, secret, next string) {
	setCookie(w, sessionCookie, secret, int(control.BrowserSessionLife.Seconds()))
	http.Redirect(w, r, localPath(next), http.StatusSeeOther)
}

func (s *server) signOut(r *request) error {
	if err := s.control.EndBrowserSession(r.ctx, r.cookieValue(sessionCookie)); err != nil {
		return err
	}
	setCookie(r.w, sessionCookie, "", -1)
	setCookie(r.w, guestCookie, "", -1)
	return r.redirectTo("/login", "You are signed out.")
}

// localPath returns path if it stays on this server, else "/". Browsers read \ as /.
func localPath(path string) string {
	_, err := url.Parse(path) // rejects control characters, which browsers drop
	if err != nil || len(path) > 2000 || !strings.HasPrefix(path, "/") || strings.HasPrefix(path, "//") || strings.Contains(path, `\`) {
		return "/"
	}
	return path
}

func setCookie(w http.ResponseWriter, name, value string, seconds int) {
	http.SetCookie(w, &http.Cookie{Name: name, Value: url.QueryEscape(value), Path: "/", MaxAge: seconds,
		Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
}

// cookieValue returns "" for a missing or malformed cookie.
func (r *request) cookieValue(name string) string {
	c, err := r.Cookie(name)
	if err != nil {
		return ""
	}
	value, _ := url.QueryUnescape(c.Value)
	return value
}
