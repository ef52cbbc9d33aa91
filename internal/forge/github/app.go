// Package github implements the forge interfaces as a GitHub App (docs/guides/forges.md#github).
package github

import (
	"context"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"
	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

// apiVersion is the version of GitHub's REST API. It is pinned because the next version has no merge_commit_sha.
const apiVersion = "2022-11-28"

// apiURL returns the API address for a web address, and whether GitHub hosts it.
func apiURL(web string) (address string, hosted bool) {
	if (forge.Connection{URL: web}).IsEnterpriseServer() {
		return web + "/api/v3/", false
	}
	return "https://api." + strings.TrimPrefix(web, "https://") + "/", true
}

// An App is a [forge.Host].
type App struct {
	forgehttp.Hub
	connection forge.Connection
	key        *rsa.PrivateKey
	transport  http.RoundTripper
	oauth      forgehttp.OAuth
	self       *gh.Client // authenticated as the App
	quotas     sync.Map   // *forgehttp.Transport by installation
	tokens     sync.Map   // *gh.InstallationToken by installation and scope
}

// New returns the App of a connection without contacting GitHub.
func New(c forge.Connection, secrets forge.Credentials, transport http.RoundTripper) (*App, error) {
	key, err := jwt.ParseRSAPrivateKeyFromPEM([]byte(secrets.PrivateKey))
	if err != nil {
		return nil, problem.New(api.Invalid, "invalid private key: must be an RSA key in PEM format").WithHint("generate one on the App's settings page")
	}
	a := &App{connection: c, key: key, transport: transport, oauth: forgehttp.HubOAuth(c, secrets, transport), Hub: forgehttp.Hub{WebhookSecret: secrets.WebhookSecret}}
	a.self = newAPI(c.URL, bearer{next: &forgehttp.Transport{Next: transport}, token: a.signJWT})
	return a, nil
}

func (a *App) signJWT(context.Context) (string, error) {
	issued := time.Now().Add(-time.Minute) // allows for clock skew
	return jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.RegisteredClaims{Issuer: strconv.FormatInt(a.connection.AppID, 10),
		IssuedAt: jwt.NewNumericDate(issued), ExpiresAt: jwt.NewNumericDate(issued.Add(9 * time.Minute))}).SignedString(a.key)
}

// A bearer authenticates requests. Both functions are optional.
type bearer struct {
	next     http.RoundTripper
	token    func(context.Context) (string, error)
	rejected func()
}

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("X-GitHub-Api-Version", apiVersion)
	if b.token != nil {
		token, err := b.token(r.Context())
		if err != nil {
			return nil, err
		}
		r.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := b.next.RoundTrip(r)
	if err == nil && res.StatusCode == http.StatusUnauthorized && b.rejected != nil {
		b.rejected()
	}
	return res, err
}

func newAPI(web string, b bearer) *gh.Client {
	address, _ := apiURL(web)
	client, err := newAPIAt(address, b)
	if err != nil {
		panic(err) // the URL was validated before it was stored
	}
	return client
}

func newAPIAt(address string, b bearer) (*gh.Client, error) {
	return gh.NewClient(gh.WithHTTPClient(forgehttp.Client(b)), gh.WithURLs(&address, nil), gh.WithUserAgent("assize"), gh.WithDisableRateLimitCheck())
}

// The minimum remaining lifetime for reusing a cached token. ETags are valid for only one token, so a token for the API
// is reused for as long as clock skew allows.
const (
	gitTokenLife = 20 * time.Minute
	apiTokenLife = 5 * time.Minute
)

// gitToken returns an installation token for Git that is limited to scope.
func (a *App) gitToken(ctx context.Context, installation int64, scope gh.InstallationTokenOptions) (string, error) {
	return a.tokenValidFor(ctx, installation, scope, gitTokenLife)
}

func (a *App) tokenValidFor(ctx context.Context, installation int64, scope gh.InstallationTokenOptions, life time.Duration) (string, error) {
	key, err := json.Marshal([]any{installation, scope})
	if err != nil {
		return "", err
	}
	stored, _ := a.tokens.Load(string(key))
	if t, ok := stored.(*gh.InstallationToken); ok && time.Until(t.GetExpiresAt().Time) > life {
		return t.GetToken(), nil
	}
	t, _, err := a.self.Apps.CreateInstallationToken(ctx, installation, &scope)
	if err = describeError(err); errors.Is(err, forge.ErrNotFound) {
		// Do not return ErrNotFound for an uninstalled App: callers would conclude that their pull request is gone.
		err = problem.New(api.Refused, "the GitHub App %s is no longer installed", a.connection.Account).WithHint("install it, then run: assize forge sync")
	}
	if err != nil {
		return "", err
	}
	a.tokens.Store(string(key), t)
	return t.GetToken(), nil
}

