package ci

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/support/problem"
)

// startResponder answers the requests whose path ends with a key of responses, and all others with 404. The response
// "403" is a status.
func startResponder(t *testing.T, responses map[string]string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for end, response := range responses {
			if strings.HasSuffix(r.Method+" "+r.URL.Path, end) {
				if response == "403" {
					w.WriteHeader(http.StatusForbidden)
				}
				fmt.Fprint(w, response)
				return
			}
		}
		w.WriteHeader(http.StatusNotFound)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

const (
	guardedEnvironment = `{"protection_rules": [{"type": "required_reviewers"}], "deployment_branch_policy": {"protected_branches": true}}`
	openEnvironment    = `{"protection_rules": [], "deployment_branch_policy": null}`
)

func TestOnlyAPersonApproves(t *testing.T) {
	review := func(state, userType, environment string) string {
		return fmt.Sprintf(`[{"state": %q, "user": {"type": %q}, "environments": [{"name": %q}]}]`, state, userType, environment)
	}
	approval := review("approved", "User", "Production")
	for _, c := range []struct {
		name, rules, reviews string
		attempt              int
		manual, passes       bool
	}{
		{name: "an approval", rules: guardedEnvironment, reviews: approval, attempt: 1, passes: true},
		{name: "a repeated job", rules: guardedEnvironment, reviews: approval, attempt: 2, passes: true},
		{name: "a repeated job that no longer waits", rules: openEnvironment, reviews: approval, attempt: 2},
		{name: "no reviewers", rules: openEnvironment, reviews: "[]", attempt: 1},
		{name: "a bypass", rules: guardedEnvironment, reviews: review("skipped", "User", "production"), attempt: 1},
		{name: "an App's approval", rules: guardedEnvironment, reviews: review("approved", "Bot", "production"), attempt: 1},
		{name: "another environment's", rules: guardedEnvironment, reviews: review("approved", "User", "staging"), attempt: 1},
		{name: "no permission", rules: guardedEnvironment, reviews: "403", attempt: 1},
		{name: "a manual run", rules: "403", reviews: "403", attempt: 1, manual: true, passes: true},
	} {
		address := startResponder(t, map[string]string{"/environments/production": c.rules, "/runs/5/approvals": c.reviews})
		j := Job{Forge: connectForge(t, forge.GitHub, address), run: workflowRun{id: 5, attempt: c.attempt}}
		_, err := j.CheckApproval(t.Context(), "production", ManualApproval{Given: c.manual, Accept: "approve-1"})
		if (err == nil) != c.passes || err != nil && !strings.Contains(problem.Hint(err), "accept set to approve-1") {
			t.Errorf("%s: got %v, with the hint %q", c.name, err, problem.Hint(err))
		}
	}
}

func TestManualRunApprovesOnlyWhatWasRead(t *testing.T) {
	keys := []string{"db"}
	read := map[string][]shown.Change{"db": {{Address: "db.a", Kind: "update"}}}
	more := map[string][]shown.Change{"db": {{Address: "db.a", Kind: "update"}, {Address: "db.b", Kind: "create"}}}
	codes := strings.Split((&Job{Commit: "a"}).FindManualApproval(keys, read, false, []string{"other"}).Accept, ",")
	if len(codes) != 2 || codes[0] != "other" {
		t.Errorf("the hint must keep the codes that the run had: %q", codes)
	}
	for _, c := range []struct {
		name               string
		job                Job
		changes            map[string][]shown.Change
		accepted           []string
		namesStacks, given bool
	}{
		{name: "the code", job: Job{Commit: "a", ByHand: true}, changes: read, accepted: codes, given: true},
		{name: "named stacks", job: Job{Commit: "a", ByHand: true}, changes: more, namesStacks: true, given: true},
		{name: "no input", job: Job{Commit: "a", ByHand: true}, changes: read},
		{name: "more changes", job: Job{Commit: "a", ByHand: true}, changes: more, accepted: codes},
		{name: "another commit", job: Job{Commit: "b", ByHand: true}, changes: read, accepted: codes},
		{name: "an unknown cause", job: Job{Commit: "a", mayBeByHand: true}, changes: read, accepted: codes, given: true},
		{name: "an unknown cause and no code", job: Job{Commit: "a", mayBeByHand: true}, changes: read, namesStacks: true},
		{name: "a push", job: Job{Commit: "a"}, changes: read, accepted: codes, namesStacks: true},
	} {
		if got := c.job.FindManualApproval(keys, c.changes, c.namesStacks, c.accepted); got.Given != c.given {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}

// Whatever keeps the record from the forge, the job says so. It fails if a loss would be unreviewed.
func TestUnrecordedReviewIsNeverSilent(t *testing.T) {
	t.Parallel()
	const pull = `{"head": {"sha": "head"}}`
	for _, c := range []struct {
		name, pull, post, author string
		noToken, optional, stale bool
		want                     string // a part of the reason
	}{
		{name: "no token", noToken: true, want: "is not set"},
		{name: "no token and no need", noToken: true, optional: true, want: "is not set"},
		{name: "a read-only token", pull: pull, post: "403", want: "pull-requests: write"},
		{name: "an App's token", pull: pull, author: "other[bot]", want: "not to an App's"},
		{name: "another repository", pull: "403", want: "403"},
		{name: "a newer commit", pull: `{"head": {"sha": "newer"}}`, stale: true, want: "another commit"},
		{name: "an early merge", pull: `{"merged": true}`, stale: true, want: "already merged"},
	} {
		for _, kind := range []string{"update", "destroy", "replace"} {
			j := Job{PullRequest: 7, Head: "head", Target: "main", Dir: ".", Checkout: git.At(t.TempDir())}
			r := Report{Rollout: v1.Rollout{Stacks: []v1.RolloutStack{{Key: "db"}}}, Shown: map[string][]shown.Change{"db": {{Address: "db.a", Kind: kind}}}}
			record, _ := shown.Record{Head: j.Head, Target: j.Target, Dir: j.Dir, Stacks: r.Shown}.Encode()
			responses := map[string]string{"/user": "403", "/pulls/7": c.pull, "GET /repos/a/b/issues/7/comments": "[]", "POST /repos/a/b/issues/7/comments": c.post}
			if c.author != "" {
				responses["GET /repos/a/b/issues/7/comments"] = fmt.Sprintf(`[{"id": 1, "user": {"login": %q}, "body": %q}]`, c.author, j.marker("")+"\n"+record+"\n")
				responses["/issues/comments/1"] = "{}"
			}
			if !c.noToken {
				j.Forge = connectForge(t, forge.GitHub, startResponder(t, responses))
			}

			cause := j.Comment(t.Context(), r)
			if cause == nil {
				t.Fatalf("%s: the job is silent", c.name)
			}
			said, err := j.JudgeUnrecorded(cause, r, !c.optional)
			if err != nil {
				said = problem.Join(err.Error(), problem.Hint(err))
			}
			mustFail := kind != "update" && !c.optional && !c.stale
			if (problem.Code(err) == api.Refused) != mustFail || !strings.Contains(said, c.want) {
				t.Errorf("%s, %s: got %q (%v)", c.name, kind, said, err)
			}
		}
	}
}

func TestCheckSetUp(t *testing.T) {
	const (
		key   = `{"key": "ASSIZE_PLAN_KEY", "protected": true}`
		token = `{"key": "ASSIZE_FORGE_TOKEN"}`
	)
	gitHub := func(rules, checks, secrets string) map[string]string {
		return map[string]string{
			"/environments/dev": guardedEnvironment, "/environments/production": rules,
			"/repos/a/b/branches/main": `{"protected": true, "protection": {"required_status_checks": {"checks": [` + checks + `]}}}`,
			"/actions/secrets":         secrets, "/customization/sub": `{"use_default": true, "sub_claim_prefix": "repo:a@1/b@2"}`,
		}
	}
	gitLab := func(mustSucceed bool, own, inherited string) map[string]string {
		project := fmt.Sprintf(`{"path_with_namespace": "a/b", "only_allow_merge_if_pipeline_succeeds": %t}`, mustSucceed)
		return map[string]string{"/projects/a/b": project, "/projects/a/b/variables": own, "/groups/a/variables": inherited}
	}
	checks, hasKey := `{"context": "plan-dev"}, {"context": "plan-production"}`, `{"secrets": [{"name": "ASSIZE_PLAN_KEY"}]}`
	for _, c := range []struct {
		name, service string
		responses     map[string]string
		earlier       bool     // the file is an earlier release's
		want          []string // the findings that are not sound
	}{
		{name: "GitHub, set up", service: workflow.GitHub, responses: gitHub(guardedEnvironment, checks, hasKey)},
		{
			name: "GitHub's defaults", service: workflow.GitHub, responses: gitHub(openEnvironment, `{"context": "plan-dev"}`, `{"secrets": []}`),
			want: []string{"approval weak", "branches weak", "merges weak", "secrets broken"},
		},
		{name: "an earlier file", service: workflow.GitHub, responses: gitHub(openEnvironment, checks, hasKey), earlier: true, want: []string{"approval broken", "branches weak"}},
		{name: "a weak token", service: workflow.GitHub, responses: gitHub(guardedEnvironment, checks, "403"), want: []string{"secrets unknown"}},
		{name: "GitLab, set up", service: workflow.GitLab, responses: gitLab(true, "["+key+"]", "["+token+`, {"key": "ASSIZE_PLAN_KEY"}]`)},
		{
			name: "GitLab's defaults", service: workflow.GitLab,
			responses: gitLab(false, "["+key+`, {"key": "ASSIZE_FORGE_TOKEN", "protected": true}, {"key": "DEV_VARIABLES", "protected": true}]`, "403"),
			want:      []string{"merges weak", "secrets broken", "secrets broken"},
		},
		{name: "an open login", service: workflow.GitLab, responses: gitLab(true, "["+key+","+token+`, {"key": "DEV_APPLY_KEY"}, {"key": "OTHER"}]`, "[]"), want: []string{"secrets weak"}},
	} {
		environments := []workflow.Environment{{Name: "dev", Unattended: true}, {Name: "production", Previous: "dev"}}
		path, text, err := workflow.Pipeline{Service: c.service, Dir: ".", Branches: []string{"main"}, Environments: environments}.Render()
		if err != nil {
			t.Fatal(err)
		}
		if c.earlier {
			text = []byte(strings.ReplaceAll(string(text), "--require-approval production", ""))
		}
		written, err := workflow.FindWritten(fstest.MapFS{path: {Data: text}})
		if err != nil || len(written) != 1 || len(written[0].Environments) != 2 || !written[0].Environments[0].Unattended || written[0].Environments[1].Unattended {
			t.Fatalf("%s: read %+v (%v)", c.name, written, err)
		}

		f := GuessForge(written[0].Pipeline, "example.test/a/b")
		f.API, f.Token = startResponder(t, c.responses), "token"
		findings, err := CheckSetUp(t.Context(), f, written[0], "main")
		var got []string
		for _, finding := range findings {
			if finding.Severity != Sound {
				got = append(got, finding.Name+" "+map[Severity]string{Unknown: "unknown", Weak: "weak", Broken: "broken"}[finding.Severity])
			}
		}
		prefix := map[string]string{workflow.GitHub: "repo:a@1/b@2:", workflow.GitLab: "project_path:a/b:"}[c.service]
		if err != nil || !slices.Equal(got, c.want) || !strings.HasSuffix(findings[len(findings)-1].Detail, prefix) {
			t.Errorf("%s: got %+v (%v), want %q", c.name, findings, err, c.want)
		}
	}
}

func TestGuessForge(t *testing.T) {
	for _, c := range []struct{ service, origin, want string }{
		{service: workflow.GitHub, origin: "ssh.github.com/a/b", want: "https://api.github.com"},
		{service: workflow.GitHub, origin: "acme.ghe.com/a/b", want: "https://api.acme.ghe.com"},
		{service: workflow.GitHub, origin: "git.example.test/a/b", want: "https://git.example.test/api/v3"},
		{service: workflow.GitLab, origin: "gitlab.com/a/b", want: "https://gitlab.com/api/v4"},
	} {
		if got := GuessForge(workflow.Pipeline{Service: c.service}, c.origin); got.API != c.want || got.Repository != "a/b" {
			t.Errorf("%s: got %+v", c.origin, got)
		}
	}
}

func TestFollowsManualJob(t *testing.T) {
	top := t.TempDir()
	pipeline := "apply-dev:\n  script: [assize ci apply]\napprove-prod:\napply-prod:\n"
	if err := os.WriteFile(filepath.Join(top, ".gitlab-ci.yml"), []byte(pipeline), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"apply-prod": true, "apply-dev": false, "deploy": false, "": false} {
		if got := (&Job{Top: top, name: name}).FollowsManualJob(); got != want {
			t.Errorf("%q: got %v", name, got)
		}
	}
}
