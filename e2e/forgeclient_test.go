//go:build e2e

package e2e

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/github"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

// checkClient is the contract of the forge interface, for the parts that the journeys do not reach.
func (j *journey) checkClient(host forge.Host, name string) forge.Client {
	t, ctx := j.t, j.t.Context()
	all, err := host.Repositories(ctx)
	j.check(err)
	c := host.Client(all[slices.IndexFunc(all, func(r forge.Repository) bool { return r.Name == name })])
	for login, want := range map[string]bool{"author": true, "reviewer": true, "reader": false, "nobody": false} {
		push, err := c.CanPush(ctx, login)
		member, errTeam := c.InTeam(ctx, "shop", login)
		if push != want || member != want || err != nil || errTeam != nil {
			t.Errorf("%s: can push: %t, %v; in team: %t, %v", login, push, err, member, errTeam)
		}
	}
	if p, err := c.PullRequest(ctx, 1); !p.Merged || p.Open || p.Fork || p.MergedBy != "author" || len(p.MergeCommit) != 40 {
		t.Errorf("merged pull request: %+v, %v", p, err)
	}
	_, err = c.PullRequest(ctx, 999)
	if errEdit := c.EditComment(ctx, 1, 999, "x"); !errors.Is(err, forge.ErrNotFound) || !errors.Is(errEdit, forge.ErrNotFound) {
		t.Errorf("got %v and %v, want ErrNotFound", err, errEdit)
	}
	comments, err := c.Comments(ctx, 1)
	j.check(err)
	if !comments[0].Own || !comments[0].Edited && !comments[0].Touched || findFirstCommand(comments).Edited {
		t.Errorf("want the edited sticky comment, then a command: %+v", comments)
	}
	j.checkReaction(c)

	head := j.repo.Commit("notes", map[string]string{"NOTES": "notes"})
	n := j.repo.Open("author", "notes")
	j.repo.Review(n, "reviewer", "APPROVED")
	approved := head
	head = j.repo.Commit("notes", map[string]string{"NOTES": "more notes"})
	j.await("the new head", func() bool {
		pr, err := c.PullRequest(ctx, n)
		return err == nil && pr.Head == head
	})
	reviews, err := c.Reviews(ctx, n)
	if len(reviews) != 1 || reviews[0].Commit != approved || reviews[0].Author != "reviewer" {
		t.Errorf("review before a push: %+v, %v", reviews, err)
	}
	known := slices.DeleteFunc(reviews, func(r forge.Review) bool { return !r.Standing })
	j.repo.Dismiss(n, "reviewer")
	reviews, err = c.Reviews(ctx, n)
	if reviews = forge.TrackReviews(known, reviews); len(reviews) != 1 || reviews[0].State != forge.Dismissed || reviews[0].Commit != approved {
		t.Errorf("dismissed review: %+v, %v", reviews, err)
	}
	j.checkRequestForChanges(c, n)
	if pushers, err := c.Pushers(ctx, n); err != nil || slices.Contains(pushers, "reviewer") {
		t.Errorf("pushers: %q, %v", pushers, err)
	}
	for _, state := range []forge.CheckState{forge.Success, forge.Pending, forge.Pending, forge.Failure} {
		j.check(c.SetCheck(ctx, head, forge.Check{Name: "assize/test", Title: "Test", State: state, PullRequest: n}))
		if got := j.repo.checkState(head, "assize/test"); got != string(state) {
			t.Errorf("got the check state %q, want %s", got, state)
		}
	}
	issue := forge.Issue{Title: "Reopened"}
	for _, issue.Closed = range []bool{false, true, false} {
		issue.Number, err = c.SaveIssue(ctx, issue)
		if err != nil || strings.Contains(j.repo.openIssues(), issue.Title) == issue.Closed {
			t.Errorf("%+v: %v", issue, err)
		}
	}
	j.check(c.CommentOnIssue(ctx, issue.Number, "An answer"))
	if comments, err := c.IssueComments(ctx, issue.Number); len(comments) != 1 || !comments[0].Own || comments[0].Body != "An answer" {
		t.Errorf("comments of the issue: %+v, %v", comments, err)
	}
	return c
}

// checkRequestForChanges expects a request to outlast a comment of its author, but not its dismissal.
func (j *journey) checkRequestForChanges(c forge.Client, number int) {
	j.repo.Review(number, "reviewer", "CHANGES_REQUESTED")
	j.repo.Comment(number, "reviewer", "See my review")
	before, err := c.Reviews(j.t.Context(), number)
	i := slices.IndexFunc(before, func(r forge.Review) bool { return r.Author == "reviewer" && r.State == forge.ChangesRequested })
	if i < 0 {
		j.t.Fatalf("request for changes: %+v, %v", before, err)
	}

	j.repo.Dismiss(number, "reviewer")
	after, err := c.Reviews(j.t.Context(), number)
	j.check(err)
	if standing := before[i].Standing; standing && len(after) > 0 || !standing && after[i].State != forge.Dismissed {
		j.t.Errorf("dismissed request for changes: %+v", after)
	}
}

// useBrowserFlows adds the API calls of App creation and sign-in to the fake's traffic.
func (j *journey) useBrowserFlows(fake *githubtest.Server) {
	browser := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	code := func(res *http.Response, err error) string {
		j.check(err)
		defer res.Body.Close()
		back, err := res.Location()
		j.check(err)
		return back.Query().Get("code")
	}
	connection := forge.Connection{URL: fake.URL, SignIn: true}
	manifest, err := json.Marshal(github.Manifest(connection, "https://assize.example.test"))
	j.check(err)
	created := code(browser.PostForm(github.ManifestURL(fake.URL, "teahouse", "state"), url.Values{"manifest": {string(manifest)}}))
	secrets, _, err := github.ConvertManifest(j.t.Context(), http.DefaultTransport, &connection, created)
	j.check(err)
	app, err := github.New(connection, secrets, http.DefaultTransport)
	j.check(err)
	fake.SetVisitor(1, "author@example.test")
	flow := forge.SignInFlow{Callback: "https://" + j.host, Verifier: "verifier"}
	_, err = app.SignedInUser(j.t.Context(), flow, code(browser.Get(app.SignInURL(flow, "state"))))
	j.check(err)
}
