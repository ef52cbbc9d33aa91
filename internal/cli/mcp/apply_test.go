//go:build unix

package mcp

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// The server's program is the shell, so each command runs the script that has the command's name. The last
// argument is the directory of the exchange. An apply runs until the test creates the file release.
var scripts = map[string]string{
	"plan": `for dir; do :; done; [ ! -e slow ] || { echo creating; until [ -e release ]; do sleep 0.02; done; }
echo '{"digest": "planned"}' >"$dir/shown.jsonl"; case "$*" in *--affected*) echo "$$" >rollout; esac`,
	"show": `for dir; do :; done; echo '{"digest": "displayed"}' >"$dir/shown.jsonl"`,
	"apply": `for dir; do :; done
trap 'echo stopping >&2; exit 1' INT
cp "$dir/request.json" request.json
echo creating; touch started
until [ -e release ]; do sleep 0.02; done
echo '{"digest": "replanned"}' >"$dir/shown.jsonl"
echo created; touch finished`,
	"drift":    `trap 'exit 1' INT; echo creating; touch started; until [ -e release ]; do sleep 0.02; done; echo "$*"; exit 2`,
	"affected": `echo "$*"`,
	"policy":   `for dir; do :; done; echo '{"digest": "checked"}' >"$dir/shown.jsonl"`,
	"warrant":  "",
}

type session struct {
	*mcp.ClientSession
	t        *testing.T
	dir      string
	progress chan string
	served   chan error
}

func startSession(t *testing.T) *session {
	t.Helper()
	s := &session{t: t, dir: t.TempDir(), progress: make(chan string, 100), served: make(chan error, 1)}
	for name, script := range scripts {
		s.write(name, script)
	}
	options := Options{
		Program: "/bin/sh", Dir: s.dir, Policies: []string{filepath.Join(s.dir, "policy")}, Err: io.Discard,
		ExitCode: func(error) int { return 3 },
		Usable:   func([]string) error { return nil },
		FindStack: func(string, stack.PlanOwner) (Stack, error) {
			return Stack{Key: "app", Dir: s.dir, WarrantFile: filepath.Join(s.dir, "warrant"), FindDigest: func(string) string { return "" }}, nil
		},
		LastRollout: func() (string, error) { return s.read("rollout"), nil },
	}
	near, far := mcp.NewInMemoryTransports()
	go func() {
		s.served <- serveTransport(context.Background(), options, far)
		close(s.served)
	}()

	client := mcp.NewClient(&mcp.Implementation{Name: "test"}, &mcp.ClientOptions{
		ProgressNotificationHandler: func(_ context.Context, r *mcp.ProgressNotificationClientRequest) { s.progress <- r.Params.Message },
	})
	var err error
	s.ClientSession, err = client.Connect(t.Context(), near, nil)
	testkit.Must(t, err)
	t.Cleanup(func() {
		s.write("release", "")
		_ = s.Close()
		<-s.served
	})
	return s
}

