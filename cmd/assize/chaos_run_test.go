//go:build integration

package main

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// Each apply reports its number to the test and waits for the response.
const runChaosConfig = `
variable "number" {}
resource "terraform_data" "a" {
  triggers_replace = "number-${var.number}."
  provisioner "local-exec" {
    interpreter = ["bash", "-c"]
    command     = "exec 3<>/dev/tcp/%s; printf 'GET /${var.number} HTTP/1.0\\r\\n\\r\\n' >&3; read -r <&3"
  }
}
`

// stuckAfter is longer than the server waits for a silent runner.
const stuckAfter = 6 * time.Minute

type runChaos struct {
	*replicaPair
	runs []chaosRun // by number
}

type chaosRun struct {
	v1.Run
	applies atomic.Int64
	during  func() // called while it applies
}

func (r *chaosRun) wasUncertain() bool {
	return slices.ContainsFunc(r.Events, func(e v1.RunEvent) bool { return e.Action == "uncertain" })
}

// TestRunChaos kills servers, Postgres and runners during REMOTE_RUNS remote runs of the real tofu on
// two replicas. No run may apply twice, lose state, get stuck, leak a lease or release another's
// lock. SEED repeats the choices, though not the timing.
func TestRunChaos(t *testing.T) {
	t.Parallel()
	rounds, seed := max(envNumber(t, "REMOTE_RUNS", 7), 3), envNumber(t, "SEED", 1)
	t.Logf("REMOTE_RUNS=%d SEED=%d", rounds, seed)
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	c := &runChaos{runs: make([]chaosRun, rounds)}
	applying, resume := make(chan struct{}), make(chan struct{})
	for n := range c.runs {
		pause := time.Duration(random.IntN(400)) * time.Millisecond
		c.runs[n].during = func() { time.Sleep(pause) }
		if n < 2 {
			c.runs[n].during = sync.OnceFunc(func() { applying <- struct{}{}; <-resume })
		}
	}
	cloud := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		n, _ := strconv.Atoi(r.URL.Path[1:])
		c.runs[n].applies.Add(1)
		c.runs[n].during()
	}))
	t.Cleanup(cloud.Close)
	address := cloud.Listener.Addr().String()
	c.replicaPair = newReplicaPair(t, "--default-execution-mode", "remote", "--run-capacity", "2", "--allow-network", address,
		"--tool-mirror", "http://localhost:1") // tofu comes from PATH
	stacks := c.createStacks(min(1+rounds/4, 5), fmt.Sprintf(runChaosConfig, strings.Replace(address, ":", "/", 1)))

	// The first apply must survive a restart, and the second must be uncertain without its runner.
	for n, fault := range []func(){func() { c.killVictim("both servers", random) }, c.killSupervisors} {
		ended := make(chan struct{})
		go func() { defer close(ended); c.completeRun(stacks[0], n) }()
		select {
		case <-applying:
			fault()
			resume <- struct{}{}
			<-ended
		case <-ended:
		}
		if r := &c.runs[n]; (r.Status == "applied") != (n == 0) || r.wasUncertain() != (n == 1) {
			t.Fatalf("run %d: %+v", n, r.Run)
		}
	}
	t.Logf("killed: %v", c.runWithFaults(stacks, random))
	if err := retryFor(stuckAfter, c.checkIdle); err != nil {
		t.Error(err)
	}
	c.checkRuns()
	c.checkAudit()
}

