//go:build e2e

package e2e

import (
	"strings"
	"testing"
)

// TestBrokenBranchOnGitea repairs assize.yaml, then applies past a broken directory and a
// dependent whose plan fails.
func TestBrokenBranchOnGitea(t *testing.T) {
	t.Parallel()
	const (
		settings = "policies:\n  - path: policy\napply:\n  require_approvals: 1\n"
		policy   = "package main\n\ndeny contains \"too big\" if input.resource_changes[_].change.after.input == \"huge\"\n"
		stack    = "terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"x\" {\n  input = VALUE\n}\n"
	)
	j := newJourney(t)
	address := j.freeAddress()
	j.startServer(address)
	g := startGitea(j.deployment, address, j.ca)
	j.repo = g
	g.Commit("main", map[string]string{"assize.yaml": settings, "policy/size.rego": policy, "old/main.tf": "locals {\n"})
	j.run(*assize, "forge", "add", "gitea", "--url", g.url, "--token-file", j.writeFile("token", g.botToken+"\n"))
	j.run(*assize, "repo", "connect", repositoryName)
	g.Commit("main", map[string]string{"assize.yaml": "apply: [\n"})
	g.Protect("assize/plan", "assize/apply")

	head := g.Commit("repair", map[string]string{"assize.yaml": settings,
		"policy/size_test.rego": "package main\n\ntest_empty_plan_is_denied if count(deny) > 0 with input as {}\n"})
	n := g.Open("author", "repair") // the broken branch's issue may have taken the first number
	conversation := func() string { return g.conversation(n) }
	j.expectCheck(head, "assize/plan", "failure")
	j.expectText(conversation, "test_empty_plan_is_denied")
	head = g.Commit("repair", map[string]string{"policy/size_test.rego": "package main\n\ntest_empty_plan if count(deny) == 0 with input as {}\n"})
	j.expectText(conversation, "Repairs the default branch, not ready", "passed 1 test")
	g.Review(n, "reviewer", "APPROVED")
	j.expectCheck(head, "assize/apply", "success")
	j.check(g.Merge(n, "author"))

	head = g.Commit("change", map[string]string{"net/main.tf": strings.Replace(stack, "VALUE", `"created"`, 1),
		"app/main.tf": strings.Replace(stack, "VALUE", `file("missing")`, 1), "app/.assize.yaml": "depends_on: [net]\n"})
	n = g.Open("author", "change")
	j.expectCheck(head, "assize/plan", "success")
	j.expectText(conversation, "old has errors", "1 deferred stack")
	g.Review(n, "reviewer", "APPROVED")
	g.Comment(n, "author", "assize apply net")
	j.expectCheck(head, "assize/plan", "failure") // its dependency was not the cause
	if state := j.state("GET", "net", ""); !strings.Contains(state, "created") {
		t.Errorf("net was not applied: %s", state)
	}
}
