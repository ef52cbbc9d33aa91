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
)

func TestComments(t *testing.T) {
	const marker = `"body":"<!-- assize:ci %3A. -->\nold"`
	for kind, c := range map[string]struct {
		responses    map[string]string
		edit, create string
	}{
		gitHub: {map[string]string{
			"/repos/a/b/pulls/7":           `{"head":{"sha":"new"}}`,
			"/repos/a/b/issues/7/comments": `[{"id":1,"user":{"login":"other"},` + marker + `},{"id":2,"user":{"login":"github-actions[bot]"},` + marker + `}]`,
			"/repos/a/b/commits/m/pulls":   `[{"number":7,"merged_at":"2026-01-01T00:00:00Z"},{"number":8,"merged_at":null}]`,
		}, "PATCH /repos/a/b/issues/comments/2", "POST /repos/a/b/issues/7/comments"},
		gitLab: {map[string]string{
			"/user":                                  `{"username":"bot"}`,
			"/projects/a%2Fb/merge_requests/7":       `{"sha":"new"}`,
			"/projects/a%2Fb/merge_requests/7/notes": `[{"id":1,"author":{"username":"other"},` + marker + `},{"id":2,"author":{"username":"bot"},` + marker + `}]`,
			"/projects/a%2Fb/repository/commits/m/merge_requests": `[{"iid":7,"state":"merged"},{"iid":8,"state":"opened"}]`,
		}, "PUT /projects/a%2Fb/merge_requests/7/notes/2", "POST /projects/a%2Fb/merge_requests/7/notes"},
	} {
		var writes []string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var sent note
			response, known := c.responses[r.URL.EscapedPath()]
			if json.NewDecoder(r.Body).Decode(&sent) == nil && strings.Contains(sent.Body, "`app`") {
				writes, response = append(writes, r.Method+" "+r.URL.EscapedPath()), "{}"
			} else if !known || r.Header.Get("Authorization") != "Bearer token" {
				w.WriteHeader(http.StatusForbidden)
			}
			fmt.Fprint(w, response)
		}))

		for _, j := range []Job{{PullRequest: 7, Head: "old"}, {PullRequest: 7, Head: "new"}, {Branch: "main", Commit: "m"}} {
			j.Dir, j.Forge = ".", Forge{Kind: kind, API: server.URL, Repository: "a/b", Token: "token"}
			if err := j.Comment(t.Context(), Report{Rollout: v1.Rollout{Stacks: []v1.RolloutStack{{Key: "app"}}}}); err != nil {
				t.Errorf("%s: %v", kind, err)
			}
		}
		server.Close()
		if want := []string{c.edit, c.create}; !slices.Equal(writes, want) {
			t.Errorf("%s: got %q, want %q", kind, writes, want)
		}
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
		err := j.Detect(func(name string) string {
			_, rest, _ := strings.Cut(" "+c.environ, " "+name+"=")
			value, _, _ := strings.Cut(rest, " ")
			return value
		})
		if j.Branch != c.branch || j.Target != c.target || (err != nil) != (c.branch+c.target == "") {
			t.Errorf("%+v: applies %q, targets %q (%v)", c, j.Branch, j.Target, err)
		}
	}
}
