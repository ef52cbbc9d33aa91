package gitlab

import (
	"context"
	"net/http"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// A jobClient finds its account when it first needs it.
type jobClient struct{ client }

// NewJobClient returns a client for a CI job, without contacting GitLab.
func NewJobClient(a forge.JobAccess, transport http.RoundTripper) (forge.JobClient, error) {
	web := strings.TrimSuffix(a.API, "/api/v4")
	h, err := newHost(forge.Connection{URL: web}, forge.Credentials{Token: a.Token}, transport)
	if err != nil {
		return nil, err
	}
	repository := forge.Repository{Name: a.Repository, URL: web + "/" + a.Repository}
	return jobClient{client{host: h, repository: repository, project: a.Repository}}, nil
}

func (c jobClient) IsPrivate(ctx context.Context) (bool, error) {
	p, err := c.readProject(ctx)
	return err == nil && isPrivate(p), err
}

func (c client) MergedBy(ctx context.Context, commit string) (numbers []int, _ error) {
	found, res, err := c.api.Commits.ListMergeRequestsByCommit(c.project, commit, gl.WithContext(ctx))
	for _, m := range found {
		if m.State == "merged" {
			numbers = append(numbers, int(m.IID))
		}
	}
	return numbers, forgehttp.IgnoreNotFound(c.convertError(res, err))
}

func (c jobClient) Comments(ctx context.Context, number int) ([]forge.Comment, error) {
	if c.connection.Account == "" {
		login, err := c.Account(ctx)
		if err != nil {
			return nil, err
		}
		c.connection.Account = login
	}
	return c.client.Comments(ctx, number)
}
