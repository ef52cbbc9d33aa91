package gitea

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
)

type client struct {
	*host
	repository forge.Repository
}

func (h *host) Client(r forge.Repository) forge.Client { return client{h, r} }

func (client) Kind() string { return forge.Gitea }

func (c client) repositoryPath(format string, args ...any) string {
	return "/repos/" + c.repository.Name + fmt.Sprintf(format, args...)
}

func (c client) Remote(ctx context.Context) (forge.Remote, error) {
	var r repository
	if err := c.callAPI(ctx, "GET", c.repositoryPath(""), nil, &r); err != nil {
		return forge.Remote{}, err
	}
	if r.ID != c.repository.RemoteID {
		return forge.Remote{}, forgehttp.Replaced(c.repository)
	}
	// Gitea's LFS routes accept an access token only as a password.
	basic := base64.StdEncoding.EncodeToString([]byte(c.connection.Account + ":" + c.secrets.Token))
	return forge.Remote{URL: c.repository.URL + ".git", Authorization: "Basic " + basic, DefaultBranch: r.DefaultBranch, Private: r.isPrivate()}, nil
}

type pullRequest struct {
	Number                   int
	Title, State             string
	Draft, Mergeable, Merged bool
	User                     user
	Head, Base               struct {
		Label, Ref, SHA string
		Repo            repository
	}
	MergedBy    user      `json:"merged_by"`
	MergedAt    time.Time `json:"merged_at"`
	MergeCommit string    `json:"merge_commit_sha"`
	Updated     time.Time `json:"updated_at"`
}

func (c client) convertPullRequest(p pullRequest) forge.PullRequest {
	// Treat a pull request without a branch like a fork's: any reader can open one by pushing to refs/for/ (AGit).
	fork := p.Head.Repo.ID != c.repository.RemoteID || p.Head.Label == ""
	return forge.PullRequest{Number: p.Number, Title: p.Title, URL: fmt.Sprintf("%s/pulls/%d", c.repository.URL, p.Number), Author: p.User.Login,
		Head: p.Head.SHA, Branch: p.Head.Label, Base: p.Base.Ref, Open: p.State == "open", Draft: p.Draft, Fork: fork, Mergeable: &p.Mergeable,
		Merged: p.Merged, MergedBy: p.MergedBy.Login, MergedAt: p.MergedAt, MergeCommit: p.MergeCommit, Updated: p.Updated}
}

// PullRequest rereads an apparent conflict: Gitea reports one while it is still checking.
func (c client) PullRequest(ctx context.Context, number int) (forge.PullRequest, error) {
	for pause := 250 * time.Millisecond; ; pause *= 2 {
		var p pullRequest
		err := c.callAPI(ctx, "GET", c.repositoryPath("/pulls/%d", number), nil, &p)
		if err != nil || p.Mergeable || p.Draft || p.State != "open" || pause > 2*time.Second {
			return c.convertPullRequest(p), err
		}
		retry.Sleep(ctx, pause)
	}
}

func (c client) OpenPullRequests(ctx context.Context) (all []forge.PullRequest, _ error) {
	found, err := listCounted[pullRequest](ctx, c.host, c.repositoryPath("/pulls?state=open&"))
	for _, p := range found {
		all = append(all, c.convertPullRequest(p))
	}
	return all, err
}

func (c client) Reviews(ctx context.Context, number int) (all []forge.Review, _ error) {
	found, err := listCounted[struct {
		User      user
		State     string
		ID        int64
		Body      string
		Dismissed bool
		Commit    string    `json:"commit_id"`
		Submitted time.Time `json:"submitted_at"`
	}](ctx, c.host, c.repositoryPath("/pulls/%d/reviews?", number))
	for _, r := range found {
		state, ok := map[string]forge.ReviewState{"APPROVED": forge.Approved, "REQUEST_CHANGES": forge.ChangesRequested, "COMMENT": forge.Commented}[r.State]
		if r.Dismissed && state != forge.Commented { // Gitea leaves the state of a dismissed review unchanged
			state = forge.Dismissed
		}
		if ok {
			all = append(all, forge.Review{Author: r.User.Login, Commit: r.Commit, State: state, Submitted: r.Submitted, ID: r.ID, Body: r.Body})
		}
	}
	return all, err
}

