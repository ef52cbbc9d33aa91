// Package gitea implements the forge interfaces with a Gitea access token (docs/guides/forges.md#gitea).
package gitea

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

type host struct {
	forgehttp.Hub
	connection forge.Connection
	secrets    forge.Credentials
	api        forgehttp.JSONAPI
	oauth      forgehttp.OAuth
}

// New returns the host of a connection without contacting it.
func New(c forge.Connection, secrets forge.Credentials, transport http.RoundTripper) forge.Host {
	return newHost(c, secrets, transport)
}

func newHost(c forge.Connection, secrets forge.Credentials, transport http.RoundTripper) *host {
	header := http.Header{"Authorization": {"token " + secrets.Token}}
	api := forgehttp.JSONAPI{Product: "Gitea", HTTP: forgehttp.Client(&forgehttp.Transport{Next: transport}), Header: header, Token: secrets.Token}
	return &host{connection: c, secrets: secrets, api: api,
		Hub: forgehttp.Hub{WebhookSecret: secrets.WebhookSecret}, oauth: forgehttp.HubOAuth(c, secrets, transport, "read:user")}
}

type object = map[string]any

type user struct{ Login string }

type repository struct {
	ID            int64
	FullName      string `json:"full_name"`
	DefaultBranch string `json:"default_branch"`
	Private       bool
	Internal      bool // the repository is public, but its owner is private
}

func (r repository) isPrivate() bool { return r.Private || r.Internal }

// callAPI sends one request. Either of in and out may be nil.
func (h *host) callAPI(ctx context.Context, method, path string, in object, out any) error {
	_, err := h.exchange(ctx, method, path, in, out)
	return err
}

// exchange is [host.callAPI], and also returns the response's header.
func (h *host) exchange(ctx context.Context, method, path string, in object, out any) (http.Header, error) {
	return h.api.Call(ctx, method, h.connection.URL+"/api/v1"+path, in, out)
}

const pageSize = 50

// listAll reads until a page is empty, because the server's settings can shorten pages.
func listAll[T any](ctx context.Context, h *host, path string) ([]T, error) {
	return forgehttp.List(func(page int) (items []T, more bool, err error) {
		err = h.callAPI(ctx, "GET", fmt.Sprintf("%slimit=%d&page=%d", path, pageSize, page), nil, &items)
		return items, true, err
	})
}

// listCounted is [listAll] for pull requests and reviews, and saves the request for the empty page. Gitea
// counts these lists in full, whereas the count of some other lists, such as a timeline, is that of one page.
func listCounted[T any](ctx context.Context, h *host, path string) ([]T, error) {
	read := 0
	return forgehttp.List(func(page int) (items []T, more bool, err error) {
		header, err := h.exchange(ctx, "GET", fmt.Sprintf("%slimit=%d&page=%d", path, pageSize, page), nil, &items)
		read += len(items)
		return items, len(items) == pageSize || header.Get("X-Total-Count") != strconv.Itoa(read), err
	})
}

func (h *host) Account(ctx context.Context) (string, error) {
	var me user
	err := h.callAPI(ctx, "GET", "/user", nil, &me)
	return me.Login, err
}

func (h *host) Repositories(ctx context.Context) (all []forge.Repository, _ error) {
	found, err := listAll[repository](ctx, h, "/user/repos?")
	for _, r := range found {
		all = append(all, forge.Repository{Name: r.FullName, URL: h.connection.URL + "/" + r.FullName, RemoteID: r.ID})
	}
	return all, err
}

func (h *host) Event(header http.Header, body []byte) (forge.Event, error) {
	var p struct {
		Ref         string
		Repository  repository
		PullRequest struct{ Number int } `json:"pull_request"`
		Issue       struct{ Number int }
		Comment     struct{ User user }
		IsPull      bool `json:"is_pull"`
	}
	if err := json.Unmarshal(body, &p); err != nil {
		return forge.Event{}, err
	}
	e := forge.Event{Repository: p.Repository.ID}
	switch name := header.Get("X-Gitea-Event"); {
	case strings.HasPrefix(name, "pull_request"):
		e.Hint.PullRequest = p.PullRequest.Number
	case name == "issue_comment" && p.IsPull && p.Comment.User.Login != h.connection.Account:
		e.Hint.PullRequest = p.Issue.Number
	case name == "issue_comment" && p.Comment.User.Login != h.connection.Account:
		e.Hint.Issue = p.Issue.Number
	case name == "push":
		e.Hint.OtherRef = p.Ref != "refs/heads/"+p.Repository.DefaultBranch
	default:
		e = forge.Event{}
	}
	return e, nil
}
