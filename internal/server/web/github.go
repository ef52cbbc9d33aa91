package web

import (
	"cmp"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"net/url"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/github"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const setupCookie = "__Host-assize-setup"

func (s *server) githubRoutes() []route {
	return []route{
		getRoute("/setup", s.setupPage),
		postRoute("/setup", s.showManifest, s.setupPage),
		getRoute("/setup/callback", s.saveApp),
		getRoute("/setup/installed", s.installedPage),
	}
}

// startFlow keeps values in a cookie while the browser is at the forge, and returns the state parameter.
func (r *request) startFlow(cookie string, values url.Values) string {
	values.Set("state", rand.Text())
	setCookie(r.w, cookie, values.Encode(), 3600)
	return values.Get("state")
}

// resumeFlow returns the values that startFlow stored in a cookie before it sent the browser to the forge. It fails
// unless the state parameter matches the cookie.
func (r *request) resumeFlow(cookie string) (url.Values, error) {
	values, err := url.ParseQuery(r.cookieValue(cookie))
	if state := r.formField("state"); err != nil || state == "" || subtle.ConstantTimeCompare([]byte(state), []byte(values.Get("state"))) != 1 {
		return nil, problem.New(api.Invalid, "the forge's response does not match a request from this browser").WithHint("start again, and allow cookies")
	}
	return values, nil
}

type setupData struct {
	Organisations    []postgres.Organisation
	OfferSignIn      bool
	Action, Manifest string // the URL and the App manifest of the form that is posted to GitHub
	NoWebhook        bool
	Installed        bool
}

func (r *request) renderSetup(data setupData) error {
	data.Organisations = slices.DeleteFunc(slices.Clone(r.session.Organisations), func(o postgres.Organisation) bool {
		return !r.can(identity.ForgeAdmin, identity.Scope{Organisation: o.ID})
	})
	if len(data.Organisations) == 0 {
		return problem.New(api.Forbidden, "creating a GitHub App requires %s", identity.ForgeAdmin).WithHint("ask an organisation owner")
	}
	return r.renderPage("setup", page{Title: "Connect GitHub", Data: data})
}

func (s *server) setupPage(r *request) error {
	user, err := s.control.User(r.ctx, r.who)
	if err != nil {
		return err
	}
	_, noSignIn := s.control.SignInForge(r.ctx)
	return r.renderSetup(setupData{OfferSignIn: user.SiteAdmin && noSignIn != nil})
}

// installedPage is the page that follows the installation of the GitHub App. It ignores the installation_id parameter,
// which anyone can put in a link.
func (s *server) installedPage(r *request) error { return r.renderSetup(setupData{Installed: true}) }

func (s *server) prepareApp(r *request, form url.Values) (forge.Connection, error) {
	c, err := s.control.PrepareForge(r.ctx, r.who, form.Get("organisation"),
		forge.Connection{Kind: forge.GitHub, Name: cmp.Or(form.Get("name"), forge.GitHub), URL: form.Get("url"), SignIn: form.Get("sign_in") != ""})
	if err != nil {
		return c, err
	}
	return c, control.CheckTrustEmails(c, form.Get("trust_emails") != "")
}

func (s *server) showManifest(r *request) error {
	form := url.Values{}
	for _, name := range []string{"organisation", "name", "url", "sign_in", "trust_emails"} {
		form.Set(name, r.formField(name))
	}
	c, err := s.prepareApp(r, form)
	if err != nil {
		return err
	}
	manifest, err := json.Marshal(github.Manifest(c, s.URL))
	if err != nil {
		return err
	}
	// Allow any HTTPS origin in the CSP's form-action, because that directive also covers redirects, and GitHub may
	// redirect to a single sign-on provider.
	r.w.Header().Set("Content-Security-Policy", contentSecurityPolicy+" https: "+c.URL+"/")
	return r.renderSetup(setupData{Manifest: string(manifest), NoWebhook: !github.AcceptsWebhook(c, s.URL),
		Action: github.ManifestURL(c.URL, r.formField("owner"), r.startFlow(setupCookie, form))})
}

func (s *server) saveApp(r *request) error {
	form, err := r.resumeFlow(setupCookie)
	if err != nil {
		return err
	}
	c, err := s.prepareApp(r, form)
	if err != nil {
		return err
	}
	secrets, install, err := github.ConvertManifest(r.ctx, s.control.Outbound(), &c, r.formField("code"))
	if err == nil {
		secrets.TrustEmails = form.Get("trust_emails") != ""
		err = s.control.StoreForge(r.ctx, r.who, c, secrets)
	}
	if err != nil {
		return err
	}
	setCookie(r.w, setupCookie, "", -1)
	return r.redirectTo(install, "")
}
