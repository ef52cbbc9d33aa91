package github

import (
	"context"
	"encoding/base64"
	"net/url"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// A Client is a [forge.Client].
type Client struct {
	app         *App
	repository  forge.Repository
	owner, name string
	rest        *gh.Client // for pull requests, checks and issues
}

// Client implements [forge.Host].
func (a *App) Client(r forge.Repository) forge.Client {
	c := &Client{app: a, repository: r}
	c.owner, c.name, _ = strings.Cut(r.Name, "/")
	c.rest = c.scopedClient(gh.InstallationPermissions{Metadata: new("read"), PullRequests: new("write"), Checks: new("write"), Issues: new("write")})
	return c
}

func (c *Client) tokenOptions(p gh.InstallationPermissions) gh.InstallationTokenOptions {
	return gh.InstallationTokenOptions{RepositoryIDs: []int64{c.repository.RemoteID}, Permissions: &p}
}

// scopedClient returns a client whose token has only these permissions, on this repository.
func (c *Client) scopedClient(p gh.InstallationPermissions) *gh.Client {
	return c.app.installationClient(c.repository.Installation, c.tokenOptions(p))
}

// Kind implements [forge.Client].
func (*Client) Kind() string { return forge.GitHub }

// HeadRef implements [forge.Client].
func (*Client) HeadRef(pr forge.PullRequest) string { return forgehttp.Hub{}.HeadRef(pr) }

// Remote implements [forge.Client].
func (c *Client) Remote(ctx context.Context) (forge.Remote, error) {
	r, _, err := c.rest.Repositories.Get(ctx, c.owner, c.name)
	if err != nil {
		return forge.Remote{}, describeError(err)
	}
	if r.GetID() != c.repository.RemoteID {
		return forge.Remote{}, forgehttp.Replaced(c.repository)
	}
	token, err := c.app.gitToken(ctx, c.repository.Installation, c.tokenOptions(gh.InstallationPermissions{Contents: new("read")}))
	return forge.Remote{URL: c.repository.URL + ".git", DefaultBranch: r.GetDefaultBranch(), Private: r.GetPrivate(),
		Authorization: "Basic " + base64.StdEncoding.EncodeToString([]byte("x-access-token:"+token))}, err
}

// PullRequest implements [forge.Client].
func (c *Client) PullRequest(ctx context.Context, number int) (forge.PullRequest, error) {
	p, _, err := c.rest.PullRequests.Get(ctx, c.owner, c.name, number)
	if err != nil {
		return forge.PullRequest{}, describeError(err)
	}
	return c.convertPullRequest(p), nil
}

func (c *Client) convertPullRequest(p *gh.PullRequest) forge.PullRequest {
	out := forge.PullRequest{Number: p.GetNumber(), Title: p.GetTitle(), URL: p.GetHTMLURL(), Author: p.GetUser().GetLogin(),
		Head: p.GetHead().GetSHA(), Branch: p.GetHead().GetRef(), Base: p.GetBase().GetRef(), Open: p.GetState() == "open", Draft: p.GetDraft(),
		Fork: p.GetHead().GetRepo().GetID() != c.repository.RemoteID, Merged: p.GetMerged(), Updated: p.GetUpdatedAt().Time}
	if p != nil {
		out.Mergeable = p.Mergeable
	}
	if out.Merged { // before the merge, merge_commit_sha names only a test merge
		out.MergedBy, out.MergeCommit = p.GetMergedBy().GetLogin(), p.GetMergeCommitSHA()
		out.MergedAt = p.GetMergedAt().Time
	}
	return out
}

// OpenPullRequests implements [forge.Client].
func (c *Client) OpenPullRequests(ctx context.Context) (all []forge.PullRequest, _ error) {
	found, err := listAll(func(o gh.ListOptions) ([]*gh.PullRequest, *gh.Response, error) {
		return c.rest.PullRequests.List(ctx, c.owner, c.name, &gh.PullRequestListOptions{State: "open", ListOptions: o})
	})
	for _, p := range found {
		all = append(all, c.convertPullRequest(p))
	}
	return all, err
}

// Reviews implements [forge.Client].
func (c *Client) Reviews(ctx context.Context, number int) (all []forge.Review, _ error) {
	found, err := listAll(func(o gh.ListOptions) ([]*gh.PullRequestReview, *gh.Response, error) {
		return c.rest.PullRequests.ListReviews(ctx, c.owner, c.name, number, &o)
	})
	for _, r := range found {
		switch state := forge.ReviewState(strings.ToLower(r.GetState())); state {
		case forge.Approved, forge.ChangesRequested, forge.Dismissed, forge.Commented:
			all = append(all, forge.Review{Author: r.GetUser().GetLogin(), Commit: r.GetCommitID(), State: state, Submitted: r.GetSubmittedAt().Time,
				ID: r.GetID(), Body: r.GetBody()})
		}
	}
	if err == nil {
		err = c.restoreApprovedCommits(ctx, number, all)
	}
	if err != nil {
		return nil, err
	}
	return all, nil
}

// CanPush implements [forge.Client]. GitHub reports maintain and custom roles by their base
// role, and no access for any App.
func (c *Client) CanPush(ctx context.Context, login string) (bool, error) {
	if login == "" {
		return false, nil
	}
	level, _, err := c.rest.Repositories.GetPermissionLevel(ctx, c.owner, c.name, url.PathEscape(login))
	return level.GetPermission() == "write" || level.GetPermission() == "admin", forgehttp.IgnoreNotFound(describeError(err))
}

// MayBeBot implements [forge.Client]. Only the suffix "[bot]" identifies an App: anyone can register the same name
// without the suffix as a user.
func (*Client) MayBeBot(login string) bool { return strings.HasSuffix(login, "[bot]") }

// InTeam implements [forge.Client].
func (c *Client) InTeam(ctx context.Context, team, login string) (bool, error) {
	org, slug, ok := strings.Cut(team, "/")
	if !ok {
		org, slug = c.owner, team
	}
	// Use a separate token for the Members permission, because an installation on a personal account lacks that
	// permission.
	m, _, err := c.scopedClient(gh.InstallationPermissions{Members: new("read")}).Teams.GetTeamMembershipBySlug(ctx, url.PathEscape(org), url.PathEscape(slug), url.PathEscape(login))
	return m.GetState() == "active", forgehttp.IgnoreNotFound(describeError(err))
}

// Comments implements [forge.Client].
func (c *Client) Comments(ctx context.Context, number int) (all []forge.Comment, _ error) {
	found, err := listAll(func(o gh.ListOptions) ([]*gh.IssueComment, *gh.Response, error) {
		return c.rest.Issues.ListComments(ctx, c.owner, c.name, number, &gh.IssueListCommentsOptions{ListOptions: o})
	})
	for _, m := range found {
		all = append(all, forge.Comment{ID: m.GetID(), Author: m.GetUser().GetLogin(), Body: m.GetBody(), Own: c.app.isAuthor(m),
			Edited: !m.GetUpdatedAt().Equal(m.GetCreatedAt()), Created: m.GetCreatedAt().Time, AuthorID: m.GetUser().GetID()})
	}
	return all, err
}

// isAuthor reports whether the App wrote a comment. It also compares the App's ID, because renaming an App changes its
// login.
func (a *App) isAuthor(m *gh.IssueComment) bool {
	return m.GetUser().GetType() == "Bot" &&
		(m.GetPerformedViaGithubApp().GetID() == a.connection.AppID || m.GetUser().GetLogin() == a.connection.Account+"[bot]")
}

// CreateComment implements [forge.Client].
func (c *Client) CreateComment(ctx context.Context, number int, body string) (int64, error) {
	m, _, err := c.rest.Issues.CreateComment(ctx, c.owner, c.name, number, gh.IssueCommentRequest{Body: body})
	return m.GetID(), describeError(err)
}

// EditComment implements [forge.Client].
func (c *Client) EditComment(ctx context.Context, _ int, id int64, body string) error {
	_, _, err := c.rest.Issues.UpdateComment(ctx, c.owner, c.name, id, gh.IssueCommentRequest{Body: body})
	return describeError(err)
}

// SetCheck implements [forge.Client]. A completed check run keeps its conclusion, so it
// is superseded by a new one instead of being reopened.
func (c *Client) SetCheck(ctx context.Context, commit string, check forge.Check) error {
	o := gh.UpdateCheckRunOptions{Name: check.Name, Status: new("in_progress"), Output: &gh.CheckRunOutput{Title: &check.Title, Summary: &check.Summary}}
	if check.State != forge.Pending {
		o.Status, o.Conclusion = new("completed"), new(string(check.State))
		// Send annotations only with the final state, because GitHub appends them on every update.
		o.Output.Annotations = convertAnnotations(check.Annotations)
	}
	if check.URL != "" {
		o.DetailsURL = &check.URL
	}
	latest, _, err := c.rest.Checks.ListCheckRunsForRef(ctx, c.owner, c.name, commit, &gh.ListCheckRunsOptions{CheckName: &check.Name, AppID: &c.app.connection.AppID})
	if runs := latest.GetCheckRuns(); len(runs) > 0 && runs[0].GetStatus() != "completed" {
		_, _, err = c.rest.Checks.UpdateCheckRun(ctx, c.owner, c.name, runs[0].GetID(), o)
	} else if err == nil {
		_, _, err = c.rest.Checks.CreateCheckRun(ctx, c.owner, c.name, gh.CreateCheckRunOptions{Name: o.Name, HeadSHA: commit,
			DetailsURL: o.DetailsURL, Status: o.Status, Conclusion: o.Conclusion, Output: o.Output})
	}
	return describeError(err)
}

func convertAnnotations(all []forge.Annotation) (converted []*gh.CheckRunAnnotation) {
	for _, a := range all {
		level := "warning"
		if a.Error {
			level = "failure"
		}
		converted = append(converted, &gh.CheckRunAnnotation{Path: &a.File, StartLine: &a.Line, EndLine: &a.Line,
			AnnotationLevel: &level, Title: &a.Title, Message: &a.Message})
	}
	return converted
}

// SaveIssue implements [forge.Client].
func (c *Client) SaveIssue(ctx context.Context, issue forge.Issue) (int, error) {
	if issue.Number == 0 {
		created, _, err := c.rest.Issues.Create(ctx, c.owner, c.name, gh.CreateIssueRequest{Title: issue.Title, Body: &issue.Body})
		issue.Number = created.GetNumber()
		if err != nil || !issue.Closed {
			return issue.Number, describeError(err)
		}
	}
	state := "open"
	if issue.Closed {
		state = "closed"
	}
	_, _, err := c.rest.Issues.Update(ctx, c.owner, c.name, issue.Number, gh.UpdateIssueRequest{Title: &issue.Title, Body: &issue.Body, State: &state})
	return issue.Number, describeError(err)
}
