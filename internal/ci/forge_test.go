package ci

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo/git"
)

func connectForge(t *testing.T, kind, address string) Forge {
	t.Helper()
	f := Forge{Kind: kind, API: address, Repository: "a/b", Token: "token"}
	if err := f.connect(); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestComments(t *testing.T) {
	const marker = `"body":"<!-- assize:ci %3A. -->\nold"`
	for kind, c := range map[string]struct {
		responses    map[string]string
		edit, create string
	}{
		forge.GitHub: {map[string]string{
			"/repos/a/b/pulls/7":           `{"head":{"sha":"new"}}`,
			"/repos/a/b/issues/7/comments": `[{"id":1,"user":{"login":"other"},` + marker + `},{"id":2,"user":{"login":"github-actions[bot]"},` + marker + `}]`,
			"/repos/a/b/commits/m/pulls":   `[{"number":7,"merged_at":"2026-01-01T00:00:00Z"},{"number":8,"merged_at":null}]`,
		}, "PATCH /repos/a/b/issues/comments/2", "POST /repos/a/b/issues/7/comments"},
		forge.GitLab: {map[string]string{
			"/user":                                  `{"username":"bot"}`,
			"/projects/a%2Fb/merge_requests/7":       `{"sha":"new"}`,
			"/projects/a%2Fb/merge_requests/7/notes": `[{"id":1,"author":{"username":"other"},` + marker + `},{"id":2,"author":{"username":"bot"},` + marker + `}]`,
			"/projects/a%2Fb/repository/commits/m/merge_requests": `[{"iid":7,"state":"merged"},{"iid":8,"state":"opened"}]`,
		}, "PUT /projects/a%2Fb/merge_requests/7/notes/2", "POST /projects/a%2Fb/merge_requests/7/notes"},
	} {
		var writes []string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var sent struct{ Body string }
			path := strings.TrimPrefix(r.URL.EscapedPath(), "/api/v4")
			response, known := c.responses[path]
			if json.NewDecoder(r.Body).Decode(&sent) == nil && strings.Contains(sent.Body, "`app`") {
				writes, response = append(writes, r.Method+" "+path), "{}"
			} else if !known || r.Header.Get("Authorization") != "Bearer token" {
				w.WriteHeader(http.StatusForbidden)
			}
			fmt.Fprint(w, response)
		}))

		for _, j := range []Job{{PullRequest: 7, Head: "old"}, {PullRequest: 7, Head: "new"}, {Branch: "main", Commit: "m"}} {
			j.Dir, j.Forge = ".", connectForge(t, kind, server.URL)
			j.Checkout = git.At(t.TempDir())
			if err := j.Comment(t.Context(), Report{Stage: Done, Rollout: v1.Rollout{Stacks: []v1.RolloutStack{{Key: "app"}}}}); (err != nil) != (j.Head == "old") {
				t.Errorf("%s: %v", kind, err)
			}
		}
		server.Close()
		if want := []string{c.edit, c.create}; !slices.Equal(writes, want) {
			t.Errorf("%s: got %q, want %q", kind, writes, want)
		}
	}
}

func TestCommentSurvivesOneFailure(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name        string
		method      string // of the request that fails
		status      int
		retryAfter  string
		takesEffect bool
		want        int // comments
	}{
		{name: "a limited read", method: "GET", status: 429, retryAfter: "1", want: 1},
		{name: "a limited write", method: "POST", status: 429, retryAfter: "0", want: 1},
		{name: "a failed write", method: "POST", status: 502, want: 1},
		{name: "a lost response", method: "POST", status: 504, takesEffect: true, want: 1},
		{name: "an hourly limit", method: "GET", status: 429, retryAfter: "3000"},
		{name: "a missing permission", method: "POST", status: 403},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var comments []map[string]any
			var failed bool
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				fails := !failed && r.Method == c.method
				if r.Method == http.MethodPost && (!fails || c.takesEffect) {
					comments = append(comments, map[string]any{"id": 1, "body": "marker", "user": map[string]string{"login": "ci"}})
				}
				switch {
				case fails:
					failed = true
					w.Header().Set("Retry-After", c.retryAfter)
					w.WriteHeader(c.status)
				case r.Method == http.MethodGet && r.URL.Path != "/user":
					_ = json.NewEncoder(w).Encode(comments) // the client reports a failure
				default:
					fmt.Fprint(w, `{"login":"ci"}`)
				}
			}))
			err := connectForge(t, forge.GitHub, server.URL).saveComment(t.Context(), 7, "marker", "text", true)
			server.Close()
			if len(comments) != c.want || (err == nil) != (c.want > 0) {
				t.Errorf("got %d comments (%v), want %d", len(comments), err, c.want)
			}
		})
	}
}

// lookUpIn returns the getenv of NAME=VALUE words.
func lookUpIn(environ string) func(string) string {
	return func(name string) string {
		_, rest, _ := strings.Cut(" "+environ, " "+name+"=")
		value, _, _ := strings.Cut(rest, " ")
		return value
	}
}

func TestOnlyTheAppliedBranchApplies(t *testing.T) {
	const gitLabJob = "GITLAB_CI=true CI_PIPELINE_SOURCE=push CI_DEFAULT_BRANCH=main "
	commit := strings.Repeat("a", 40)
	for _, c := range []struct{ environ, flag, branch, target string }{
		{gitLabJob + "CI_COMMIT_BRANCH=main", "", "main", ""},
		{gitLabJob + "CI_COMMIT_BRANCH=topic", "", "", "main"},
		{gitLabJob + "CI_COMMIT_BRANCH=topic", "live", "", "live"},
		{gitLabJob + "CI_COMMIT_TAG=main", "", "", "main"},
		{gitLabJob + "CI_MERGE_REQUEST_IID=1 CI_MERGE_REQUEST_TARGET_BRANCH_NAME=main CI_MERGE_REQUEST_DIFF_BASE_SHA=" + commit + " CI_COMMIT_SHA=" + commit, "main", "", "main"},
		{"GITHUB_ACTIONS=true GITHUB_EVENT_NAME=push GITHUB_REF=refs/tags/main GITHUB_REF_NAME=main", "main", "", "main"},
		{"GITHUB_ACTIONS=true GITHUB_EVENT_NAME=merge_group GITHUB_REF_NAME=gh-readonly-queue/live/pr-7-" + commit, "main", "", "live"},
		{"CI=true", "main", "main", ""},
		{"CI=true", "", "", ""},
	} {
		j := Job{Branch: c.flag}
		err := j.Detect(lookUpIn(c.environ))
		if j.Branch != c.branch || j.Target != c.target || (err != nil) != (c.branch+c.target == "") {
			t.Errorf("%+v: applies %q, targets %q (%v)", c, j.Branch, j.Target, err)
		}
	}
}

func TestAdviceFollowsTheCause(t *testing.T) {
	for status, want := range map[int]string{401: "replace " + TokenVariable, 403: "otherwise", 429: "run the job again after "} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "3000")
			w.WriteHeader(status)
		}))
		for _, kind := range []string{forge.GitHub, forge.GitLab} {
			_, err := connectForge(t, kind, server.URL).findMerges(t.Context(), []string{"m"})
			if got := adviseOnFailure(err, "otherwise"); !strings.HasPrefix(got, want) {
				t.Errorf("%s, status %d: got %q for %v", kind, status, got, err)
			}
		}
		server.Close()
	}
}
