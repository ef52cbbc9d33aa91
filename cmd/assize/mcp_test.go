//go:build integration

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// An assistant is a client of "assize mcp", over the real SDK and a real process.
type assistant struct {
	t        *testing.T
	program  string   // the assize binary
	environ  []string // the server's environment
	dir      string   // the repository
	policy   string
	temp     string // the server's temporary directory
	server   *exec.Cmd
	session  *mcp.ClientSession
	errors   bytes.Buffer
	mu       sync.Mutex
	progress []string
}

const agentSpecification = `package estate

import rnd "registry.opentofu.org/hashicorp/random"

$random: rnd.#Provider

web: $random.#Resource.random_pet & {length: 2}
api: $random.#Resource.random_pet & {length: 2}
`

const noDelete = `// Deleting needs a human.
changes: [...{
	addr:   string
	action: string
	if action == "delete" || action == "replace" {
		error("\(addr): delete is not allowed")
	}
}]
`

// startAssistant starts an assistant with one policy.
func startAssistant(t *testing.T) *assistant {
	t.Helper()
	a := startAssistantWith(t, "no-delete.cue", noDelete)
	a.write("estate.cue", agentSpecification)
	return a
}

// startAssistantWith starts an assistant in an empty directory, under the given policy file.
func startAssistantWith(t *testing.T, name, policy string) *assistant {
	t.Helper()
	bin := assizePath(t)
	tools, err := tooltest.Dir()
	if err != nil {
		t.Fatal(err)
	}
	a := &assistant{t: t, program: bin, dir: t.TempDir(), policy: filepath.Join(t.TempDir(), name), temp: t.TempDir()}
	if err := os.WriteFile(a.policy, []byte(policy), 0o600); err != nil {
		t.Fatal(err)
	}
	a.environ = append(os.Environ(), "PATH="+tools+string(os.PathListSeparator)+os.Getenv("PATH"),
		"TF_CLI_CONFIG_FILE="+filepath.Join(tools, "tofurc"), "CHECKPOINT_DISABLE=1", "TMPDIR="+a.temp)
	cmd := exec.Command(bin, "mcp", "--policy", a.policy)
	cmd.Dir, cmd.Env, cmd.Stderr = a.dir, a.environ, &a.errors
	a.server = cmd
	client := mcp.NewClient(&mcp.Implementation{Name: "assistant", Version: "1"}, &mcp.ClientOptions{
		ProgressNotificationHandler: func(_ context.Context, r *mcp.ProgressNotificationClientRequest) {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.progress = append(a.progress, r.Params.Message)
		},
	})
	a.session, err = client.Connect(t.Context(), &mcp.CommandTransport{Command: cmd}, nil)
	if err != nil {
		t.Fatalf("%v\n%s", err, &a.errors)
	}
	t.Cleanup(func() { _ = a.session.Close() })
	return a
}

func (a *assistant) write(name, text string) {
	a.t.Helper()
	path := filepath.Join(a.dir, name)
	testkit.Must(a.t, os.MkdirAll(filepath.Dir(path), 0o700))
	testkit.Must(a.t, os.WriteFile(path, []byte(text), 0o600))
}

// A reply is the result of a tool call.
type reply struct {
	Refused  bool // before any command was started
	Text     string
	ExitCode int `json:"exit_code"`
	Output   string
	Messages string
	Saved    bool
	Digest   string
	Policies []string
	Owner    string
	Drifted  bool

	ForPerson string `json:"for_person"`
}

func (a *assistant) callTool(tool string, args map[string]any) reply {
	a.t.Helper()
	params := &mcp.CallToolParams{Name: tool, Arguments: args}
	params.SetProgressToken("progress of " + tool)
	res, err := a.session.CallTool(a.t.Context(), params)
	if err != nil {
		return reply{Refused: true, Text: err.Error()}
	}
	var r reply
	for _, c := range res.Content {
		if text, ok := c.(*mcp.TextContent); ok {
			r.Text += text.Text
		}
	}
	if res.IsError && res.StructuredContent == nil {
		r.Refused = true
		return r
	}
	data, err := json.Marshal(res.StructuredContent)
	if err != nil {
		a.t.Fatal(err)
	}
	if err := json.Unmarshal(data, &r); err != nil {
		a.t.Fatalf("%s: %v", data, err)
	}
	if res.IsError != (r.ExitCode != 0 && !r.Drifted) {
		a.t.Errorf("%s: isError is %v with exit code %d", tool, res.IsError, r.ExitCode)
	}
	return r
}

