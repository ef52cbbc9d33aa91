//go:build integration

package gitlab

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/gitlabtest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A world has a project with one open merge request.
type world struct {
	forge.Client
	fake    *gitlabtest.Server
	project *gitlabtest.Project
	head    string
}

func newWorld(t *testing.T) (w world) {
	w.fake = gitlabtest.Start(t)
	w.fake.AddMembers("acme", gitlabtest.Maintainer, "assize")
	w.project = w.fake.Project("acme/cloud/infra")
	w.project.Protect()
	w.project.Commit("main", map[string]string{"a": "1"})
	w.head = w.project.Commit("topic", map[string]string{"a": "2"})
	w.project.Open("author", "topic")
	w.restart(t)
	return w
}

// restart replaces the client with one that remembers nothing.
func (w *world) restart(t *testing.T) {
	h, err := newHost(forge.Connection{URL: w.fake.URL, Account: "assize"}, forge.Credentials{Token: w.fake.Token("assize")}, http.DefaultTransport)
	check(t, err)
	all, err := h.Repositories(t.Context())
	check(t, err)
	w.Client = h.Client(all[0])
}

func TestNoTextBecomesAQuickAction(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	rapid.Check(t, func(r *rapid.T) {
		text := strings.Join(rapid.SliceOf(rapid.SampledFrom([]string{"\n", "\r", "/merge", "```", " ", "x"})).Draw(r, "parts"), "")
		before := w.project.Conversation(1)
		id, err := w.CreateComment(ctx, 1, text)
		check(t, err)
		check(t, w.EditComment(ctx, 1, id, text))
		_, err = w.SaveIssue(ctx, forge.Issue{Title: "Drift", Body: text, Closed: true})
		check(t, err)
		if ran := w.fake.QuickActions(); len(ran) > 0 || strings.Count(w.project.Conversation(1), "/merge") != strings.Count(before+text, "/merge") {
			r.Fatalf("%q ran %q, or lost text", text, ran)
		}
	})
}

func TestStatusDoesNotDisplaceAFailedPipeline(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	check(t, w.SetCheck(ctx, w.head, forge.Check{Name: "of another ref", State: forge.Success, Branch: "other"}))
	w.project.RunPipeline(1, map[string]string{"lint": "failed", "test": "skipped"})
	for _, state := range []forge.CheckState{forge.Pending, forge.Pending, forge.Success} {
		check(t, w.SetCheck(ctx, w.head, forge.Check{Name: "assize/apply", State: state, PullRequest: 1}))
	}
	if w.Merge(ctx, 1, w.head, "merge") == nil {
		t.Error("merged despite the failed job")
	}

	status, err := w.MergeStatus(ctx, forge.PullRequest{Number: 1, Head: w.head})
	check(t, err)
	for _, want := range []string{"{lint failure true}", "{test failure true}", "{assize/apply success true}"} {
		if len(status.Checks) != 3 || len(status.Unmet) > 0 || !strings.Contains(fmt.Sprint(status), want) {
			t.Errorf("got %v, want three checks with %s", status, want)
		}
	}
}

func TestTeams(t *testing.T) {
	w := newWorld(t)
	w.fake.AddMembers("acme/sre", gitlabtest.Developer, "ann")
	w.fake.AddMembers("acme/cloud/infra", gitlabtest.Maintainer, "bob")
	for team, want := range map[string]string{"sre": "ann", "acme/sre": "ann", "@acme/sre": "ann", "@sre": "", "@acme": "assize", "@Bob": "bob", "@@maintainers": "bob", "@@developer": ""} {
		for _, login := range []string{"ann", "bob", "assize", "nobody"} {
			if is, err := w.InTeam(t.Context(), team, login); is != (login == want) || err != nil {
				t.Errorf("%s in %s: %t, %v", login, team, is, err)
			}
		}
	}
}

func TestBranchPushes(t *testing.T) {
	w := newWorld(t)
	w.project.Commit("other", map[string]string{"a": "3"})
	head := w.project.Commit("topic", map[string]string{"a": "4"})
	pushes, err := w.BranchPushes(t.Context(), forge.PullRequest{Branch: "topic"})
	check(t, err)
	if logins, complete := forge.TracePushes(pushes, head); len(pushes) != 2 || !complete || fmt.Sprint(logins) != "[author]" {
		t.Errorf("got %+v", pushes)
	}
}

func TestLongConversation(t *testing.T) {
	w := newWorld(t)
	for i := range 205 {
		w.project.Comment(1, "ann", fmt.Sprint(i))
	}
	w.project.Comment(1, "bob", "added 1 commit")
	w.project.Commit("topic", map[string]string{"a": "3"})
	comments, err := w.Comments(t.Context(), 1)
	check(t, err)
	pushers, err := w.Pushers(t.Context(), 1)
	if len(comments) != 206 || comments[204].Body != "204" || fmt.Sprint(pushers) != "[author]" {
		t.Errorf("got %d comments and the pushers %q (%v)", len(comments), pushers, err)
	}
}

