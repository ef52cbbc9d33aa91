// Package gitlab implements the forge interfaces with a GitLab access token (docs/guides/forges.md#gitlab).
package gitlab

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	gl "gitlab.com/gitlab-org/api/client-go/v3"
	"golang.org/x/oauth2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

const product = "GitLab"

// Kind returns the package's registration.
func Kind() forge.Kind {
	return forge.Kind{
		Name: forge.GitLab, Product: product, DefaultURL: forge.GitLabURL, NewAuthor: newAuthor, Provider: describeProvider,
		NewHost: func(c forge.Connection, secrets forge.Credentials, transport http.RoundTripper) (forge.Host, error) {
			return newHost(c, secrets, transport)
		},
	}
}

func describeProvider(web string) forge.Provider {
	p := forge.Provider{ID: "gitlab_community_edition", Name: "GitLab Community Edition", API: web + "/api/v4"}
	if web == forge.GitLabURL {
		p.ID, p.Name = "gitlab_hosted", product
	}
	return p
}

type host struct {
	forgehttp.OAuth
	connection forge.Connection
	api        *gl.Client

	userIDs         memory[string, int64] // by login, which may since have passed to another user
	approvedCommits memory[approvalKey, string]
	files           memory[fileKey, bool] // whether a commit has a file
}

func newHost(c forge.Connection, secrets forge.Credentials, transport http.RoundTripper) (*host, error) {
	// GitLab accepts every kind of access token as an OAuth bearer token.
	token := gl.OAuthTokenSource{TokenSource: oauth2.StaticTokenSource(&oauth2.Token{AccessToken: secrets.Token})}
	client, err := gl.NewAuthSourceClient(token, gl.WithBaseURL(c.URL+"/api/v4"), gl.WithUserAgent("assize"), gl.WithoutRetries(),
		gl.WithCustomLimiter(noLimiter{}), gl.WithHTTPClient(forgehttp.Client(&forgehttp.Transport{Next: transport})))
	oauth := forgehttp.OAuth{AuthURL: c.URL + "/oauth/authorize", TokenURL: c.URL + "/oauth/token", Secrets: secrets, Scopes: []string{"read_user"}, Transport: transport}
	return &host{OAuth: oauth, connection: c, api: client}, err
}

// noLimiter replaces the library's limiter, whose one queue would let a busy repository delay all others. The transport
// keeps the limits instead.
type noLimiter struct{}

func (noLimiter) Wait(context.Context) error { return nil }

// convertError converts the response and error that a call of the GitLab client returns to an error for users.
func (h *host) convertError(res *gl.Response, err error) error {
	if refused, ok := errors.AsType[*gl.ErrorResponse](err); ok && res != nil {
		return forgehttp.Refusal(product, res.Request, res.StatusCode, strings.ReplaceAll(refused.Message, h.Secrets.Token, "(token)"))
	} else if err != nil {
		return forgehttp.Unreachable(product, err)
	}
	return nil
}

// listAll reads all pages of a list. It always requests the page after a full one, because a 304 response need not name
// the next page. A short page need not be the last either: GitLab removes hidden notes after it has paginated them.
func listAll[T any](h *host, read func(gl.ListOptions) ([]T, *gl.Response, error)) ([]T, error) {
	const size = 100
	return forgehttp.List(func(page int) ([]T, bool, error) {
		items, res, err := read(gl.ListOptions{Page: int64(page), PerPage: size})
		if err != nil {
			return nil, false, h.convertError(res, err)
		}
		return items, res.NextPage != 0 || len(items) == size, nil
	})
}

func timeOf(t *time.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return *t
}

func loginOf(u *gl.BasicUser) string {
	if u == nil {
		return ""
	}
	return u.Username
}

func (h *host) Account(ctx context.Context) (string, error) {
	me, res, err := h.api.Users.CurrentUser(gl.WithContext(ctx))
	if err != nil {
		return "", h.convertError(res, err)
	}
	return me.Username, nil
}

func (h *host) Repositories(ctx context.Context) (all []forge.Repository, _ error) {
	found, err := listAll(h, func(page gl.ListOptions) ([]*gl.Project, *gl.Response, error) {
		return h.api.Projects.ListProjects(&gl.ListProjectsOptions{ListOptions: page, Simple: new(true), MinAccessLevel: new(gl.ReporterPermissions),
			OrderBy: new("id"), Sort: new("asc")}, gl.WithContext(ctx))
	})
	for _, p := range found {
		all = append(all, forge.Repository{Name: p.PathWithNamespace, URL: h.connection.URL + "/" + p.PathWithNamespace, RemoteID: p.ID})
	}
	return all, err
}

func (h *host) SignedInUser(ctx context.Context, flow forge.SignInFlow, code string) (forge.User, error) {
	token, err := h.RedeemCode(ctx, flow, code)
	if err != nil {
		return forge.User{}, err
	}
	visitor, err := newHost(h.connection, forge.Credentials{Token: token}, h.Transport)
	if err != nil {
		return forge.User{}, err
	}
	me, res, err := visitor.api.Users.CurrentUser(gl.WithContext(ctx))
	if err != nil {
		return forge.User{}, visitor.convertError(res, err)
	}

	emails, err := listAll(visitor, func(page gl.ListOptions) ([]*gl.Email, *gl.Response, error) {
		return visitor.api.Users.ListEmails(gl.WithContext(ctx), gl.WithOffsetPaginationParameters(page.Page))
	})
	u := forge.User{ID: me.ID, Login: me.Username, Alias: h.connection.AliasOf(me.Username)}
	emails = slices.DeleteFunc(emails, func(e *gl.Email) bool { return e.Email == me.Email })
	for _, e := range append(emails, &gl.Email{Email: me.Email, ConfirmedAt: me.ConfirmedAt}) {
		if e.ConfirmedAt != nil {
			u.Emails = append(u.Emails, forge.Email{Address: e.Email, Primary: e.Email == me.Email, Verified: !h.connection.MayNotConfirmEmails()})
		}
	}
	return u, err
}

// explainRole adds the likely cause to a refusal.
func (h *host) explainRole(err error) error {
	if err != nil && problem.Code(err) == api.Refused {
		return problem.New(api.Refused, "%s", err.Error()).WithHint("%s must be a Maintainer with the token scope api, and GitLab must allow requests to this server; see docs/guides/forges.md#gitlab", h.connection.Account)
	}
	return err
}
