package github

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// jobLogin is the author of the comments that are written with a job's own token.
const jobLogin = "github-actions[bot]"

// A jobClient uses the methods of a [Client] that need no App.
type jobClient struct {
	*Client
	login string // the token's user, once it is known
}

// NewJobClient returns a client for a CI job, without contacting GitHub.
func NewJobClient(a forge.JobAccess, transport http.RoundTripper) (forge.JobClient, error) {
	token := func(context.Context) (string, error) { return a.Token, nil }
	rest, err := newAPIAt(a.API+"/", bearer{next: &forgehttp.Transport{Next: transport}, token: token})
	if err != nil {
		return nil, err
	}
	owner, name, _ := strings.Cut(a.Repository, "/")
	return &jobClient{Client: &Client{app: &App{}, owner: owner, name: name, rest: rest}}, nil
}

func (c *jobClient) IsPrivate(ctx context.Context) (bool, error) {
	r, _, err := c.rest.Repositories.Get(ctx, c.owner, c.name)
	return r.GetPrivate(), describeError(err)
}

// MergedBy implements [forge.Client].
func (c *Client) MergedBy(ctx context.Context, commit string) (numbers []int, _ error) {
	found, err := listAll(func(o gh.ListOptions) ([]*gh.PullRequest, *gh.Response, error) {
		return c.rest.PullRequests.ListPullRequestsWithCommit(ctx, c.owner, c.name, commit, &o)
	})
	for _, p := range found {
		if p.MergedAt != nil {
			numbers = append(numbers, p.GetNumber())
		}
	}
	return numbers, forgehttp.IgnoreNotFound(err)
}

func (c *jobClient) Comments(ctx context.Context, number int) ([]forge.Comment, error) {
	if c.login == "" {
		// GitHub refuses to name the user of a job's or an App's token.
		me, _, err := c.rest.Users.Get(ctx, "")
		if err := forgehttp.IgnoreRefusal(describeError(err)); err != nil {
			return nil, err
		}
		c.login = cmp.Or(me.GetLogin(), jobLogin)
	}

	comments, err := c.Client.Comments(ctx, number)
	for i, m := range comments {
		comments[i].Own = m.Author == c.login
		comments[i].MayBeOwn = c.login == jobLogin && c.MayBeBot(m.Author)
	}
	return comments, err
}
