package github

import (
	"context"
	"net/http"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// queryGraphQL sends a GraphQL query and decodes its data. subject names the data in errors.
func (c *Client) queryGraphQL(ctx context.Context, client *gh.Client, subject, query string, variables map[string]any, data any) error {
	response := struct {
		Data   any
		Errors []struct{ Message string }
	}{Data: data}
	address, _ := apiURL(c.app.connection.URL)
	request, err := client.NewRequest(ctx, http.MethodPost, strings.TrimSuffix(address, "v3/")+"graphql", map[string]any{"query": query, "variables": variables})
	if err == nil {
		_, err = client.Do(request, &response)
	}
	if len(response.Errors) > 0 {
		return problem.New(api.Unavailable, "GitHub did not list %s: %.300s", subject, response.Errors[0].Message)
	}
	return describeError(err)
}
