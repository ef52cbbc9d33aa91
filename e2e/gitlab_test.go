//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/gitlab"
	"github.com/assize-iac/assize/internal/forge/gitlabtest"
)

const nestedName = "teahouse/cloud/estate"

type gitLabProject struct{ *gitlabtest.Project }

func (p gitLabProject) conversation(number int) string {
	return withoutStates(p.Conversation(number))
}
func (p gitLabProject) openIssues() string { return p.OpenIssues() }

func (p gitLabProject) checkState(commit, name string) string {
	return strings.Replace(p.Status(commit, name), "failed", "failure", 1)
}

// A gitLabJourney has a stack with GitLab-managed state and a private module, both in a subgroup.
type gitLabJourney struct {
	*journey
	fake    *gitlabtest.Server
	project *gitlabtest.Project
}

func TestMergeRequestOnFakeGitLab(t *testing.T) {
	t.Parallel()
	j := gitLabJourney{journey: newJourney(t), fake: gitlabtest.Start(t)}
	j.startServer(j.fake.Host)
	j.connectProject()
	j.applyAndMerge()
	j.mergeAutomatically()
	j.signIn()
	j.run(*assize, "repo", "disconnect", nestedName, "--force")

	host, err := gitlab.Kind().NewHost(forge.Connection{URL: j.fake.URL, Account: "assize"}, forge.Credentials{Token: j.fake.Token("assize")}, http.DefaultTransport)
	j.check(err)
	j.removeOwnJobs()
	j.checkClient(host, nestedName)
	j.fake.Project(canaryName).Commit("main", canaryFiles())
	j.runCanary("gitlab", j.fake.Token("author"))
	if ran := j.fake.QuickActions(); len(ran) > 0 {
		t.Errorf("quick actions: %q", ran)
	}
}

func (j *gitLabJourney) connectProject() {
	j.fake.Webhooks = j.client
	j.fake.AddMembers("teahouse", gitlabtest.Maintainer, "assize", "state")
	j.fake.AddMembers("teahouse", gitlabtest.Developer, "author", "reviewer", "second")
	j.fake.AddMembers("teahouse", gitlabtest.Reporter, "reader")
	j.fake.AddMembers("teahouse/shop", gitlabtest.Developer, "author", "reviewer")
	j.fake.Project("teahouse/cloud/modules").Commit("main", map[string]string{"main.tf": "variable \"v\" {}\nresource \"terraform_data\" \"a\" { input = var.v }\n"})

	j.project = j.fake.Project(nestedName)
	j.files = map[string]string{
		"assize.yaml":        "tool: tofu\napply: {require_codeowner_review: true, allowed_teams: [shop]}\n",
		".gitlab/CODEOWNERS": "[Platform][2] @teahouse/shop @second\n*\n",
		"app/backend.tf": fmt.Sprintf(`terraform {
  backend "http" {
    address        = "%[1]s"
    lock_address   = "%[1]s/lock"
    unlock_address = "%[1]s/lock"
    lock_method    = "POST"
    unlock_method  = "DELETE"
    username       = "state"
  }
}`, fmt.Sprintf("%s/api/v4/projects/%d/terraform/state/app", j.fake.URL, j.project.ID))}
	j.push(gitLabProject{j.project})

	j.run(*assize, "forge", "add", "gitlab", "--url", j.fake.URL, "--token-file", j.writeFile("token", j.fake.Token("assize")))
	j.run(*assize, "repo", "connect", nestedName)
	j.run(*assize, "repo", "allow", nestedName, "teahouse/cloud/*")
	j.run(*assize, "variable", "set", "--repository", nestedName, "--env", "--sensitive", "--pull-requests", "--file", j.writeFile("state.env", "TF_HTTP_PASSWORD="+j.fake.Token("state")))
	config := j.writeFile("glab/config.yml", fmt.Sprintf("check_update: false\ntelemetry: false\nhosts:\n  localhost: {api_host: %q, api_protocol: http}\n", j.fake.Host))
	j.check(os.Chmod(config, 0o600))
}

// glab acts through GitLab's own command, which checks the fake.
func (j *gitLabJourney) glab(login string, args ...string) string {
	return j.run("/usr/bin/env", append([]string{"GLAB_CONFIG_DIR=" + j.dir + "/glab", "GITLAB_HOST=localhost", "HTTPS_PROXY=http://127.0.0.1:1", "GITLAB_TOKEN=" + j.fake.Token(login),
		installedPath(j.t, "../.bin/e2e/glab"), "mr", "--repo", j.project.PathWithNamespace}, args...)...)
}

func (j *gitLabJourney) commitValue(branch, value string) string {
	return j.repo.Commit(branch, map[string]string{"app/main.tf": fmt.Sprintf("module \"m\" {\n  source = %q\n  v = %q\n}\n", "git::"+j.fake.URL+"/teahouse/cloud/modules.git", value)})
}

