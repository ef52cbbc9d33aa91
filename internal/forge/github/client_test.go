package github

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

// openPullRequest returns the client of a repository that has pull request 1.
func openPullRequest(t *testing.T) (*githubtest.Server, *githubtest.Repository, forge.Client) {
	t.Parallel()
	fake := githubtest.Start(t)
	r := fake.Repository("acme/infra")
	r.Commit("main", map[string]string{"a": "a"})
	r.Commit("fork/change", map[string]string{"a": "b"})
	r.Lag()
	r.Open("author", "fork/change")
	app, err := New(forge.Connection{URL: fake.URL, AppID: githubtest.AppID}, forge.Credentials{PrivateKey: githubtest.PrivateKey()}, http.DefaultTransport)
	if err != nil {
		t.Fatal(err)
	}
	all, err := app.Repositories(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return fake, r, app.Client(all[0])
}

func TestAPIURL(t *testing.T) {
	for web, want := range map[string]string{"https://github.com": "https://api.github.com/ true", "https://acme.ghe.com": "https://api.acme.ghe.com/ true",
		"https://git.example.test:8443": "https://git.example.test:8443/api/v3/ false"} {
		if got := fmt.Sprintln(apiURL(web)); got != want+"\n" {
			t.Errorf("%s: got %s, want %s", web, got, want)
		}
	}
}

func TestListsAreCompleteAndCached(t *testing.T) {
	fake, r, c := openPullRequest(t)
	total := 0
	for _, added := range []int{100, 1, 0, 150} {
		for range added {
			r.Comment(1, "author", "text")
		}
		total += added
		before := fake.Counts()
		if all, err := c.Comments(t.Context(), 1); len(all) != total || (fake.Counts().Reads == before.Reads) != (added == 0) {
			t.Errorf("got %d of %d comments, %v; counts went from %v to %v", len(all), total, err, before, fake.Counts())
		}
	}
}

func TestPullRequestStates(t *testing.T) {
	fake, r, c := openPullRequest(t)
	r.Commit("main", map[string]string{"a": "conflict"})
	if _, err := c.PullRequest(t.Context(), 1); !errors.Is(err, forge.ErrNotFound) {
		t.Errorf("got %v, want ErrNotFound", err)
	}
	first, _ := c.PullRequest(t.Context(), 1)
	second, err := c.PullRequest(t.Context(), 1)
	if err != nil || !first.Fork || first.Mergeable != nil || *second.Mergeable {
		t.Errorf("got %+v, then %+v, %v", first, second, err)
	}
	fake.SetInstalled("acme", false)
	for _, want := range []string{"Bad credentials", "no longer installed"} {
		if _, err := c.PullRequest(t.Context(), 1); errors.Is(err, forge.ErrNotFound) || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestGitTokenIsNarrowAndReused(t *testing.T) {
	fake, r, c := openPullRequest(t)
	first, _ := c.Remote(t.Context())
	second, err := c.Remote(t.Context())
	traffic := fake.Traffic()
	got, want := string(traffic[len(traffic)-1].Request), fmt.Sprintf(`{"repository_ids":[%d],"permissions":{"contents":"read"}}`, r.ID)
	if err != nil || first != second || strings.TrimSpace(got) != want {
		t.Errorf("got %s, %v, want one request for %s", got, err, want)
	}
}

func TestLimits(t *testing.T) {
	_, _, c := openPullRequest(t)
	if _, err := c.CreateComment(t.Context(), 1, strings.Repeat("x", 65537)); !strings.Contains(fmt.Sprint(err), "too long") {
		t.Errorf("long comment: %v", err)
	}
	var err error
	for i := 0; err == nil && i < 500; i++ {
		_, err = c.CreateComment(t.Context(), 1, "text")
	}
	if _, errRead := c.CanPush(t.Context(), "author"); strings.Count(fmt.Sprint(err, errRead), "rate limit reached") != 2 {
		t.Errorf("got %v and %v, want the rate limit", err, errRead)
	}
}

func TestMergeOfStackedPullRequest(t *testing.T) {
	fake, _, client := openPullRequest(t)
	const pull = " /api/v3/repos/acme/infra/pulls/1"
	respond := func(route string, status int, body func() string) {
		fake.Mux.HandleFunc(route, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			fmt.Fprint(w, body())
		})
	}
	var position, merges atomic.Int32
	respond("GET"+pull, http.StatusOK, func() string {
		return fmt.Sprintf(`{"stack":{"position":%d},"base":{"ref":"staging","repo":{"default_branch":"main"}}}`, position.Load())
	})
	respond("PUT"+pull+"/merge", http.StatusForbidden, func() string { return `{"message":"stacked"}` })
	respond("PUT"+pull+"/merge-async", http.StatusAccepted, func() string {
		merges.Add(1)
		return `{"status":"pending","details":{"uuid":"u"}}`
	})
	respond("GET"+pull+"/merge-async/u", http.StatusOK, func() string { return `{"status":"merged"}` })

	position.Store(2)
	if err := client.Merge(t.Context(), 1, "head", "merge"); err == nil || merges.Load() != 0 {
		t.Errorf("the pull request below was merged too: %v", err)
	}
	position.Store(1)
	if err := client.Merge(t.Context(), 1, "head", "merge"); err != nil || merges.Load() != 1 {
		t.Errorf("the lowest pull request was not merged: %v", err)
	}
}
