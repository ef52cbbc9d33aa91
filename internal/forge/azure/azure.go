// Package azure lets a CI job comment on the pull requests of Azure Repos (docs/guides/azure-pipelines.md).
package azure

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/forge/markup"
	"github.com/assize-iac/assize/internal/support/problem"
)

const product = "Azure DevOps"

type object = map[string]any

type client struct {
	api          forgehttp.JSONAPI
	organisation string // the URL of the organization or collection
	repository   string // the URL of the repository in the API
	identity     string // the ID of the token's identity, once it is known
}

// NewJobClient returns a client for a CI job, without contacting Azure DevOps. The API's address is that of the
// organization, and the repository is PROJECT/NAME.
func NewJobClient(a forge.JobAccess, transport http.RoundTripper) (forge.JobClient, error) {
	project, name, _ := strings.Cut(a.Repository, "/")
	if project == "" || name == "" || strings.Contains(name, "/") {
		return nil, problem.New(api.Invalid, "invalid repository %.100q: must be PROJECT/NAME", a.Repository).
			WithHint("give the organization in --api-url, as in https://dev.azure.com/ORGANIZATION")
	}
	// Without the second field, a wrong token gets a sign-in page in place of an error.
	header := http.Header{"Authorization": {formatAuthorization(a.Token)}, "X-Tfs-Fedauthredirect": {"Suppress"}}
	return &client{
		api:          forgehttp.JSONAPI{Product: product, HTTP: forgehttp.Client(&forgehttp.Transport{Next: transport}), Header: header, Token: a.Token},
		organisation: a.API,
		repository:   a.API + "/" + url.PathEscape(project) + "/_apis/git/repositories/" + url.PathEscape(name),
	}, nil
}

// formatAuthorization sends a job's token, which is a JWT, as a bearer token, and a personal access token as a password.
func formatAuthorization(token string) string {
	if strings.Contains(token, ".") {
		return "Bearer " + token
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(":"+token))
}

func (c *client) call(ctx context.Context, method, path string, in object, out any) error {
	_, err := c.api.Call(ctx, method, c.repository+path+"?api-version=7.1", in, out)
	return err
}

// IsPrivate reads the visibility of the project, because a repository has none of its own.
func (c *client) IsPrivate(ctx context.Context) (bool, error) {
	var r struct{ Project struct{ Visibility string } }
	err := c.call(ctx, http.MethodGet, "", nil, &r)
	return r.Project.Visibility == "private" || r.Project.Visibility == "organization", err
}

type pullRequest struct {
	PullRequestID         int
	Status                string
	LastMergeSourceCommit struct{ CommitID string }
}

func (p pullRequest) isMerged() bool { return p.Status == "completed" }

func (c *client) PullRequest(ctx context.Context, number int) (forge.PullRequest, error) {
	var p pullRequest
	err := c.call(ctx, http.MethodGet, fmt.Sprintf("/pullrequests/%d", number), nil, &p)
	return forge.PullRequest{Number: p.PullRequestID, Head: p.LastMergeSourceCommit.CommitID, Open: p.Status == "active", Merged: p.isMerged()}, err
}

func (c *client) MergedBy(ctx context.Context, commit string) (numbers []int, _ error) {
	query := object{"queries": []object{{"type": "lastMergeCommit", "items": []string{commit}}}}
	var found struct{ Results []map[string][]pullRequest }
	if err := c.call(ctx, http.MethodPost, "/pullrequestquery", query, &found); err != nil {
		return nil, err
	}
	for _, result := range found.Results {
		for _, p := range result[commit] {
			if p.isMerged() {
				numbers = append(numbers, p.PullRequestID)
			}
		}
	}
	return numbers, nil
}

type thread struct {
	ID        int64
	IsDeleted bool
	Comments  []struct {
		ID                   int64
		Content, CommentType string
		IsDeleted            bool
		Author               struct{ ID, DisplayName string }
	}
}

// A comment's ID is unique only in its thread, so the ID of a [forge.Comment] has that of the thread in its upper half.
const threadShift = 32

func (t thread) commentID(index int) int64 { return t.ID<<threadShift | t.Comments[index].ID }

func threadsPath(number int) string { return fmt.Sprintf("/pullRequests/%d/threads", number) }

func (c *client) findIdentity(ctx context.Context) error {
	if c.identity != "" {
		return nil
	}
	var connection struct{ AuthenticatedUser struct{ ID string } }
	if _, err := c.api.Call(ctx, http.MethodGet, c.organisation+"/_apis/connectionData", nil, &connection); err != nil {
		return err
	}
	if connection.AuthenticatedUser.ID == "" {
		return problem.New(api.Refused, "%s did not name the token's identity", product)
	}
	c.identity = connection.AuthenticatedUser.ID
	return nil
}

func (c *client) Comments(ctx context.Context, number int) (all []forge.Comment, _ error) {
	if err := c.findIdentity(ctx); err != nil {
		return nil, err
	}
	var threads struct{ Value []thread } // the list has no pages
	if err := c.call(ctx, http.MethodGet, threadsPath(number), nil, &threads); err != nil {
		return nil, err
	}
	for _, t := range threads.Value {
		for i, m := range t.Comments {
			if !t.IsDeleted && !m.IsDeleted && m.CommentType != "system" {
				all = append(all, forge.Comment{ID: t.commentID(i), Author: m.Author.DisplayName, Body: m.Content, Own: m.Author.ID == c.identity})
			}
		}
	}
	return all, nil
}

// CreateComment starts a closed thread, because a branch policy can block the merge while a thread is active.
func (c *client) CreateComment(ctx context.Context, number int, body string) (int64, error) {
	comment := object{"parentCommentId": 0, "commentType": "text", "content": markup.WithoutAlerts(body)}
	var created thread
	if err := c.call(ctx, http.MethodPost, threadsPath(number), object{"status": "closed", "comments": []object{comment}}, &created); err != nil {
		return 0, err
	}
	if len(created.Comments) == 0 {
		return 0, problem.New(api.Unavailable, "%s created a thread without its comment", product)
	}
	return created.commentID(0), nil
}

func (c *client) EditComment(ctx context.Context, number int, id int64, body string) error {
	path := fmt.Sprintf("%s/%d/comments/%d", threadsPath(number), id>>threadShift, id&(1<<threadShift-1))
	return c.call(ctx, http.MethodPatch, path, object{"content": markup.WithoutAlerts(body)}, nil)
}