func (c client) CanPush(ctx context.Context, login string) (bool, error) {
	if login == "" {
		return false, nil
	}
	var access struct{ Permission string }
	err := c.callAPI(ctx, "GET", c.repositoryPath("/collaborators/%s/permission", url.PathEscape(login)), nil, &access)
	if canWrite(access.Permission) || err != nil {
		return err == nil, forgehttp.IgnoreNotFound(err)
	}
	// Gitea's collaborator permission omits the access that a team has to only one unit of a repository, such as its
	// code, so check the teams too.
	var teams []team
	if err := c.callAPI(ctx, "GET", "/orgs/"+c.ownerName(), nil, nil); err != nil {
		return false, forgehttp.IgnoreNotFound(err)
	}
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/teams"), nil, &teams); err != nil {
		return false, err
	}
	return c.inAny(ctx, slices.DeleteFunc(teams, func(t team) bool {
		return t.Permission == "owner" || t.Permission == "admin" || !canWrite(t.Units["repo.code"])
	}), login)
}

// MayBeBot is always true, because bots use ordinary accounts.
func (client) MayBeBot(string) bool { return true }

func canWrite(access string) bool { return access == "write" || access == "admin" || access == "owner" }

type team struct {
	ID               int64
	Name, Permission string
	Units            map[string]string `json:"units_map"`
}

func (c client) InTeam(ctx context.Context, name, login string) (bool, error) {
	org, short, ok := strings.Cut(name, "/")
	if !ok {
		org, short = c.ownerName(), name
	}
	teams, err := listAll[team](ctx, c.host, "/orgs/"+url.PathEscape(org)+"/teams?")
	if err != nil || login == "" {
		return false, forgehttp.IgnoreNotFound(err)
	}
	return c.inAny(ctx, slices.DeleteFunc(teams, func(t team) bool { return !strings.EqualFold(t.Name, short) }), login)
}

func (c client) ownerName() string {
	owner, _, _ := strings.Cut(c.repository.Name, "/")
	return owner
}

// inAny reports whether a user is in any of the teams. It fails if the result depends on a team that is hidden from
// Assize's account: Gitea shows a team's members only to each other and to the organization's owners.
func (c client) inAny(ctx context.Context, teams []team, login string) (_ bool, unknown error) {
	for _, t := range teams {
		err := c.callAPI(ctx, "GET", fmt.Sprintf("/teams/%d/members/%s", t.ID, url.PathEscape(login)), nil, nil)
		switch {
		case err == nil:
			return true, nil
		case problem.Code(err) == api.Refused:
			unknown = problem.New(api.Refused, "cannot read the team %s: %w", t.Name, err).WithHint("add %s to that team or to Owners", c.connection.Account)
		case !errors.Is(err, forge.ErrNotFound):
			return false, err
		}
	}
	return false, unknown
}

type comment struct {
	ID   int64
	User struct {
		ID    int64
		Login string
	}
	Body    string
	Created time.Time `json:"created_at"`
	Updated time.Time `json:"updated_at"`
}

func (c client) Comments(ctx context.Context, number int) (all []forge.Comment, _ error) {
	var found []comment
	// Gitea does not paginate this list.
	err := c.callAPI(ctx, "GET", c.repositoryPath("/issues/%d/comments", number), nil, &found)
	for _, m := range found {
		all = append(all, forge.Comment{ID: m.ID, Author: m.User.Login, Body: m.Body, Own: m.User.Login == c.connection.Account,
			Edited: !m.Updated.Equal(m.Created), Created: m.Created, AuthorID: m.User.ID})
	}
	return all, err
}

func (c client) CreateComment(ctx context.Context, number int, body string) (int64, error) {
	var m comment
	err := c.callAPI(ctx, "POST", c.repositoryPath("/issues/%d/comments", number), object{"body": body}, &m)
	return m.ID, err
}

func (c client) EditComment(ctx context.Context, _ int, id int64, body string) error {
	return c.callAPI(ctx, "PATCH", c.repositoryPath("/issues/comments/%d", id), object{"body": body}, nil)
}

// SetCheck sets a commit status, which has no summary.
func (c client) SetCheck(ctx context.Context, commit string, check forge.Check) error {
	return c.callAPI(ctx, "POST", c.repositoryPath("/statuses/%s", commit), object{"context": check.Name, "state": check.State, "description": check.Title, "target_url": check.URL}, nil)
}

func (c client) SaveIssue(ctx context.Context, issue forge.Issue) (int, error) {
	in := object{"title": issue.Title, "body": issue.Body, "closed": issue.Closed, "state": "open"}
	if issue.Closed {
		in["state"] = "closed"
	}
	method, path := "POST", c.repositoryPath("/issues")
	if issue.Number != 0 {
		method, path = "PATCH", c.repositoryPath("/issues/%d", issue.Number)
	}
	err := c.callAPI(ctx, method, path, in, &issue)
	return issue.Number, err
}