func (c *runChaos) killSupervisors() {
	for _, pid := range c.supervisorPIDs() {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}

func (c *runChaos) createStacks(count int, config string) (ids []string) {
	for i := range count {
		var s v1.Stack
		var packed bytes.Buffer
		err := archive.Pack(&packed, fstest.MapFS{"main.tf": {Data: []byte(config), Mode: 0o644}}, []string{"main.tf"})
		if err == nil {
			err = c.callAPI(v1.CreateStack{Organisation: "default", Name: fmt.Sprint("chaos", i)}, &s)
		}
		if err != nil {
			c.t.Fatal(err)
		}
		if err := c.callAPI(v1.UploadConfiguration{Stack: s.ID, Body: &packed}, nil); err != nil {
			c.t.Fatal(err)
		}
		ids = append(ids, s.ID)
	}
	return ids
}

// runWithFaults completes the remaining runs, two per stack at a time so that they queue. Faults
// follow progress, not the clock, so a slow machine sees no more of them.
func (c *runChaos) runWithFaults(stacks []string, random *rand.Rand) map[string]int {
	numbers := make(chan int)
	var workers sync.WaitGroup
	for _, stack := range slices.Repeat(stacks, 2) {
		workers.Go(func() {
			for n := range numbers {
				c.completeRun(stack, n)
			}
		})
	}
	victims, killed := []string{"runner", "postgres", "server", "backend", "runner", "server", "both servers"}, map[string]int{}
	every := min(1+len(c.runs)/50, 4)
	for n := 2; n < len(c.runs) && !c.t.Failed(); n++ {
		numbers <- n
		if n%every == 0 {
			time.Sleep(time.Duration(random.IntN(1000)) * time.Millisecond)
			if victim := victims[(n-2)/every%len(victims)]; c.killVictim(victim, random) {
				killed[victim]++
			}
		}
	}
	close(numbers)
	workers.Wait()
	return killed
}

// completeRun starts a run and follows it to its end, recovering it as an operator would.
func (c *runChaos) completeRun(stack string, n int) {
	r, text := &c.runs[n].Run, strconv.Itoa(n)
	err := retryFor(stuckAfter, func() (err error) {
		switch r.Status {
		case "":
			err = c.callAPI(v1.CreateRun{Stack: stack, IdempotencyKey: "chaos-" + text, AutoApply: new(true), Variables: map[string]string{"number": text}}, r)
		case "uncertain":
			var current v1.StateVersion
			_ = c.callAPI(v1.CurrentState{Stack: stack}, &current) // the recovery fails if there is one after all
			err = errors.Join(c.callAPI(v1.RecoverRun{Run: r.ID, Reason: "chaos", StateVersion: current.ID, ImportEmergencyState: r.EmergencyState != ""}, nil),
				c.callAPI(v1.ShowRun{Run: r.ID}, r))
		default:
			err = c.callAPI(v1.ShowRun{Run: r.ID, While: r.Status}, r)
		}
		if r.Final {
			return nil
		}
		return fmt.Errorf("run %d is stuck (%v): %+v", n, err, *r)
	})
	if err != nil {
		c.t.Error(err)
	}
}

// checkIdle looks for anything that finished runs have left behind.
func (c *runChaos) checkIdle() error {
	ctx := c.t.Context()
	conn, err := pgx.Connect(ctx, c.databaseURL())
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	var left []string
	err = conn.QueryRow(ctx, `SELECT array(SELECT 'lease ' || id FROM run_attempts WHERE host IS NOT NULL OR slot IS NOT NULL OR status <> 'ended'
		UNION ALL SELECT 'lock of ' || holder_id FROM state_locks UNION ALL SELECT id FROM runs WHERE ended_at IS NULL)`).Scan(&left)
	for _, s := range c.servers {
		_, names := sandboxesOf(s)
		left = append(left, names...)
	}
	if len(left) > 0 {
		return fmt.Errorf("left behind: %v", left)
	}
	return err
}

// checkRuns compares the applies that happened with the runs' results and states.
func (c *runChaos) checkRuns() {
	results, successors := map[string]int{}, map[string]int{}
	for n := range c.runs {
		r := &c.runs[n]
		applies := r.applies.Load()
		if applies > 1 || applies == 0 && r.Status == "applied" {
			c.t.Errorf("run %d was applied %d times: %+v", n, applies, r.Run)
		}
		switch {
		case r.wasUncertain():
			results["uncertain"]++
		case r.Status == "failed":
			results[fmt.Sprintf("failed after %d applies (%.100s)", applies, c.firstFailure(r.Run))]++
		default:
			results[r.Status]++
		}
		// State can be lost only if its runner died, and that run must have been marked uncertain.
		if applies == 0 || r.wasUncertain() && r.EmergencyState == "" && r.Status != "applied" {
			continue
		}
		var saved json.RawMessage
		err := retryFor(time.Minute, func() error { return c.callAPI(v1.DownloadState{Version: r.StateAfter}, &saved) })
		if err != nil || !bytes.Contains(saved, fmt.Appendf(nil, "number-%d.", n)) {
			c.t.Errorf("run %d lost its state (%v): %+v", n, err, r.Run)
		}
		if other, ok := successors[r.Stack+r.StateBefore]; ok {
			c.t.Errorf("runs %d and %d both changed state %q", other, n, r.StateBefore)
		}
		successors[r.Stack+r.StateBefore] = n
	}
	c.t.Logf("results: %v", results)
}

// firstFailure returns the tool's first error in a run's apply log, or else the run's own.
func (c *runChaos) firstFailure(r v1.Run) string {
	var log v1.RunLog
	_ = c.callAPI(v1.ReadRunLog{Run: r.ID, Phase: "apply"}, &log)
	text, _ := base64.StdEncoding.DecodeString(log.Base64)
	_, rest, _ := strings.Cut(ansi.Strip(string(text)), "Error: ")
	line, _, _ := strings.Cut(rest, "\n")
	return cmp.Or(line, r.Error)
}

// checkAudit verifies the audit chain, and that only a lock's holder wrote state or released it.
func (c *runChaos) checkAudit() {
	export, err := c.servers[0].adminRequest("GET", "/v1/organisations/default/audit/export", "")
	if err != nil {
		c.t.Fatal(err)
	}
	var log identity.Log
	holders, locks := map[string]string{}, 0
	for line := range bytes.Lines(export) {
		e, err := identity.DecodeEntry(line)
		if err != nil {
			c.t.Fatal(err)
		}
		if err := log.Read(e); err != nil {
			c.t.Fatal(err)
		}
		holder := holders[e.Scope.Stack]
		want := holder
		switch e.Action + " " + e.Outcome {
		case "state:lock done":
			want, holders[e.Scope.Stack] = "", e.Principal.ID
			locks++
		case "state:unlock done":
			want, holders[e.Scope.Stack] = e.Principal.ID, ""
		case "state:write done", "state:finalize done":
			want = e.Principal.ID
		}
		if holder != want {
			c.t.Errorf("while the lock's holder was %q: %s", holder, line)
		}
	}
	if locks != len(c.runs) {
		c.t.Errorf("%d runs took %d locks", len(c.runs), locks)
	}
}