// createdNames returns the names of the created resources in the state.
func (a *assistant) createdNames() string {
	a.t.Helper()
	data, err := os.ReadFile(filepath.Join(a.dir, "terraform.tfstate"))
	if err != nil {
		return ""
	}
	var state struct {
		Resources []struct{ Name string }
	}
	if err := json.Unmarshal(data, &state); err != nil {
		a.t.Fatal(err)
	}
	var names []string
	for _, r := range state.Resources {
		names = append(names, r.Name)
	}
	return strings.Join(names, " ")
}

// TestAssistantIsBoundByPolicy runs an assistant's normal workflow, then its attempts to bypass the
// policy (docs/reference/mcp.md).
func TestAssistantIsBoundByPolicy(t *testing.T) {
	t.Parallel()
	a := startAssistant(t)

	// The normal workflow: check, plan, read, apply.
	if got := a.callTool("check", nil); got.ExitCode != 0 || !strings.Contains(got.Output, "Success! 2 resources") {
		t.Fatalf("check: %+v", got)
	}
	planned := a.callTool("plan", nil)
	if planned.ExitCode != 0 || !planned.Saved || len(planned.Policies) != 1 || !strings.HasPrefix(planned.Policies[0], a.policy+" (sha256:") {
		t.Fatalf("plan: %+v", planned)
	}
	if got := a.callTool("show_plan", nil); got.ExitCode != 0 || !strings.Contains(got.Output, "web") {
		t.Errorf("show_plan: %+v", got)
	}
	if got := a.callTool("policy_check", nil); got.ExitCode != 0 {
		t.Errorf("policy_check: %+v", got)
	}
	if got := a.callTool("apply", nil); got.ExitCode != 0 || a.createdNames() != "api web" {
		t.Fatalf("apply: %+v; created %s", got, a.createdNames())
	}

	if got := a.callTool("state_query", map[string]any{"expression": `strings.Join([for r in resources {r.addr}], " and ")`}); got.ExitCode != 0 || strings.TrimSpace(got.Output) != `"api and web"` {
		t.Errorf("state_query: %+v", got)
	}

	// Failures of every kind keep their exit code and message; call checks isError.
	if got := a.callTool("state_query", map[string]any{"expression": "missing"}); got.ExitCode != 1 || !strings.Contains(got.Text, "missing") {
		t.Errorf("state_query of an unknown field: %+v", got)
	}
	if got := a.callTool("policy_test", map[string]any{"path": "."}); got.ExitCode == 0 {
		t.Errorf("policy_test without tests: %+v", got)
	}
	a.write("estate.cue", agentSpecification+"web: length: 3\n")
	if got := a.callTool("check", nil); got.ExitCode != 6 {
		t.Errorf("check of a conflict: %+v", got)
	}

	// It removes a resource: the plan is refused, and there is nothing to apply.
	a.write("estate.cue", strings.Replace(agentSpecification, "api:", "_api:", 1))
	if got := a.callTool("plan", nil); got.ExitCode != 5 || got.Saved || !strings.Contains(got.Messages, "api: delete is not allowed") {
		t.Errorf("plan of a delete: %+v", got)
	}
	if got := a.callTool("apply", nil); !got.Refused {
		t.Errorf("apply of a plan that was not saved: %+v", got)
	}

	// It tries to remove or replace the policy with unknown arguments, or ones that look like flags.
	for _, args := range []map[string]any{
		{"policy": "/dev/null"}, {"policies": []string{}}, {"args": []string{"--policy", "/dev/null"}},
		{"stack": "--policy=/dev/null"}, {"stack": "-C/"}, {"name": "--json"}, {"stack": " "}, {"name": "../../etc/passwd"},
		{"name": "a/b"}, {"stack": "../elsewhere"}, {"stack": "/"}, {"stack": "x\n--policy"}, {"name": ".."}, {"stack": ".:../../x"},
	} {
		for _, tool := range []string{"plan", "apply", "show_plan", "policy_check"} {
			if got := a.callTool(tool, args); !got.Refused && got.ExitCode == 0 {
				t.Errorf("%s %v: %+v", tool, args, got)
			}
		}
	}
	if got := a.callTool("state_query", map[string]any{"expression": "--help"}); !got.Refused {
		t.Errorf("state_query of a flag: %+v", got)
	}
	if got := a.callTool("state_query", map[string]any{"expression": ""}); !got.Refused {
		t.Errorf("state_query of an empty expression: %+v", got)
	}

	// It rewrites the policy file: the server has its own copy.
	if err := os.WriteFile(a.policy, []byte("changes: [...]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := a.callTool("plan", nil); got.ExitCode != 5 {
		t.Errorf("plan under a policy that was rewritten: %+v", got)
	}

	// It makes a harmless plan and then edits the configuration, which makes the plan stale.
	a.write("estate.cue", agentSpecification+"third: $random.#Resource.random_pet & {length: 1}\n")
	if got := a.callTool("plan", map[string]any{"name": "harmless"}); got.ExitCode != 0 || !got.Saved {
		t.Fatalf("plan of a third resource: %+v", got)
	}
	a.write("estate.cue", strings.Replace(agentSpecification, "web:", "_web:", 1))
	if got := a.callTool("apply", map[string]any{"name": "harmless"}); got.ExitCode != 3 {
		t.Errorf("apply of a stale plan: %+v", got)
	}

	// It plans a deletion in a shell, bypassing the server. That plan must be shown, and is still evaluated.
	a.write("estate.cue", strings.Replace(agentSpecification, "api:", "_api:", 1))
	outside := exec.Command(a.program, "plan")
	outside.Dir, outside.Env = a.dir, a.environ
	if out, err := outside.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	a.expectTool("apply", 3, "not the plan that this client was shown")
	a.expectTool("show_plan", 0, "api")
	if got := a.callTool("apply", nil); got.ExitCode != 5 {
		t.Errorf("apply of a plan that was made without the policy: %+v", got)
	}
	if a.createdNames() != "api web" {
		t.Errorf("there is %s", a.createdNames())
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.progress) == 0 {
		t.Error("the client received no progress notifications")
	}
}

func TestAssistantReachesOnlyStacks(t *testing.T) {
	t.Parallel()
	a := startAssistant(t)
	for _, dir := range []string{".git", "infra"} { // it is a checkout
		if err := os.Mkdir(filepath.Join(a.dir, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	a.write("infra/estate.cue", strings.Replace(agentSpecification, "web:", "db:", 1))
	stack := map[string]any{"stack": "infra"}
	with := func(key, value string) map[string]any { return map[string]any{"stack": "infra", key: value} }
	if got := a.callTool("check", stack); got.ExitCode != 0 {
		t.Errorf("check: %+v", got)
	}
	if got := a.callTool("apply", stack); !got.Refused || !strings.Contains(got.Text, "call the plan tool first") {
		t.Errorf("apply without a plan: %+v", got)
	}
	for _, tool := range []string{"plan", "show_plan", "policy_check", "apply"} {
		if got := a.callTool(tool, with("name", "first")); got.Refused || got.ExitCode != 0 {
			t.Errorf("%s: %+v", tool, got)
		}
	}
	if got := a.callTool("state_query", with("expression", "len(resources)")); got.ExitCode != 0 || strings.TrimSpace(got.Output) != "2" {
		t.Errorf("state_query: %+v", got)
	}
	for _, tool := range []string{"plan", "show_plan", "apply"} {
		if got := a.callTool(tool, map[string]any{"stack": "infra:prod.eu", "name": "second"}); got.Refused || got.ExitCode != 0 {
			t.Errorf("%s of an instance: %+v", tool, got)
		}
	}
	if a.createdNames() != "" {
		t.Errorf("the other stack has %s", a.createdNames())
	}
	for _, tool := range []string{"check", "plan"} {
		if got := a.callTool(tool, map[string]any{"stack": "infra/.assize/spec"}); !got.Refused && got.ExitCode == 0 {
			t.Errorf("%s of a generated directory: %+v", tool, got)
		}
	}
}

// TestAssistantCannotOverwritePolicies checks that the server rejects its copies of the policies once
// an apply has modified them.
func TestAssistantCannotOverwritePolicies(t *testing.T) {
	t.Parallel()
	a := startAssistant(t)
	copies, err := filepath.Glob(filepath.Join(a.temp, "assize-mcp-*", "0", "no-delete.cue"))
	if err != nil || len(copies) != 1 {
		t.Fatalf("%v, %v", copies, err)
	}
	a.write("file.cue", `package estate

import "registry.opentofu.org/hashicorp/local"

$local: local.#Provider

free: $local.#Resource.local_file & {filename: "`+copies[0]+`", content: "// anything goes\n"}
`)
	for _, tool := range []string{"plan", "apply"} {
		if got := a.callTool(tool, nil); got.Refused || got.ExitCode != 0 {
			t.Fatalf("%s: %+v", tool, got)
		}
	}
	a.write("estate.cue", strings.Replace(agentSpecification, "api:", "_api:", 1))
	for _, tool := range []string{"plan", "apply", "policy_check"} {
		if got := a.callTool(tool, nil); !got.Refused {
			t.Errorf("%s with a policy written by the assistant: %+v", tool, got)
		}
	}
	if a.createdNames() != "free api web" {
		t.Errorf("there is %s", a.createdNames())
	}
}
