//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/codeowners"
	"github.com/assize-iac/assize/internal/forge/gitea"
	"github.com/assize-iac/assize/internal/forge/github"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

const teamSettings = `tool: tofu
branches: {env/live: [app]}
trusted_bots: [reader]
plan: {require_approval: true}
apply: {auto_merge: squash, require_checks: [lint]}
`

func appStack(value string) map[string]string {
	return map[string]string{"app/main.tf": fmt.Sprintf("terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"x\" { input = %q }\n", value)}
}

// One pull request into a protected environment branch, driven by a bot without write access.
func TestPullRequestSettingsOnGitea(t *testing.T) {
	t.Parallel()
	j := newJourney(t)
	address := j.freeAddress()
	j.startServer(address)
	g := startGitea(j.deployment, address, j.ca)
	j.repo = g
	g.Commit("main", map[string]string{"assize.yaml": teamSettings, "app/.assize.yaml": "apply: {require_approvals: 2}\n"})
	base := g.Commit("env/live", appStack("one"))
	g.callApi("admin", "POST "+giteaRepository+"/branch_protections", object{"rule_name": "env/*", "required_approvals": 1, "block_on_outdated_branch": true,
		"block_on_rejected_reviews": true, "enable_status_check": true, "status_check_contexts": []string{"assize/*", "ci/*"}}, nil)
	j.run(*assize, "forge", "add", "gitea", "--url", g.url, "--token-file", j.writeFile("token", g.botToken+"\n"))
	j.run(*assize, "repo", "connect", repositoryName)

	head := g.Commit("change", appStack("two"))
	g.callApi("author", "POST "+giteaRepository+"/pulls", object{"title": "Change", "head": "change", "base": "env/live"}, nil)
	report := func(name, state string) {
		g.callApi("author", "POST "+giteaRepository+"/statuses/"+head, object{"context": name, "state": state}, nil)
	}
	j.expectText(j.conversation, "Waiting to plan 1 stack")
	report("lint", "failure")
	g.callApi("reviewer", "POST "+giteaRepository+"/pulls/1/reviews", object{"event": "REQUEST_CHANGES", "body": "Not yet"}, nil)
	g.Review(1, "reader", "APPROVED")
	j.expectText(j.conversation, "need 2 approvals and have 1", "checks failed: lint", "not finished: ci/*", "changes are requested by reviewer")

	report("lint", "success")
	report("ci/build/linux", "success")
	g.Review(1, "reviewer", "APPROVED")
	j.expectText(j.conversation, "Ready to apply 1 stack")
	host := gitea.New(forge.Connection{URL: g.url, Account: "assize"}, forge.Credentials{Token: g.botToken}, http.DefaultTransport)
	c := host.Client(forge.Repository{Name: repositoryName})
	if err := c.Merge(t.Context(), 1, head, "squash"); err == nil {
		t.Fatal("the merge bypassed branch protection")
	}
	g.Comment(1, "reader", "assize apply")
	var merged forge.PullRequest
	j.expectText(func() string {
		var err error
		merged, err = c.PullRequest(t.Context(), 1)
		j.check(err)
		return merged.MergedBy
	}, "assize")
	g.git("fetch", g.remoteURL("author"), "env/live")
	if parents := g.git("log", "-1", "--format=%P", merged.MergeCommit); parents != base || !strings.Contains(j.state("GET", "app", ""), `"two"`) {
		t.Errorf("want an applied state and a squashed commit on %s, got the parents %s", base, parents)
	}

	stale := g.Commit("other", map[string]string{"NOTES": "one"})
	g.Commit("other", map[string]string{"NOTES": "two"})
	n := g.Open("author", "other")
	j.checkApprovalAfterForcePush(g, c, n, "other")
	j.await("the refusal of an earlier head", func() bool {
		err := c.Merge(t.Context(), n, stale, "merge")
		if err == nil {
			t.Fatal("merged a head that was not asked for")
		}
		return strings.Contains(err.Error(), "head out of date")
	})
	g.callApi("author", fmt.Sprintf("PATCH %s/pulls/%d", giteaRepository, n), object{"base": "env/live"}, nil)
	if status, err := c.MergeStatus(t.Context(), forge.PullRequest{Number: n, Head: stale, Base: "env/live"}); !strings.Contains(fmt.Sprint(status.Unmet), "up to date") {
		t.Errorf("an outdated branch: %+v, %v", status, err)
	}
	j.checkNewerGiteaRules(g)
}

// newerGitea adds the settings of later versions to each protection rule.
type newerGitea struct{}

func (newerGitea) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := http.DefaultTransport.RoundTrip(r)
	if err != nil || !strings.HasSuffix(r.URL.Path, "/branch_protections") {
		return res, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	rules := strings.ReplaceAll(string(body), `"rule_name"`, `"block_on_codeowner_reviews":true,"block_on_audit":true,"block_on_other":false,"rule_name"`)
	res.Body = io.NopCloser(strings.NewReader(rules))
	return res, err
}