func (a *App) installationClient(id int64, scope gh.InstallationTokenOptions) *gh.Client {
	quota := &forgehttp.Transport{Next: a.transport}
	if _, hosted := apiURL(a.connection.URL); hosted {
		// Keep the secondary limits only of GitHub-hosted APIs; Enterprise Server has none by default.
		quota.Pace = time.Second
		quota.HourlyPosts = 500
	}
	shared, _ := a.quotas.LoadOrStore(id, quota)
	return newAPI(a.connection.URL, bearer{next: shared.(*forgehttp.Transport), rejected: a.tokens.Clear,
		token: func(ctx context.Context) (string, error) { return a.tokenValidFor(ctx, id, scope, apiTokenLife) }})
}

// Account implements [forge.Host].
func (a *App) Account(ctx context.Context) (string, error) {
	app, _, err := a.self.Apps.Get(ctx, "")
	return app.GetSlug(), describeError(err)
}

// Repositories implements [forge.Host]. It omits suspended installations.
func (a *App) Repositories(ctx context.Context) (all []forge.Repository, _ error) {
	installations, err := listAll(func(o gh.ListOptions) ([]*gh.Installation, *gh.Response, error) {
		return a.self.Apps.ListInstallations(ctx, &o)
	})
	for _, i := range installations {
		if i.SuspendedAt != nil {
			continue
		}
		client := a.installationClient(i.GetID(), gh.InstallationTokenOptions{Permissions: &gh.InstallationPermissions{Metadata: new("read")}})
		found, err := listAll(func(o gh.ListOptions) ([]*gh.Repository, *gh.Response, error) {
			page, res, err := client.Apps.ListRepos(ctx, &o)
			return page.GetRepositories(), res, err
		})
		if err != nil {
			return nil, err
		}
		for _, r := range found {
			all = append(all, forge.Repository{Name: r.GetFullName(), URL: a.connection.URL + "/" + r.GetFullName(), RemoteID: r.GetID(), Installation: i.GetID()})
		}
	}
	return all, err
}

// Subscribe implements [forge.Host]. The App's one webhook covers all its repositories. Several servers can share
// an App, so the webhook is changed only if it has this server's former address.
func (a *App) Subscribe(ctx context.Context, _ forge.Repository, server, former string) (forge.Webhook, error) {
	if former == "" || former == server || !AcceptsWebhook(a.connection, server) {
		return forge.Webhook{}, nil
	}
	config, _, err := a.self.Apps.GetHookConfig(ctx)
	if err != nil || config.GetURL() != former+webhookPath {
		return forge.Webhook{}, forgehttp.IgnoreNotFound(describeError(err)) // an App need not have a webhook
	}
	_, _, err = a.self.Apps.UpdateHookConfig(ctx, gh.HookConfig{URL: new(server + webhookPath)})
	return forge.Webhook{URL: server + webhookPath, Changed: true}, describeError(err)
}

// listAll reads all pages of a list. It ignores Link headers, because the cached header of a full page does not link to
// a page that was added later.
func listAll[T any](page func(gh.ListOptions) ([]T, *gh.Response, error)) ([]T, error) {
	const size = 100
	return forgehttp.List(func(number int) ([]T, bool, error) {
		items, _, err := page(gh.ListOptions{Page: number, PerPage: size})
		return items, len(items) == size, describeError(err)
	})
}

// describeError converts an error of go-github to one for users.
func describeError(err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*gh.RedirectionError](err); ok {
		return forgehttp.Refusal("GitHub", e.Response.Request, e.StatusCode, "moved")
	}
	if e, ok := errors.AsType[*gh.ErrorResponse](err); ok {
		for _, detail := range e.Errors {
			e.Message += fmt.Sprintf("; %s %s", detail.Field, detail.Message)
		}
		return forgehttp.Refusal("GitHub", e.Response.Request, e.Response.StatusCode, e.Message)
	}
	return forgehttp.Unreachable("GitHub", err)
}
