//go:build integration

package main

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

const assistantRego = `package main

deny_huge contains "the server forbids huge" if input.resource_changes[_].change.after.input == "huge"
`

func forbidInput(pattern string) string {
	return fmt.Sprintf("- {id: input, level: deny, type: terraform_data, path: input, op: not_matches, value: %q, message: the repository forbids it}\n", pattern)
}

func (a *assistant) writeResource(name, input string) {
	a.write("main.tf", fmt.Sprintf("terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" %q { input = %q }\n", name, input))
}

func (a *assistant) expectTool(tool string, code int, text string) {
	a.t.Helper()
	if got := a.callTool(tool, nil); got.Refused || got.ExitCode != code || !strings.Contains(got.Output+got.Messages, text) {
		a.t.Fatalf("%s: got %s, want exit code %d and %q", tool, got.Text, code, text)
	}
}

// runAsPerson runs a command beside the server.
func (a *assistant) runAsPerson(args ...string) {
	a.t.Helper()
	cmd := exec.Command(a.program, args...)
	cmd.Dir, cmd.Env = a.dir, a.environ
	if out, err := cmd.CombinedOutput(); err != nil {
		a.t.Fatalf("%v\n%s", err, out)
	}
}

func TestAssistantIsBoundByRepository(t *testing.T) {
	t.Parallel()
	a := startAssistantWith(t, "server.rego", assistantRego)
	a.write("rules.yaml", forbidInput("public"))
	a.writeResource("r", "public")

	// Settings that arrive after the plan count too.
	a.expectTool("plan", 0, "")
	a.write("assize.yaml", "policies: [{path: rules.yaml}]\n")
	a.expectTool("policy_check", 1, "the repository forbids it")
	a.expectTool("apply", 5, "the repository forbids it")
	a.write("assize.yaml", "policies: [{path: missing.yaml}]\n")
	a.expectTool("apply", 5, "missing.yaml")
	a.write("assize.yaml", "checks: [{name: lint, command: exit 1}]\n")
	a.expectTool("apply", 5, "lint")
	a.expectTool("plan", 5, "lint")

	a.write("assize.yaml", "policies: [{path: rules.yaml, enforcement: soft_mandatory}]\nexceptions: exceptions.yaml\n")
	a.write("exceptions.yaml", "- {rule: input, address: terraform_data.excepted, reason: test, owner: test, expires: 2999-01-01}\n")
	a.expectTool("plan", 5, "assize override")
	a.expectTool("apply", 5, "assize override")
	if names := a.createdNames(); names != "" {
		t.Fatalf("a denied plan created %s", names)
	}
	a.runAsPerson("override", "--justification", "reviewed")
	a.expectTool("apply", 0, "")

	a.writeResource("excepted", "public")
	for _, tool := range []string{"plan", "policy_check", "apply"} {
		a.expectTool(tool, 0, "")
	}
	if names := a.createdNames(); names != "excepted" {
		t.Errorf("created %q", names)
	}
}

func TestRepositoryCannotWeakenAssistantPolicy(t *testing.T) {
	t.Parallel()
	a := startAssistantWith(t, "server.rego", assistantRego)
	a.writeResource("r", "huge")
	a.runAsPerson("plan")

	a.write("own.rego", "package main\n\nwarn contains \"own\" if count(input.resource_changes) > 1\n\nexception contains [\"huge\"] if true\n")
	a.write("conftest.toml", "policy = \"own.rego\"\nno-fail = true\n")
	a.expectTool("policy_check", 1, "the server forbids huge")

	a.write("assize.yaml", "policies: [{path: own.rego}]\nexceptions: exceptions.yaml\n")
	a.write("exceptions.yaml", "- {rule: deny_huge, address: '', reason: test, owner: test, expires: 2999-01-01}\n")
	a.expectTool("policy_check", 1, "the server forbids huge")
	a.expectTool("apply", 5, "the server forbids huge")
	a.expectTool("plan", 5, "the server forbids huge")
}

func TestAssistantAppliesOnlyItsOwnRollout(t *testing.T) {
	t.Parallel()
	a := startAssistantWith(t, "rules.yaml", forbidInput("bad"))
	all := map[string]any{"stacks": []string{"**"}}
	a.write("main.tf", "terraform {\n  backend \"local\" {}\n}\n"+`resource "terraform_data" "a" {}`)

	a.callTool("plan_rollout", all)
	a.runAsPerson("plan", "--all")
	if got := fmt.Sprint(a.callTool("apply_rollout", nil)); !strings.Contains(got, "did not make the current rollout") {
		t.Fatalf("applying a person's rollout: %s", got)
	}

	a.callTool("plan_rollout", all)
	a.expectTool("apply_rollout", 0, "1 applied")
}