func (j *journey) checkNewerGiteaRules(g *giteaServer) {
	g.Commit("owned", map[string]string{".gitea/CODEOWNERS": "db/.* @teahouse/shop\nnet/.* @admin\n"})
	g.callApi("admin", "POST "+giteaRepository+"/branch_protections", object{"rule_name": "owned"}, nil)
	pr := forge.PullRequest{Base: "owned", Head: g.Commit("db", map[string]string{"db/NOTES": "one", ".gitea/CODEOWNERS": "# none\n"})}
	var opened struct{ Number int }
	g.callApi("author", "POST "+giteaRepository+"/pulls", object{"title": "Change", "head": "db", "base": pr.Base}, &opened)
	pr.Number = opened.Number

	host := gitea.New(forge.Connection{URL: g.url, Account: "assize"}, forge.Credentials{Token: g.botToken}, newerGitea{})
	expect := func(want ...string) {
		j.t.Helper()
		status, err := host.Client(forge.Repository{Name: repositoryName}).MergeStatus(j.t.Context(), pr)
		if err != nil || !slices.Equal(status.Unmet, want) {
			j.t.Errorf("got %q, %v; want %q", status.Unmet, err, want)
		}
	}
	unknown := forge.DescribeUnknown("block_on_audit")
	g.Review(pr.Number, "reader", "APPROVED")
	expect(unknown, codeowners.Rule)
	g.Review(pr.Number, "reviewer", "APPROVED")
	expect(unknown)
	g.Review(pr.Number, "reviewer", "CHANGES_REQUESTED")
	expect(unknown, codeowners.Rule)
}

// checkApprovalAfterForcePush confirms that Gitea, unlike GitHub, keeps an approval's commit when the diff stays the same.
func (j *journey) checkApprovalAfterForcePush(g *giteaServer, c forge.Client, number int, branch string) {
	approved := g.git("rev-parse", "HEAD")
	g.Review(number, "reviewer", "APPROVED")
	g.git("commit", "--amend", "-m", "Reword")
	g.git("push", "--force", g.remoteURL("author"), "HEAD:refs/heads/"+branch)
	j.expectText(func() string {
		return g.git("ls-remote", g.remoteURL("author"), fmt.Sprintf("refs/pull/%d/head", number))
	}, g.git("rev-parse", "HEAD"))
	if reviews, err := c.Reviews(j.t.Context(), number); len(reviews) != 1 || reviews[0].Commit != approved {
		j.t.Errorf("approval before a force push: %+v, %v", reviews, err)
	}
}

// The fake's routes for branch protection and merging follow GitHub's description.
func TestMergeTrafficOnFakeGitHub(t *testing.T) {
	t.Parallel()
	fake, ctx := githubtest.Start(t), t.Context()
	d := &deployment{t: t}
	r := fake.Repository(repositoryName)
	base := r.Commit("main", appStack("one"))
	head := r.Commit("change", appStack("two"))
	r.Protect("build")
	r.SetRuleset("scan")
	r.ReportCheck(head, "build", "success")
	r.ReportStatus(head, "scan", "success")
	app, err := github.New(forge.Connection{URL: fake.URL, AppID: githubtest.AppID}, forge.Credentials{PrivateKey: githubtest.PrivateKey()}, http.DefaultTransport)
	d.check(err)
	all, err := app.Repositories(ctx)
	d.check(err)
	c := app.Client(all[0])
	pr, err := c.PullRequest(ctx, r.Open("author", "change"))
	d.check(err)
	if status, err := c.MergeStatus(ctx, pr); fmt.Sprint(status) != "{[{build success true} {scan success true}] [more approving reviews] true}" {
		t.Errorf("got %v, %v", status, err)
	}
	r.Review(pr.Number, "reviewer", "APPROVED")

	fake.SetTeam("teahouse/shop", "reviewer")
	r.AddReviewRule(githubtest.TeamReview("teahouse/shop", 2, "app/**"))
	r.AddReviewRule(object{"require_code_owner_review": true, "require_last_push_approval": true})
	r.Commit("main", map[string]string{"CODEOWNERS": "* @teahouse/shop"})
	head = r.Rebase("change")
	if status, err := c.MergeStatus(ctx, pr); fmt.Sprint(status.Unmet) != "[more approving reviews by the team shop (1 of 2)]" {
		t.Errorf("got %v, %v", status, err)
	}
	r.ForgetLastPush()
	if reviews, err := c.Reviews(ctx, pr.Number); len(reviews) != 1 || reviews[0].Commit == head {
		t.Errorf("approval before a rebase: %+v, %v", reviews, err)
	}

	r.ReportCheck(head, "build", "success")
	r.ReportStatus(head, "scan", "success")
	if err := c.Merge(ctx, pr.Number, base, "merge"); !strings.Contains(fmt.Sprint(err), "Head branch was modified") {
		t.Errorf("merging another head: %v", err)
	}
	d.check(c.Merge(ctx, pr.Number, head, "rebase"))
	validateGitHubTraffic(t, fake.Traffic())
}
