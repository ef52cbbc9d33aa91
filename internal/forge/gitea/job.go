package gitea

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// jobLogin is the author of the comments that are written with a job's own token.
const jobLogin = "gitea-actions"

// A jobClient finds its account when it first needs it.
type jobClient struct{ client }

// NewJobClient returns a client for a CI job, without contacting Gitea.
func NewJobClient(a forge.JobAccess, transport http.RoundTripper) (forge.JobClient, error) {
	web := strings.TrimSuffix(a.API, "/api/v1")
	h := newHost(forge.Connection{URL: web}, forge.Credentials{Token: a.Token}, transport)
	return jobClient{client{host: h, repository: forge.Repository{Name: a.Repository, URL: web + "/" + a.Repository}}}, nil
}

func (c jobClient) IsPrivate(ctx context.Context) (bool, error) {
	var r repository
	err := c.callAPI(ctx, "GET", c.repositoryPath(""), nil, &r)
	return r.isPrivate(), err
}

func (c client) MergedBy(ctx context.Context, commit string) ([]int, error) {
	var p pullRequest
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/commits/%s/pull", commit), nil, &p); err != nil {
		return nil, forgehttp.IgnoreNotFound(err)
	}
	if !p.Merged {
		return nil, nil
	}
	return []int{p.Number}, nil
}

func (c jobClient) Comments(ctx context.Context, number int) ([]forge.Comment, error) {
	if c.connection.Account == "" {
		// Gitea may refuse to name the user of a job's own token.
		login, err := c.Account(ctx)
		if err := forgehttp.IgnoreRefusal(err); err != nil {
			return nil, err
		}
		c.connection.Account = cmp.Or(login, jobLogin)
	}
	return c.client.Comments(ctx, number)
}
