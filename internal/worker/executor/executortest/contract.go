// Package executortest is the contract that every executor must pass. It runs the real
// tool through the public API of a running server.
package executortest

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
)

// A Target is a server with the executor under test.
type Target struct {
	Client    *client.Client // authenticates as an administrator of the organisation "default"
	AgentPool string         // the pool's ID; "" tests the server's own executor

	// LoseCreate drops the response to the next request that creates a sandbox. The function it returns reports whether a
	// response has been dropped.
	LoseCreate func(*testing.T) (lost func() bool)
	// Kill ends an attempt's runner without letting it send a result.
	Kill func(*testing.T, v1.Attempt)
	// Leftovers names all objects that the executor has created and not deleted.
	Leftovers func(*testing.T) []string
	// ShortenTimeout lowers the server's --run-timeout before the timeout test, which then runs last. If ShortenTimeout is
	// nil, the timeout test runs beside the other tests and waits for the configured limit, at most four minutes.
	ShortenTimeout func(*testing.T)
}

// Contract runs the tests that every executor must pass. Tests that do not affect the whole executor run concurrently.
func Contract(t *testing.T, x Target) {
	t.Run("lost create response", x.lostCreate)
	cases := map[string]func(*testing.T){"success": x.testSuccess, "failure": x.testFailure, "cancel": x.testCancel, "kill during apply": x.testKill}
	if x.ShortenTimeout == nil {
		cases["timeout"] = x.testTimeout
	}
	var running sync.WaitGroup
	for name, test := range cases {
		running.Go(func() { t.Run(name, test) })
	}
	running.Wait()
	if x.ShortenTimeout != nil {
		x.ShortenTimeout(t)
		t.Run("timeout", x.testTimeout)
	}
	t.Run("cleanup", func(t *testing.T) {
		// Look for leftover objects without waiting, because the server has already reported each sandbox as deleted.
		if left := x.Leftovers(t); len(left) > 0 {
			t.Errorf("not deleted: %v", left)
		}
	})
}

// awaitCleanup waits until all sandboxes are deleted, and returns the number of apply grants.
func (r *Run) awaitCleanup() (grants int) {
	r.t.Helper()
	r.Await("cleanup", func() bool {
		return !slices.ContainsFunc(r.Attempts(), func(a v1.Attempt) bool { return a.Started != nil && a.Cleaned == nil })
	})
	return len(slices.DeleteFunc(r.Attempts(), func(a v1.Attempt) bool { return a.Granted == nil }))
}

func (x Target) testSuccess(t *testing.T) {
	r := x.Start(t, Succeeds)
	r.Ends("applied")
	if r.awaitCleanup() != 1 || r.StateAfter == "" || r.Tool.Digest == "" || !strings.Contains(r.Log("apply"), "1 added") {
		r.failWanting("one apply with a new state, a pinned tool and a log")
	}
	var phases []string
	for _, a := range r.Attempts() {
		phases = append(phases, a.Phase)
		if a.Host == "" || a.SessionOpened == nil || a.Outcome != "succeeded" || a.ServerVersion == "" || a.RunnerVersion == "" || (a.Agent == "") != (x.AgentPool == "") {
			t.Errorf("incomplete attempt: %+v", a)
		}
	}
	if !slices.Equal(phases, []string{"plan", "policy", "apply"}) {
		r.failWanting("one attempt per phase")
	}
}

func (x Target) testFailure(t *testing.T) {
	r := x.Start(t, Fails)
	r.Ends("failed")
	if r.awaitCleanup() != 1 || r.StateAfter == "" || !strings.Contains(r.Log("apply"), "exit status 7") {
		r.failWanting("one apply that saves its state and logs the error")
	}
}

func (x Target) testCancel(t *testing.T) {
	r := x.Start(t, Hangs)
	r.Hanging()
	x.Ask(t, v1.CancelRun{Run: r.ID}, new(v1.Run))
	r.Ends("canceled")
	if r.awaitCleanup() != 1 || r.StateAfter == "" {
		r.failWanting("one apply that saves its state")
	}
}

// testTimeout checks that a hanging run fails at its time limit. On a slow machine, a phase before the apply may reach the
// limit first, so the test does not require an apply.
func (x Target) testTimeout(t *testing.T) {
	r := x.Start(t, Hangs)
	r.Ends("failed")
	if r.awaitCleanup() > 1 || !strings.Contains(r.Error, "time limit") {
		r.failWanting("an error about the time limit")
	}
}

func (x Target) lostCreate(t *testing.T) {
	lost := x.LoseCreate(t)
	x.testSuccess(t)
	if !lost() {
		t.Error("no response was dropped")
	}
}

func (x Target) testKill(t *testing.T) {
	r := x.Start(t, Hangs)
	x.Kill(t, r.Hanging())
	r.Ends("uncertain")
	if all := r.Attempts(); len(all) != 3 || all[2].Cleaned != nil || all[2].Outcome != "" {
		r.failWanting("no retry, and the sandbox kept for recovery")
	}
	r.Await("recovery", func() bool {
		err := x.Client.Ask(t.Context(), v1.RecoverRun{Run: r.ID, Reason: "checked", StateVersion: r.StateAfter}, new(v1.Run))
		if err != nil && !strings.Contains(err.Error(), "still running") {
			t.Fatal(err)
		}
		return err == nil
	})
	if r.awaitCleanup() != 1 {
		r.failWanting("one apply")
	}
}