func (s *session) write(name, text string) {
	testkit.Must(s.t, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
}

func (s *session) read(name string) string {
	data, _ := os.ReadFile(filepath.Join(s.dir, name))
	return string(data)
}

func (s *session) awaitFile(name string) {
	s.t.Helper()
	testkit.WaitFor(s.t, name, time.Minute, func() (any, bool) {
		_, err := os.Stat(filepath.Join(s.dir, name))
		return err, err == nil
	})
}

// call returns a tool's structured result and its text.
func (s *session) call(tool string, args map[string]any) (result Progress, text string) {
	s.t.Helper()
	reply, err := s.CallTool(s.t.Context(), &mcp.CallToolParams{Name: tool, Arguments: args})
	testkit.Must(s.t, err)
	text = reply.Content[0].(*mcp.TextContent).Text
	if reply.StructuredContent != nil {
		testkit.Must(s.t, json.Unmarshal([]byte(text), &result))
		if reply.IsError != result.hasFailed() {
			s.t.Errorf("%s: isError is %t for %s", tool, reply.IsError, text)
		}
	}
	return result, text
}

// abandon cancels a call once its apply has reported progress, as a client does at its time limit.
func (s *session) abandon(tool string) {
	s.t.Helper()
	ctx, cancel := context.WithCancel(s.t.Context())
	go func() {
		for <-s.progress != "creating" {
		}
		cancel()
	}()
	params := &mcp.CallToolParams{Name: tool}
	params.SetProgressToken(tool)
	if reply, err := s.CallTool(ctx, params); err == nil {
		s.t.Fatalf("%s returned before it was cancelled: %+v", tool, reply.Content[0])
	}
}

// listAllowed returns the digests that the latest apply was allowed to use.
func (s *session) listAllowed() []string {
	s.t.Helper()
	e, err := OpenExchange(s.dir)
	testkit.Must(s.t, err)
	return e.Allowed
}

func TestApplyOutlivesItsCall(t *testing.T) {
	for _, tool := range []string{"apply", "apply_rollout"} {
		t.Run(tool, func(t *testing.T) {
			s := startSession(t)
			s.call("plan_rollout", nil)
			s.abandon(tool)
			if got, text := s.call("apply_status", map[string]any{"wait_seconds": 0}); got.Status != "running" || got.ExitCode != nil || got.Output != "creating" {
				t.Errorf("during the apply: %s", text)
			}
			s.write("release", "")
			if got, text := s.call("apply_status", nil); got.Status != "finished" || *got.ExitCode != 0 || got.Output != "creating\ncreated\n" {
				t.Errorf("after the apply: %s", text)
			}
		})
	}
}

func TestInterruptApply(t *testing.T) {
	// A shell cannot trap a signal that it inherits as ignored, as in a background job.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	defer signal.Stop(signals)

	s := startSession(t)
	if got, text := s.call("apply", map[string]any{"wait_seconds": 0}); got.Status != "running" || got.ID != 1 {
		t.Fatalf("apply: %s", text)
	}
	s.awaitFile("started")
	for _, tool := range []string{"plan", "apply", "plan_rollout", "apply_rollout"} {
		if _, text := s.call(tool, nil); !strings.Contains(text, "apply 1 is still running") {
			t.Errorf("%s during the apply: %s", tool, text)
		}
	}
	if got, text := s.call("apply_interrupt", nil); !got.hasFailed() || !got.Interrupted || got.Messages != "stopping\n" {
		t.Errorf("apply_interrupt: %s", text)
	}

	s.write("release", "")
	if got, text := s.call("apply", nil); got.ID != 2 || got.Status != "finished" || got.hasFailed() {
		t.Errorf("the next apply: %s", text)
	}
	if got, text := s.call("apply_interrupt", nil); got.ID != 2 || got.Interrupted {
		t.Errorf("apply_interrupt after the end: %s", text)
	}
	if got, text := s.call("apply_status", map[string]any{"id": 1}); !got.Interrupted {
		t.Errorf("the earlier apply: %s", text)
	}
}

func TestApplyOutlivesItsClient(t *testing.T) {
	s := startSession(t)
	s.call("apply", map[string]any{"wait_seconds": 0})
	testkit.Must(t, s.Close())
	s.awaitFile("started")
	s.write("release", "")
	<-s.served
	if _, err := os.Stat(filepath.Join(s.dir, "finished")); err != nil {
		t.Errorf("the server returned before the apply finished: %v", err)
	}
}

func TestOnlyDeliveredPlansAreShown(t *testing.T) {
	s := startSession(t)
	s.call("plan_rollout", nil)
	s.call("policy_check", nil)
	s.abandon("apply_rollout")
	testkit.WaitFor(t, "the cancellation", time.Minute, func() (any, bool) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := s.CallTool(ctx, &mcp.CallToolParams{Name: "plan"}) // waits while the apply's own call lasts
		return err, err == nil
	})
	s.write("release", "")
	testkit.WaitFor(t, "the next apply", time.Minute, func() (any, bool) {
		got, text := s.call("apply_rollout", nil)
		return text, got.ID == 2
	})
	if got := s.listAllowed(); !slices.Equal(got, []string{"planned"}) {
		t.Errorf("after a result that the client did not read, it may apply %q", got)
	}

	s.call("show_plan", nil)
	s.call("apply", nil)
	if got := s.listAllowed(); !slices.Equal(got, []string{"displayed", "planned", "replanned"}) {
		t.Errorf("after reading the results, the client may apply %q", got)
	}

	digest := "sha256:" + strings.Repeat("a", 64)
	s.call("apply", map[string]any{"digest": digest})
	if got := s.listAllowed(); !slices.Equal(got, []string{digest}) {
		t.Errorf("with a digest, the client may apply %q", got)
	}
}

func TestInvalidApplyCalls(t *testing.T) {
	s := startSession(t)
	for _, c := range []struct {
		tool string
		args map[string]any
		want string
	}{
		{"apply", map[string]any{"digest": "abc"}, "invalid digest"},
		{"apply", map[string]any{"wait_seconds": -1}, "invalid wait_seconds"},
		{"apply_rollout", map[string]any{"wait_seconds": waitMax + 1}, "invalid wait_seconds"},
		{"apply_rollout", nil, "did not make the current rollout"},
		{"apply_status", nil, "has started no apply"},
		{"apply_interrupt", nil, "has started no apply"},
		{"plan_status", nil, "has started no plan"},
		{"plan", map[string]any{"wait_seconds": -1}, "invalid wait_seconds"},
		{"show_plan", map[string]any{"owner": "me"}, "invalid owner"},
		{"drift", map[string]any{"stacks": []string{"--json"}}, "must not start with -"},
		{"affected", map[string]any{"base": "--json"}, "must not start with -"},
	} {
		if _, text := s.call(c.tool, c.args); !strings.Contains(text, c.want) {
			t.Errorf("%s %v: got %s, want %q", c.tool, c.args, text, c.want)
		}
	}
}

