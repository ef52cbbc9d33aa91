package github

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

// webhookPath receives the events of all Apps.
const webhookPath = "/webhooks/github"

// AcceptsWebhook reports whether GitHub lets an App send webhooks to the server at that URL.
func AcceptsWebhook(c forge.Connection, server string) bool {
	u, err := url.Parse(server)
	if err != nil {
		return false
	}
	host := strings.ToLower(u.Hostname())
	address, _ := netip.ParseAddr(host) // a host name gives the zero address, which is not loopback or private
	local := host == "localhost" || strings.HasSuffix(host, ".localhost") || address.IsLoopback()
	return !local && (c.IsEnterpriseServer() || !address.IsPrivate())
}

// Manifest describes the private App of the server at that URL.
func Manifest(c forge.Connection, server string) map[string]any {
	permissions := map[string]string{"actions": "write", "checks": "write", "contents": "write", "issues": "write",
		"members": "read", "merge_queues": "read", "metadata": "read", "pull_requests": "write", "statuses": "read"}
	if c.SignIn {
		permissions["emails"] = "read"
	}
	manifest := map[string]any{
		// An App's name must be unique. GitHub lets the user change this suggestion.
		"name":                "assize-" + strings.ToLower(rand.Text()[:6]),
		"url":                 server,
		"public":              false,
		"redirect_url":        server + "/setup/callback",
		"setup_url":           server + "/setup/installed",
		"callback_urls":       []string{server + forge.CallbackPath(forge.GitHub)},
		"default_permissions": permissions,
	}
	if AcceptsWebhook(c, server) {
		manifest["hook_attributes"] = map[string]string{"url": server + webhookPath}
		manifest["default_events"] = []string{"issue_comment", "merge_group", "pull_request", "pull_request_review", "push", "repository"}
	}
	return manifest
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
		// Drop the URL from the error, because it contains the manifest code, which is still valid.
		return forge.Credentials{}, "", describeError(failed.Err)
	}
	if err != nil || app.GetPEM() == "" {
		return forge.Credentials{}, "", problem.New(api.Refused, "GitHub did not return the App's credentials").WithHint("reload this page, or start again at /setup")
	}
	c.AppID, c.Account = app.GetID(), app.GetSlug()
	// An App without a webhook gets no webhook secret. Use a random secret then, because anyone could sign events with
	// an empty one.
	webhookSecret := cmp.Or(app.GetWebhookSecret(), rand.Text())
	secrets := forge.Credentials{PrivateKey: app.GetPEM(), WebhookSecret: webhookSecret, ClientID: app.GetClientID(), ClientSecret: app.GetClientSecret()}
	_, err = New(*c, secrets, transport)
	return secrets, app.GetHTMLURL() + "/installations/new", err
}

// SignInURL implements [forge.IdentityProvider].
func (a *App) SignInURL(flow forge.SignInFlow, state string) string {
	return a.oauth.SignInURL(flow, state)
}

// SignedInUser implements [forge.IdentityProvider].
func (a *App) SignedInUser(ctx context.Context, flow forge.SignInFlow, code string) (forge.User, error) {
	token, err := a.oauth.RedeemCode(ctx, flow, code)
	if err != nil {
		return forge.User{}, err
	}
	visitor := bearer{next: &forgehttp.Transport{Next: a.transport}, token: func(context.Context) (string, error) { return token, nil }}
	users := newAPI(a.connection.URL, visitor).Users
	account, _, err := users.Get(ctx, "")
	if err != nil {
		return forge.User{}, describeError(err)
	}
	emails, err := listAll(func(o gh.ListOptions) ([]*gh.UserEmail, *gh.Response, error) { return users.ListEmails(ctx, &o) })
	user := forge.User{ID: account.GetID(), Login: account.GetLogin()}
	for _, e := range emails {
		user.Emails = append(user.Emails, forge.Email{Address: e.GetEmail(), Primary: e.GetPrimary(), Verified: e.GetVerified()})
	}
	return user, err
}
