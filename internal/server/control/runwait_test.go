//go:build integration

package control_test

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func (w runWorld) expectWait(id string, cause wait.Cause, words string) {
	w.t.Helper()
	r, err := w.Run(w.t.Context(), w.owner, id)
	w.must(err)
	if r.Wait.Cause != cause || !strings.Contains(r.Wait.String(), words) {
		w.t.Errorf("the run waits for %q (%s), want %q with %q", r.Wait.Cause, r.Wait, cause, words)
	}
}

func TestWaitsNameTheirCause(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	w.lockStack(t, w.other)
	first, second := w.startRun(run.Request{AutoApply: new(true)}), w.startRun(run.Request{})
	w.expectWait(first, wait.Locked, "locked by other")

	w.unlockStack(t, w.other)
	w.must(w.store.AdvanceRuns(ctx))
	w.expectWait(first, "", "")
	w.expectWait(second, wait.RunAhead, first)

	w.changeLaunchControls(postgres.LaunchControls{PauseApplies: true, Reason: "freeze"})
	w.expectWait(first, "", "")
	w.runPlanPhases()
	w.expectWait(first, wait.Paused, "ann paused applies")
	if oldest, err := w.store.OldestWaits(ctx); err != nil || len(oldest) != 1 || oldest[wait.Paused] == 0 {
		t.Errorf("a freeze gives the waits %v, %v", oldest, err)
	}

	speculative := w.startRun(run.Request{PlanOnly: true})
	w.executeSQL(t, "UPDATE run_attempts SET created_at = created_at - interval '1 hour'")
	w.expectWait(first, wait.Paused, "freeze")
	w.expectWait(speculative, wait.NoExecutor, "--run-capacity")

	w.must(w.store.ClaimAttempt(ctx, "host", 1, time.Hour, mint.RunToken()))
	// A restarted server claims nothing while it is full, but knows its capacity.
	w.must(w.Queue().Poll(ctx, attempt.Poll{Worker: attempt.Worker{Process: "host", Host: "host", Capacity: 1}, NoWait: true}))
	w.executeSQL(t, "UPDATE run_attempts SET started_at = started_at - interval '1 minute'")
	w.expectWait(speculative, wait.Starting, "not connected")
	w.changeLaunchControls(postgres.LaunchControls{})
	w.expectWait(first, wait.Busy, "other runs")
	// The tools ask only once, so a full server must say so at once.
	w.expectWait(w.startRun(run.Request{PlanOnly: true}), wait.Busy, "other runs")

	w.store.ReportDiskSpace(true, false)
	w.expectWait(first, wait.DiskLow, "disk")
	w.restoreBeside(w.keys, w.stack, stateFile(1, "x"))
	w.expectWait(first, wait.Held, "assize state surviving adopt network")
}