// TestClientFixtures reads the payloads that GitLab publishes with its client.
func TestClientFixtures(t *testing.T) {
	module, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "gitlab.com/gitlab-org/api/client-go/v3").Output()
	check(t, err)
	dir := filepath.Join(strings.TrimSpace(string(module)), "testdata")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch filepath.Base(r.URL.Path) {
		case "versions":
			fmt.Fprint(w, `[{"head_commit_sha":"later","created_at":"2016-06-09T01:45:21.721Z"},{"head_commit_sha":"seen","created_at":"2016-06-09T03:00:00+02:00"}]`)
		case "reviewers": // as on an old server
			http.NotFound(w, r)
		case "approvals":
			http.ServeFile(w, r, filepath.Join(dir, "get_merge_request_approvals.json"))
		default:
			http.ServeFile(w, r, filepath.Join(dir, "get_merge_request.json"))
		}
	}))
	defer server.Close()
	h, err := newHost(forge.Connection{URL: server.URL, Account: "assize"}, forge.Credentials{Token: "token"}, http.DefaultTransport)
	check(t, err)

	c := h.Client(forge.Repository{RemoteID: 1})
	if pr, err := c.PullRequest(t.Context(), 1); !pr.Open || pr.Fork || pr.Author == "" || len(pr.Head) != 40 || pr.Pipeline == 0 {
		t.Errorf("got %+v, %v", pr, err)
	}
	if reviews, err := c.Reviews(t.Context(), 1); len(reviews) != 1 || reviews[0].Commit != "seen" || reviews[0].Author != "root" {
		t.Errorf("got %+v, %v", reviews, err)
	}

	first := &forge.Hint{PullRequest: 1}
	for name, want := range map[string]*forge.Hint{"push": {}, "tag_push": {OtherRef: true}, "merge_request": first, "note_merge_request": first, "pipeline": first,
		"note_issue": {Issue: 17}, "note_commit": nil, "note_snippet": nil, "issue": nil} {
		body, err := os.ReadFile(filepath.Join(dir, "webhooks", name+".json"))
		check(t, err)
		if e, err := h.Event(nil, body); err != nil || (e.Repository != 0) != (want != nil) || want != nil && e.Hint != *want {
			t.Errorf("%s: got %+v, %v", name, e, err)
		}
	}
}

func TestWebhookToken(t *testing.T) {
	h, err := newHost(forge.Connection{URL: "http://127.0.0.1:1"}, forge.Credentials{WebhookSecret: "secret"}, nil)
	check(t, err)
	for _, token := range []string{"", "secre", "secret"} {
		if delivery, ok := h.VerifyWebhook(http.Header{"X-Gitlab-Token": {token}}, nil); ok != (token == "secret") || delivery == "" {
			t.Errorf("%q: %t, with the ID %q", token, ok, delivery)
		}
	}
}

func TestReferencesToMergeRequests(t *testing.T) {
	const code = " ``a ` #5`` [run](/a#6) &#35;\n```\ncolour #123\n```\n"
	if got := convertText("locked by #4" + code + "(#7)"); got != "locked by !4"+code+"(!7)" {
		t.Errorf("got %q", got)
	}
}

func TestStatusSaysWhatItWaitsFor(t *testing.T) {
	w := newWorld(t)
	for _, shared := range []bool{false, true, true, false} {
		check(t, w.SetCheck(t.Context(), w.head, forge.Check{Name: "assize/apply", State: forge.Pending, Title: "Not passed for #2", Shared: shared, PullRequest: 1}))
	}
	statuses, err := w.Client.(client).listStatuses(t.Context(), w.head)
	check(t, err)
	if got := statuses[0].Description; got != "Not passed for !2" {
		t.Errorf("got %q", got)
	}
}

func TestNoteAfterACachedFullPage(t *testing.T) {
	for hidden := range 2 {
		w := newWorld(t)
		for range hidden {
			w.project.AddHiddenNote(1)
		}
		for want := 1; want <= 102; want++ {
			w.project.Comment(1, "ann", "text")
			if comments, err := w.Comments(t.Context(), 1); len(comments) != want {
				t.Fatalf("with %d hidden notes: got %d of %d comments, %v", hidden, len(comments), want, err)
			}
		}
	}
}

func TestRequestForChanges(t *testing.T) {
	w := newWorld(t)
	for i := range 25 { // more than a page of reviewers
		w.project.Review(1, fmt.Sprint("user", i), "COMMENTED")
	}
	for _, state := range []forge.ReviewState{forge.Approved, forge.ChangesRequested, forge.Approved} {
		w.project.Review(1, "ann", strings.ToUpper(string(state)))
		got, err := w.Reviews(t.Context(), 1)
		if len(got) != 1 || got[0].State != state || got[0].Author != "ann" || got[0].AuthorID == 0 || !got[0].Standing {
			t.Errorf("got %+v, %v; want %s", got, err, state)
		}
	}
}

func TestDraft(t *testing.T) {
	w := newWorld(t)
	w.project.SetDraft(1, true)
	pr, err := w.PullRequest(t.Context(), 1)
	check(t, err)
	if status, err := w.MergeStatus(t.Context(), pr); !pr.Draft || !strings.Contains(fmt.Sprint(status.Unmet), "not a draft") {
		t.Errorf("got %+v with %v, %v", pr, status, err)
	}
}
