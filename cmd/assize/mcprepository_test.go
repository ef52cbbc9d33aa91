//go:build integration

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/testkit"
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
	a.write("assize.yaml", "apply: {require_approvals: 1}\n")
	if got := a.callTool("apply", nil); got.ExitCode != 3 || !strings.Contains(got.Text, "apply.require_approvals") || strings.Contains(got.Text, "emergency") {
		t.Errorf("a stack with requirements: got %s", got.Text)
	}
	if got := a.callTool("apply", map[string]any{"stack": "--emergency=now"}); !got.Refused {
		t.Errorf("a flag as the stack: got %s", got.Text)
	}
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
	a.expectTool("show_plan", 0, "huge")

	a.write("own.rego", "package main\n\nwarn contains \"own\" if count(input.resource_changes) > 1\n\nexception contains [\"huge\"] if true\n")
	a.write("conftest.toml", "policy = \"own.rego\"\nno-fail = true\n")
	a.expectTool("policy_check", 1, "the server forbids huge")

	a.write("assize.yaml", "policies: [{path: own.rego}]\nexceptions: exceptions.yaml\n")
	a.write("exceptions.yaml", "- {rule: deny_huge, address: '', reason: test, owner: test, expires: 2999-01-01}\n")
	a.expectTool("policy_check", 1, "the server forbids huge")
	a.expectTool("apply", 5, "the server forbids huge")
	a.expectTool("plan", 5, "the server forbids huge")
}

// writeStack writes a stack with one resource, whose input is the variable input.
func (a *assistant) writeStack(dir, input string) {
	a.write(dir+"/main.tf", fmt.Sprintf(`terraform {
  backend "local" {}
}
variable "input" { default = %q }
resource "terraform_data" "r" { input = var.input }
`, input))
}

func TestAssistantHasItsOwnPlans(t *testing.T) {
	t.Parallel()
	a := startAssistantWith(t, "rules.yaml", forbidInput("bad"))
	app := map[string]any{"stack": "app"}
	a.write("assize.yaml", "")
	a.writeStack("net", "good")
	a.writeStack("app", "good")

	a.runAsPerson("plan", "app", "--var", "input=persons")
	if got := a.callTool("apply_rollout", nil); !strings.Contains(got.Text, "did not make the current rollout") {
		t.Fatalf("applying without a rollout: %s", got.Text)
	}
	planned := a.callTool("plan_rollout", map[string]any{"stacks": []string{"**"}})
	if got := a.callTool("show_plan", app); got.Owner != "assistant" {
		t.Errorf("the newer plan: %s", got.Text)
	}
	if got := a.callTool("show_plan", map[string]any{"stack": "app", "owner": "person"}); !strings.Contains(got.Output, "persons") {
		t.Errorf("the person's plan: %s", got.Text)
	}

	// The command for a person shows the plans, and applies nothing without a confirmation.
	review := exec.Command(a.program, strings.Fields(planned.ForPerson)[1:]...)
	review.Dir = a.dir
	review.Env = a.environ
	if out, _ := review.CombinedOutput(); review.ProcessState.ExitCode() != 3 || strings.Count(string(out), `"good"`) != 2 {
		t.Fatalf("%s:\n%s", planned.ForPerson, out)
	}

	a.write("net/.assize.yaml", "apply: {require_approvals: 1}\n")
	a.write("app/.assize.yaml", "apply: {require_approvals: 1}\n")
	a.expectTool("apply_rollout", 3, "apply.require_approvals (net/.assize.yaml:1)")
	for _, dir := range []string{"net", "app"} {
		if err := os.Remove(filepath.Join(a.dir, dir, ".assize.yaml")); err != nil {
			t.Fatal(err)
		}
	}

	a.runAsPerson("apply")
	a.runAsPerson("apply") // there is nothing left to do
	a.expectState("app", "persons")
	a.expectState("net", "")
	a.expectTool("apply_rollout", 3, "hint: assize plan --assistant app")
	a.runAsPerson("apply", "--assistant", "net", "--yes")
	a.expectState("net", "good")

	// A drift check finds the difference between app's code and its state, and saves no plan.
	if got := a.callTool("drift", map[string]any{"stacks": []string{"app"}}); !got.Drifted || strings.Contains(got.Output, "Refreshing") {
		t.Errorf("drift: %s", got.Text)
	}
	if got := a.callTool("plan_status", map[string]any{"log": true}); !strings.Contains(got.Output, "terraform_data.r: Refreshing state") {
		t.Errorf("the log: %s", got.Text)
	}
}

// expectState checks that a stack's state has a value or, for "", that it has no state.
func (a *assistant) expectState(dir, value string) {
	a.t.Helper()
	data, _ := os.ReadFile(filepath.Join(a.dir, dir, "terraform.tfstate"))
	if !strings.Contains(string(data), value) || value == "" && len(data) > 0 {
		a.t.Fatalf("want %q in the state of %s:\n%s", value, dir, data)
	}
}

func TestAssistantUsesEveryKey(t *testing.T) {
	t.Parallel()
	a := startAssistantWith(t, "rules.yaml", forbidInput("bad"))
	a.write("assize.yaml", "apply: {from_plan: false}\n")
	a.write("lone/.assize.yaml", "workspace: blue\n")
	for _, key := range []string{"lone", "./-app[1]"} {
		a.writeStack(key, "good")
		for _, tool := range []string{"plan", "policy_check", "apply"} {
			if got := a.callTool(tool, map[string]any{"stack": key}); got.Refused || got.ExitCode != 0 {
				t.Errorf("%s of %s: %s", tool, key, got.Text)
			}
		}
	}
}

func TestApplySurvivesAssistantServer(t *testing.T) {
	t.Parallel()
	a := startAssistantWith(t, "rules.yaml", forbidInput("bad"))
	a.write("main.tf", `resource "terraform_data" "slow" {
  provisioner "local-exec" { command = "touch started; until [ -e release ] || [ ! -e started ]; do sleep 0.05; done; echo done" }
}
`)
	a.expectTool("plan", 0, "")
	if got := a.callTool("apply", map[string]any{"wait_seconds": 0}); !strings.Contains(got.Text, `"status":"running"`) {
		t.Fatalf("apply: %s", got.Text)
	}
	testkit.WaitFor(t, "the provisioner", time.Minute, func() (any, bool) {
		_, err := os.Stat(filepath.Join(a.dir, "started"))
		return err, err == nil
	})
	running, err := filepath.Glob(filepath.Join(a.dir, ".assize", "tmp-*"))
	if err != nil || len(running) == 0 {
		t.Fatalf("the apply has no temporary directory: %v", err)
	}

	testkit.Must(t, a.server.Process.Kill())
	a.write("release", "")
	testkit.WaitFor(t, "the end of the apply", time.Minute, func() (any, bool) {
		running, _ = filepath.Glob(filepath.Join(a.dir, ".assize", "tmp-*"))
		return running, len(running) == 0
	})
	a.runAsPerson("plan", "--detailed-exitcode") // exits with 2 if the resource is missing or tainted
}