// expectRefusal asks for an apply, and waits for a reply.
func (j *gitLabJourney) expectRefusal(want ...string) {
	j.t.Helper()
	j.glab("author", "note", "1", "--message", "assize apply")
	j.expectText(func() string {
		all := j.conversation()
		return all[strings.LastIndex(all, "\nassize apply\n"):]
	}, want...)
}

func (j *gitLabJourney) applyAndMerge() {
	head := j.commitValue("topic", "first")
	n := j.repo.Open("author", "topic")
	j.expectCheck(head, "assize/plan", "success")
	j.glab("reviewer", "approve", "1")

	// The approval is still listed after a push, and a new pipeline lacks the statuses.
	head = j.commitValue("topic", "second\n/merge\n")
	j.expectCheck(head, "assize/plan", "success")
	j.glab("second", "approve", "1")
	j.project.RunPipeline(n, map[string]string{"lint": "failed"})
	j.expectRefusal("2 of", "reviewer must revoke", "required checks failed: lint")
	j.project.AddEmptyPipeline("topic", "failed", "")
	j.expectCheck(head, "assize/plan", "success")
	j.expectRefusal("required checks failed: GitLab's pipeline")
	j.project.RunPipeline(n, map[string]string{"lint": "running"})
	j.expectCheck(head, "assize/apply", "canceled")
	j.glab("reviewer", "revoke", "1") // glab 1.91 refuses this once the pipeline has ended without success
	j.glab("reviewer", "approve", "1")
	j.project.SetJob(head, "lint", "success")
	if j.repo.Merge(n, "author") == nil || j.project.State("app") != "" {
		j.t.Fatal("the change was merged or applied too early")
	}

	j.glab("author", "note", "1", "--message", "assize apply")
	j.expectCheck(head, "assize/apply", "success")
	j.glab("author", "merge", "1", "--yes", "--auto-merge=false")
	if state, all := j.project.State("app"), j.conversation(); !strings.Contains(state, "second") || strings.Contains(all, "Edit ignored") {
		j.t.Errorf("want the value in the state, and no reply to a reaction:\n%s\n%s", state, all)
	}
	j.await("the release of the lock", func() bool { return j.listStacks()[0].LockedBy == 0 })
}

func (j *gitLabJourney) mergeAutomatically() {
	j.repo.Commit("main", map[string]string{"assize.yaml": strings.Replace(j.files["assize.yaml"], "{", "{auto_merge: merge, ", 1)})
	head := j.commitValue("next", "third")
	n := j.repo.Open("author", "next")
	j.project.RunPipeline(n, map[string]string{"lint": "success"})
	j.expectCheck(head, "assize/plan", "success")
	j.repo.Review(n, "reviewer", "APPROVED")
	j.repo.Review(n, "second", "APPROVED")
	j.repo.Comment(n, "author", "assize apply")
	j.expectText(func() string { return j.project.RunGit("show", "main:app/main.tf") }, "third")
}

// removeOwnJobs merges a change without a job of the project, so that Assize expects none in later merge requests.
func (j *gitLabJourney) removeOwnJobs() {
	j.repo.Commit("no-jobs", map[string]string{"NOTICE": "This project has no CI jobs.\n"})
	n := j.repo.Open("author", "no-jobs")
	j.project.RunPipeline(n, map[string]string{"assize/apply": "success"})
	j.check(j.repo.Merge(n, "author"))
}

func (j *gitLabJourney) signIn() {
	j.run(*assize, "forge", "add", "gitlab", "--url", j.fake.URL, "--client-id", "id", "--client-secret-file", j.writeFile("secret", "secret"))
	for _, email := range []string{"author@noreply." + strings.Split(j.fake.Host, ":")[0], "reader@example.test", "unconfirmed@example.test"} {
		j.check(j.api.Ask(j.t.Context(), v1.InviteMember{Organisation: "default", Email: email}, nil))
	}
	j.expectSignIn("author", "Sign out")
	j.expectSignIn("reader", "assize member invite reader@noreply.")

	j.run(*assize, "forge", "add", "gitlab", "--url", j.fake.URL, "--trust-emails")
	j.expectSignIn("reader", "Sign out")
	j.expectSignIn("stranger", "not been invited")
}

func (j *gitLabJourney) expectSignIn(login, want string) {
	browser := *j.client
	browser.Jar, _ = cookiejar.New(nil) // never fails
	browser.Jar.SetCookies(&url.URL{Scheme: "http", Host: j.fake.Host}, []*http.Cookie{{Name: "user", Value: login}})
	res, err := browser.Get("https://" + j.host + "/auth/gitlab")
	j.check(err)
	page, err := io.ReadAll(res.Body)
	res.Body.Close()
	if !strings.Contains(string(page), want) {
		j.t.Errorf("%s: want %q in:\n%s\n%v", login, want, page, err)
	}
}
