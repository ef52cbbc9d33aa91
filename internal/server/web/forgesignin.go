package web

import (
	"crypto/rand"
	"net/url"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/problem"
)

const forgeCookie = "__Host-assize-forge"

func (s *server) forgeSignInRoutes() (routes []route) {
	for _, kind := range kinds.Names() {
		routes = append(routes,
			publicRoute(getRoute("/auth/"+kind, func(r *request) error { return s.startForgeSignIn(r, kind) })),
			publicRoute(getRoute(forge.CallbackPath(kind), func(r *request) error { return s.finishForgeSignIn(r, kind) })))
	}
	return routes
}

// signInForge returns the forge that users sign in with. It returns an error if that forge is not of the given kind.
func (s *server) signInForge(r *request, kind string) (control.OpenForge, error) {
	f, err := s.control.SignInForge(r.ctx)
	if err == nil && f.Kind != kind {
		err = problem.New(api.NotFound, "sign-in with this forge is not enabled").WithHint("sign in with %s", f.Product)
	}
	return f, err
}

func (s *server) startForgeSignIn(r *request, kind string) error {
	f, err := s.signInForge(r, kind)
	if err != nil {
		return err
	}
	flow := forge.SignInFlow{Callback: s.URL + forge.CallbackPath(kind), Verifier: rand.Text() + rand.Text()}
	state := r.startFlow(forgeCookie, url.Values{"next": {localPath(r.formField("next"))}, "verifier": {flow.Verifier}})
	return r.redirectTo(f.Host.SignInURL(flow, state), "")
}

func (s *server) finishForgeSignIn(r *request, kind string) error {
	values, err := r.resumeFlow(forgeCookie)
	if err != nil {
		return err
	}
	setCookie(r.w, forgeCookie, "", -1)
	f, err := s.signInForge(r, kind)
	if err != nil {
		return err
	}
	flow := forge.SignInFlow{Callback: s.URL + forge.CallbackPath(kind), Verifier: values.Get("verifier")}
	signedIn, err := s.control.SignInWithForge(r.ctx, f, flow, r.formField("code"))
	if err != nil {
		return err
	}
	if signedIn.GuestPass != "" {
		setCookie(r.w, guestCookie, signedIn.GuestPass, guestCookieSeconds)
	}
	if signedIn.Who.ID == "" {
		return r.redirectTo(localPath(values.Get("next")), "")
	}
	return SignIn(s.control, r.w, r.Request, signedIn.Who, kind, values.Get("next"))
}
