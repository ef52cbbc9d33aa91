package github

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"strings"

	gh "github.com/google/go-github/v93/github"
	"golang.org/x/oauth2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/problem"
)

// Manifest describes the private App of the server at that URL.
func Manifest(server string, signIn bool) map[string]any {
	permissions := map[string]string{"actions": "write", "checks": "write", "contents": "read", "issues": "write",
		"members": "read", "merge_queues": "read", "metadata": "read", "pull_requests": "write"}
	if signIn {
		permissions["emails"] = "read"
	}
	return map[string]any{
		"name":                "assize-" + strings.ToLower(rand.Text()[:6]), // must be unique; GitHub lets the user change it
		"url":                 server,
		"public":              false,
		"hook_attributes":     map[string]string{"url": server + "/webhooks/github"},
		"redirect_url":        server + "/setup/callback",
		"setup_url":           server + "/setup/installed",
		"callback_urls":       []string{server + callbackPath},
		"default_events":      []string{"issue_comment", "merge_group", "pull_request", "pull_request_review", "push", "repository"},
		"default_permissions": permissions,
	}
}

// ManifestURL returns where a browser posts the manifest. Without an owner, the App is the user's own.
func ManifestURL(web, owner, state string) string {
	if owner != "" {
		web += "/organizations/" + url.PathEscape(owner)
	}
	return web + "/settings/apps/new?state=" + url.QueryEscape(state)
}

// ConvertManifest redeems the single-use code of a new App. It completes c, and returns
// the credentials and the page that installs the App.
func ConvertManifest(ctx context.Context, transport http.RoundTripper, c *forge.Connection, code string) (_ forge.Credentials, install string, _ error) {
	app, res, err := newAPI(c.URL, bearer{next: &forgehttp.Transport{Next: transport}}).Apps.CompleteAppManifest(ctx, url.PathEscape(code))
	if failed, ok := errors.AsType[*url.Error](err); ok && res == nil {
		return forge.Credentials{}, "", describe(failed.Err) // the URL contains the code, which is still valid
	}
	if err != nil || app.GetWebhookSecret() == "" {
		return forge.Credentials{}, "", problem.New(api.Refused, "GitHub did not return the App's credentials").WithHint("reload this page, or start again at /setup")
	}
	c.AppID, c.Account = app.GetID(), app.GetSlug()
	secrets := forge.Credentials{PrivateKey: app.GetPEM(), WebhookSecret: app.GetWebhookSecret(), ClientID: app.GetClientID(), ClientSecret: app.GetClientSecret()}
	_, err = New(*c, secrets, transport)
	return secrets, app.GetHTMLURL() + "/installations/new", err
}

const callbackPath = "/auth/github/callback"

// A SignIn is one browser's OAuth flow with an App.
type SignIn struct {
	Web, Server string // URLs
	Secrets     forge.Credentials
	Verifier    string // PKCE
}

func (s SignIn) config() *oauth2.Config {
	return &oauth2.Config{ClientID: s.Secrets.ClientID, ClientSecret: s.Secrets.ClientSecret, RedirectURL: s.Server + callbackPath,
		Endpoint: oauth2.Endpoint{AuthURL: s.Web + "/login/oauth/authorize", TokenURL: s.Web + "/login/oauth/access_token", AuthStyle: oauth2.AuthStyleInParams}}
}

// URL returns GitHub's authorization page.
func (s SignIn) URL(state string) string {
	return s.config().AuthCodeURL(state, oauth2.S256ChallengeOption(s.Verifier))
}

// User redeems a code for the user's ID and verified email addresses, the primary one
// first. The user's token is not kept.
func (s SignIn) User(ctx context.Context, transport http.RoundTripper, code string) (id int64, emails []string, _ error) {
	token, err := s.config().Exchange(context.WithValue(ctx, oauth2.HTTPClient, forgehttp.Client(transport)), code, oauth2.VerifierOption(s.Verifier))
	if err != nil {
		refused := problem.New(api.Forbidden, "GitHub did not sign you in").WithHint("try again; see the server log for details")
		refused.Cause = err
		return 0, nil, refused
	}
	users := newAPI(s.Web, bearer{next: &forgehttp.Transport{Next: transport}, token: func(context.Context) (string, error) { return token.AccessToken, nil }}).Users
	user, _, err := users.Get(ctx, "")
	if err != nil {
		return 0, nil, describe(err)
	}
	all, err := list(func(o gh.ListOptions) ([]*gh.UserEmail, *gh.Response, error) { return users.ListEmails(ctx, &o) })
	for _, e := range all {
		if e.GetVerified() && e.GetPrimary() {
			emails = append([]string{e.GetEmail()}, emails...)
		} else if e.GetVerified() {
			emails = append(emails, e.GetEmail())
		}
	}
	return user.GetID(), emails, err
}
