package ci

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/forge/gitlab"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The kinds of forge.
const (
	gitHub = "github"
	gitLab = "gitlab"
	gitea  = "gitea"
)

// A Forge is the API to which a job posts its comments. The server's forge clients cannot be used here, because they
// need an App or an account.
type Forge struct {
	Kind, API, Repository string
	Token                 string // "" if the job cannot comment
}

// A dialect holds the API paths of one forge (GitHub or GitLab), relative to a repository's path.
type dialect struct {
	pull, comments, pullsOfCommit string
	// editMethod and comment are the HTTP method and path that edit a comment; the path takes the pull request and the
	// comment's ID.
	editMethod, comment string
	jobUser             string // the author of comments made with a job's own token
}

var dialects = map[string]dialect{
	gitHub: {"/pulls/%d", "/issues/%d/comments", "/commits/%s/pulls", http.MethodPatch, "/issues/comments/%[2]d", "github-actions[bot]"},
	gitea:  {"/pulls/%d", "/issues/%d/comments", "/commits/%s/pull", http.MethodPatch, "/issues/comments/%[2]d", "gitea-actions"},
	gitLab: {"/merge_requests/%d", "/merge_requests/%d/notes", "/repository/commits/%s/merge_requests", http.MethodPut, "/merge_requests/%d/notes/%d", ""},
}

// These types decode the responses of several forges. Each lists GitHub's and Gitea's fields first, and then GitLab's.
type (
	user struct{ Login, Username string }
	note struct {
		ID           int64
		Body         string
		User, Author user
	}
	pull struct {
		Number   int
		Head     struct{ SHA string }
		MergedAt string `json:"merged_at"`
		IID      int
		SHA      string
		State    string
	}
)

func (u user) name() string { return cmp.Or(u.Login, u.Username) }

func (n note) author() string { return cmp.Or(n.User.name(), n.Author.name()) }

func (p pull) head() string { return cmp.Or(p.Head.SHA, p.SHA) }

func (p pull) isMerged() bool { return p.MergedAt != "" || p.State == "merged" }

func (f Forge) repositoryPath(format string, args ...any) string {
	if f.Kind == gitLab {
		return "/projects/" + url.PathEscape(f.Repository) + fmt.Sprintf(format, args...)
	}
	return "/repos/" + f.Repository + fmt.Sprintf(format, args...)
}

func (f Forge) callAPI(ctx context.Context, method, path string, body []byte, out any) error {
	r, err := http.NewRequestWithContext(ctx, method, f.API+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+f.Token)
	r.Header.Set("Content-Type", "application/json")

	response, err := forgehttp.Client(&forgehttp.Transport{Next: http.DefaultTransport}).Do(r)
	if err != nil {
		return forgehttp.Unreachable(r.URL.Host, err)
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return forgehttp.Refusal(r.URL.Host, r, response.StatusCode, http.StatusText(response.StatusCode))
	}
	return json.NewDecoder(response.Body).Decode(out)
}

func (f Forge) readPull(ctx context.Context, number int) (p pull, _ error) {
	err := f.callAPI(ctx, http.MethodGet, f.repositoryPath(dialects[f.Kind].pull, number), nil, &p)
	return p, err
}

// MergedBy returns the merged pull requests that have added commits.
func (f Forge) MergedBy(ctx context.Context, commits []string) (numbers []int, _ error) {
	for _, commit := range commits {
		pulls := make([]pull, 1)
		var into any = &pulls
		if f.Kind == gitea {
			into = &pulls[0]
		}
		if err := forgehttp.IgnoreNotFound(f.callAPI(ctx, http.MethodGet, f.repositoryPath(dialects[f.Kind].pullsOfCommit, commit), nil, into)); err != nil {
			return nil, err
		}

		for _, p := range pulls {
			if n := cmp.Or(p.Number, p.IID); p.isMerged() && !slices.Contains(numbers, n) {
				numbers = append(numbers, n)
			}
		}
	}
	return numbers, nil
}

// listComments returns the comments on a pull request, and the user as whom the token writes.
func (f Forge) listComments(ctx context.Context, number int) (_ []note, self string, _ error) {
	d := dialects[f.Kind]
	var u user
	// Ignore a refusal: the forge refuses to name the user of a CI job's own token, which belongs to no user.
	if err := f.callAPI(ctx, http.MethodGet, "/user", nil, &u); err != nil && problem.Code(err) != api.Refused {
		return nil, "", err
	}

	const pageSize = 100
	notes, err := forgehttp.List(func(page int) (items []note, more bool, err error) {
		err = f.callAPI(ctx, http.MethodGet, f.repositoryPath(d.comments+"?per_page=%d&page=%d", number, pageSize, page), nil, &items)
		return items, len(items) == pageSize && f.Kind != gitea, err // Gitea returns all comments in one page
	})
	return notes, cmp.Or(u.name(), d.jobUser), err
}

// SaveComment updates the token's own comment that starts with marker. If there is none, create adds it.
func (f Forge) SaveComment(ctx context.Context, number int, marker, text string, create bool) error {
	d := dialects[f.Kind]
	notes, self, err := f.listComments(ctx, number)
	if err != nil {
		return err
	}

	body, err := json.Marshal(map[string]string{"body": marker + "\n" + gitlab.WithoutQuickActions(text)})
	if err != nil {
		return err
	}
	for _, n := range notes {
		// An App's token belongs to no user, so its comments are recognised by the author's [bot] suffix.
		own := n.author() == self || self == d.jobUser && strings.HasSuffix(n.author(), "[bot]")
		if own && strings.HasPrefix(n.Body, marker) {
			return f.callAPI(ctx, d.editMethod, f.repositoryPath(d.comment, number, n.ID), body, &n)
		}
	}
	if !create {
		return nil
	}
	return f.callAPI(ctx, http.MethodPost, f.repositoryPath(d.comments, number), body, &note{})
}
