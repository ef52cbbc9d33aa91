//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// previousRelease is the commit that servers are upgraded from.
const previousRelease = "3812c3fb"

// TestRollingUpgrade replaces two replicas, one at a time, while each of them runs an apply.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	d := &deployment{t: t, dir: t.TempDir()}
	const build = `mkdir "$2" && git -C .. archive "$1" | tar -xC "$2" && go build -C "$2" -ldflags '-s -w' -o assize ./cmd/assize`
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", build, "sh", previousRelease, filepath.Join(d.dir, "previous")).CombinedOutput(); err != nil {
		t.Fatalf("building %s, which needs the Git history: %v\n%s", previousRelease, err, out)
	}
	previous := filepath.Join(d.dir, "previous", "assize")

	d.setenv("PATH="+installedPath(t, "../.bin")+":"+os.Getenv("PATH"), "HOME="+d.dir, "ASSIZE_RUN_CAPACITY=1", "ASSIZE_DEFAULT_EXECUTION_MODE=remote")
	d.setenv("ASSIZE_ARTIFACTS="+filepath.Join(d.dir, "artifacts"), "ASSIZE_ARTIFACT_KEY="+d.run(previous, "server", "keygen"))
	var waiting atomic.Int64
	var open atomic.Bool
	gate := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		for waiting.Add(1); !open.Load() && t.Context().Err() == nil; {
			time.Sleep(50 * time.Millisecond)
		}
	}))
	t.Cleanup(gate.Close)
	d.setenv("ASSIZE_ALLOW_NETWORK=" + gate.Listener.Addr().String())
	d.newDatabase()
	d.startReplicas(previous)

	d.writeFile("stack/main.tf", fmt.Sprintf(`resource "terraform_data" "slow" {
  provisioner "local-exec" { command = "curl -fsS %s" }
}`, gate.URL))
	d.run("/bin/tar", "czf", "stack.tgz", "-C", "stack", ".")
	var runs []string
	start := func(name string) {
		var started struct{ ID string }
		d.run(previous, "stack", "create", name)
		d.check(json.Unmarshal([]byte(d.run(previous, "run", "start", name, "--archive", "stack.tgz", "--auto-apply", "--detach", "--json")), &started))
		runs = append(runs, started.ID)
	}
	allApplied := func() bool {
		applied := true
		for _, id := range runs {
			body := d.callAsAdmin("GET", "/v1/runs/"+id, "")
			var r struct{ Status string }
			d.check(json.Unmarshal([]byte(body), &r))
			if r.Status == "failed" || r.Status == "uncertain" {
				t.Fatal(body)
			}
			applied = applied && r.Status == "applied"
		}
		time.Sleep(200 * time.Millisecond)
		return applied
	}
	start("first")
	start("second")
	d.await("both applies", func() bool { return !allApplied() && waiting.Load() == 2 })

	for i := range d.addresses {
		d.stop[i](syscall.SIGTERM)
		d.startReplica(i, *assize)
		d.awaitListener(d.addresses[i])
		start(fmt.Sprint("during", i))
	}
	open.Store(true)
	d.await("every run", allApplied)
	if n := waiting.Load(); n != int64(len(runs)) {
		t.Errorf("%d runs applied %d times", len(runs), n)
	}
	d.run(*assize, "server", "verify")
}