func TestLongOutputKeepsItsEnd(t *testing.T) {
	s := &stream{lines: &recentLines{}}
	_, _ = io.WriteString(s, "first\n"+strings.Repeat("x", 2*headMax))
	_, _ = io.WriteString(s, "\n\nla")
	_, _ = io.WriteString(s, "st\n")
	text := s.kept.String()
	if !strings.HasPrefix(text, "first\n") || !strings.HasSuffix(text, "last\n") || len(text) != headMax+tailMax+len("\n[output truncated]\n") {
		t.Errorf("kept %d bytes: %.20q", len(text), text)
	}
	if lines, total := s.lines.readAfter(1); total != 3 || len(lines[0]) != lineMax || lines[1] != "last" {
		t.Errorf("%d lines: %.20q", total, lines)
	}
}

func TestPlanOutlivesItsCall(t *testing.T) {
	for _, tc := range []struct{ tool, want string }{
		{tool: "plan", want: `"for_person":"assize apply --assistant app"`},
		{tool: "plan_rollout", want: `"for_person":"assize apply --assistant --all"`},
	} {
		t.Run(tc.tool, func(t *testing.T) {
			s := startSession(t)
			s.write("slow", "")
			s.abandon(tc.tool)
			if got, text := s.call("plan_status", map[string]any{"wait_seconds": 0}); got.Status != "running" || got.ExitCode != nil {
				t.Errorf("during the plan: %s", text)
			}
			s.write("release", "")
			if _, text := s.call("plan_status", nil); !strings.Contains(text, tc.want) {
				t.Errorf("after the plan: %s", text)
			}
			s.call(strings.Replace(tc.tool, "plan", "apply", 1), nil)
			if got := s.listAllowed(); !slices.Equal(got, []string{"planned"}) {
				t.Errorf("the client may apply %q", got)
			}
		})
	}
}

func TestLookingTools(t *testing.T) {
	signals := make(chan os.Signal, 1) // as in TestInterruptApply
	signal.Notify(signals, os.Interrupt)
	defer signal.Stop(signals)

	s := startSession(t)
	if got, text := s.call("affected", map[string]any{"base": "main", "skip": []string{"dns"}}); got.Output != "--skip dns --base main\n" {
		t.Errorf("affected: %s", text)
	}
	s.call("drift", map[string]any{"wait_seconds": 0})
	s.awaitFile("started")
	if _, text := s.call("plan", nil); !strings.Contains(text, "plan 1 is still running; call plan_status") {
		t.Errorf("plan during the drift check: %s", text)
	}
	if got, text := s.call("plan_interrupt", nil); !got.Interrupted || !got.hasFailed() {
		t.Errorf("plan_interrupt: %s", text)
	}

	s.write("release", "")
	reply, err := s.CallTool(t.Context(), &mcp.CallToolParams{Name: "drift"})
	testkit.Must(t, err)
	if text := reply.Content[0].(*mcp.TextContent).Text; reply.IsError || !strings.Contains(text, `"drifted":true`) || !strings.Contains(text, "--all") {
		t.Errorf("drift: isError is %t for %s", reply.IsError, text)
	}
}

func TestBriefOutput(t *testing.T) {
	long := strings.Repeat("x", 2*progressLineMax)
	for _, tc := range []struct {
		name   string
		writes []string
		want   string
	}{
		{name: "refresh", writes: []string{"a.b[\"c d\"]: Refreshing state... [id=1]\nPlan: 1\n"}, want: "Plan: 1\n"},
		{name: "split line", writes: []string{"data.a.b: Read", "ing...\ndata.a.b: Read complete after 0s\nend"}, want: "end"},
		{name: "apply", writes: []string{"a.b: Creating...\na.b: Still creating... [10s elapsed]\n"}, want: "a.b: Creating...\n"},
		{name: "value in a diff", writes: []string{"      + a.b: Refreshing state...\n"}, want: "      + a.b: Refreshing state...\n"},
		{name: "many outputs", writes: []string{"Outputs:\n\n" + strings.Repeat("a = 1\n", 100) + "\nApplied\n"},
			want: "Outputs:\n\n" + strings.Repeat("a = 1\n", 18) + "[more outputs are in the log; state_query reads any of them]\n\nApplied\n"},
		{name: "end of a long line", writes: []string{long, "a.b: Reading...\n"}, want: long + "a.b: Reading...\n"},
	} {
		var b briefOutput
		for _, text := range tc.writes {
			b.add([]byte(text))
		}
		if got := b.String(); got != tc.want {
			t.Errorf("%s: got %.100q, want %.100q", tc.name, got, tc.want)
		}
	}
}
