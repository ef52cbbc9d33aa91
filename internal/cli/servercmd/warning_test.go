package servercmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/convert/migrate"
)

func captureOutput() (g *globals, stdout, stderr *strings.Builder) {
	stdout, stderr = new(strings.Builder), new(strings.Builder)
	return &globals{Globals: &command.Globals{Out: stdout, Err: stderr}}, stdout, stderr
}

// serveWaitingRun serves a run that gets its reason for waiting only after it was created.
func serveWaitingRun(t *testing.T) {
	var logs, reads atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const stack = `{"id":"s","attributes":{"name":"app","migrated-from":"x"},"relationships":{"current-configuration-version":{"data":{"id":"c"}}}}`
		switch path := r.URL.Path; {
		case strings.HasSuffix(path, "/workspaces"):
			fmt.Fprintf(w, `{"data":[%s]}`, stack)
		case strings.HasSuffix(path, "/workspaces/s"):
			fmt.Fprintf(w, `{"data":%s}`, stack)
		case strings.Contains(path, "/logs/"):
			fmt.Fprintf(w, `{"done":%t}`, logs.Add(1) > 3)
		case path != "/v1/runs/r":
			fmt.Fprint(w, `{"id":"r","status":"plan_queued"}`)
		case reads.Add(1) <= 3:
			fmt.Fprint(w, `{"id":"r","status":"plan_queued","waiting":"no agent is online"}`)
		default:
			fmt.Fprint(w, `{"id":"r","status":"finished","final":true}`)
		}
	}))
	t.Cleanup(server.Close)
	for name, value := range map[string]string{"HOME": t.TempDir(), command.ServerURLVariable: server.URL, command.TokenVariable: "token", command.CAVariable: ""} {
		t.Setenv(name, value)
	}
}

func TestRunSaysThatItWaitsForAnAgent(t *testing.T) {
	serveWaitingRun(t)
	g, stdout, stderr := captureOutput()
	r, queued := newConnection(g), v1.Run{ID: "r", Status: "plan_queued", AgentPool: "pool_1"}
	if err := r.Connect(); err != nil {
		t.Fatal(err)
	}
	if err := g.showRun(t.Context(), r, queued); err != nil || !strings.Contains(stdout.String(), "for an agent") {
		t.Errorf("show printed %q, %v", stdout, err)
	}
	if err := g.followRun(t.Context(), r, queued, []string{"plan"}); err != nil || stderr.String() != "assize: waiting: no agent is online\n" {
		t.Errorf("follow printed %q, %v", stderr, err)
	}
}

func TestVerifySaysThatItWaitsForAnAgent(t *testing.T) {
	serveWaitingRun(t)
	g, _, stderr := captureOutput()
	cmd := newMigrateVerifyCmd(g)
	cmd.SetArgs([]string{"--organisation", "acme"})
	if err := cmd.ExecuteContext(t.Context()); err != nil || stderr.String() != "assize: waiting: app: no agent is online\n" {
		t.Errorf("got %q, %v", stderr, err)
	}
}

func TestVerifyCountsOnlyPlannedStacks(t *testing.T) {
	t.Parallel()
	g, stdout, _ := captureOutput()
	checks := []migrate.Check{{Outcome: migrate.PlanEmpty}, {Outcome: migrate.PlanUnused}, {Outcome: migrate.PlanUnused}, {Outcome: migrate.PlanNotStarted, Local: true}}
	err := g.showMigrationChecks(newConnection(g), checks, true)
	if err != nil || !strings.Contains(stdout.String(), "No changes in 1 stack (2 unused stacks and 1 local stack not planned).") {
		t.Errorf("got %q, %v", stdout, err)
	}
}

func TestRegistryHostNeedsADot(t *testing.T) {
	t.Parallel()
	for address, warns := range map[string]bool{"https://localhost:8443": true, "https://127.0.0.1:8443": false, "https://assize.example.com": false} {
		g, _, stderr := captureOutput()
		g.warnUnusableRegistry(address)
		if (stderr.Len() > 0) != warns {
			t.Errorf("%s: got %q", address, stderr)
		}
	}
}
