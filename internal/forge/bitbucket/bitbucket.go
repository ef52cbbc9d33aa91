// Package bitbucket lets a CI job comment on the pull requests of Bitbucket Cloud (docs/guides/bitbucket-pipelines.md).
package bitbucket

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

const (
	pageSize       = 50 // the most that the list of pull requests allows
	mergedPagesMax = 10
)

type object = map[string]any

type client struct {
	api        forgehttp.JSONAPI
	repository string // the URL of the repository in the API
	signer     signer

	merged      []pullRequest // from the pages that have been read
	mergedPages int
	hasAll      bool // merged has the last page
}

// NewJobClient returns a client for a CI job, without contacting Bitbucket. The token is an access token, or
// EMAIL:TOKEN for a user's API token.
func NewJobClient(a forge.JobAccess, transport http.RoundTripper) (forge.JobClient, error) {
	authorization := "Bearer " + a.Token
	if strings.Contains(a.Token, ":") {
		authorization = "Basic " + base64.StdEncoding.EncodeToString([]byte(a.Token))
	}
	header := http.Header{"Authorization": {authorization}}
	return &client{
		api:        forgehttp.JSONAPI{Product: "Bitbucket", HTTP: forgehttp.Client(&forgehttp.Transport{Next: transport}), Header: header, Token: a.Token},
		repository: a.API + "/repositories/" + a.Repository,
		signer:     signer{token: a.Token, repository: strings.ToLower(a.Repository)},
	}, nil
}

func (c *client) call(ctx context.Context, method, path string, in object, out any) error {
	_, err := c.api.Call(ctx, method, c.repository+path, in, out)
	return err
}

func (c *client) IsPrivate(ctx context.Context) (bool, error) {
	var r struct {
		IsPrivate bool `json:"is_private"`
	}
	err := c.call(ctx, http.MethodGet, "", nil, &r)
	return r.IsPrivate, err
}

// A page is a part of a list. Its link to the next one is not followed, so that the token goes to no other address.
type page[T any] struct {
	Values []T
	Next   string
}

// The hashes of a pullRequest are abbreviated.
type pullRequest struct {
	ID          int
	State       string
	Source      struct{ Commit struct{ Hash string } }
	MergeCommit struct{ Hash string } `json:"merge_commit"`
}

func (c *client) PullRequest(ctx context.Context, number int) (forge.PullRequest, error) {
	var p pullRequest
	err := c.call(ctx, http.MethodGet, fmt.Sprintf("/pullrequests/%d", number), nil, &p)
	return forge.PullRequest{Number: p.ID, Head: p.Source.Commit.Hash, Open: p.State == "OPEN", Merged: p.State == "MERGED"}, err
}

// MergedBy searches the most recently updated pull requests, and reads each page once. Bitbucket's own search by commit
// works only after someone has used it in a browser, and a request for each commit could use up the hourly limit.
func (c *client) MergedBy(ctx context.Context, commit string) ([]int, error) {
	for {
		for _, p := range c.merged {
			if forge.IsCommit(commit, p.MergeCommit.Hash) {
				return []int{p.ID}, nil
			}
		}
		if c.hasAll || c.mergedPages == mergedPagesMax {
			return nil, nil
		}

		var found page[pullRequest]
		path := fmt.Sprintf("/pullrequests?state=MERGED&sort=-updated_on&pagelen=%d&page=%d", pageSize, c.mergedPages+1)
		if err := c.call(ctx, http.MethodGet, path, nil, &found); err != nil {
			return nil, err
		}
		c.merged = append(c.merged, found.Values...)
		c.mergedPages++
		c.hasAll = found.Next == ""
	}
}

type comment struct {
	ID      int64
	Deleted bool
	Content struct{ Raw string }
	User    struct {
		UUID string
		Name string `json:"display_name"`
	}
}

func commentsPath(number int) string { return fmt.Sprintf("/pullrequests/%d/comments", number) }

// Comments recognises the token's own comments by their signatures, because Bitbucket does not name the user of an
// access token. Anyone can copy a signed comment, so only the author of the first one counts.
func (c *client) Comments(ctx context.Context, number int) (all []forge.Comment, _ error) {
	found, err := forgehttp.List(func(n int) ([]comment, bool, error) {
		var p page[comment]
		err := c.call(ctx, http.MethodGet, fmt.Sprintf("%s?pagelen=%d&page=%d", commentsPath(number), pageSize, n), nil, &p)
		return p.Values, p.Next != "", err
	})
	var self string
	for _, m := range found {
		if m.Deleted {
			continue
		}
		body, signed := c.signer.decode(number, m.Content.Raw)
		if signed && self == "" {
			self = m.User.UUID
		}
		all = append(all, forge.Comment{ID: m.ID, Author: m.User.Name, Body: body, Own: signed && m.User.UUID == self})
	}
	return all, err
}

func (c *client) formatComment(number int, body string) object {
	return object{"content": object{"raw": c.signer.encode(number, body)}}
}

func (c *client) CreateComment(ctx context.Context, number int, body string) (int64, error) {
	var created comment
	err := c.call(ctx, http.MethodPost, commentsPath(number), c.formatComment(number, body), &created)
	return created.ID, err
}

func (c *client) EditComment(ctx context.Context, number int, id int64, body string) error {
	return c.call(ctx, http.MethodPut, fmt.Sprintf("%s/%d", commentsPath(number), id), c.formatComment(number, body), nil)
}
