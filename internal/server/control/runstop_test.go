//go:build integration

package control_test

import (
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestCanceledPlanKeepsItsLockAndTokenUntilItEnds(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	first, second := w.startRun(run.Request{}), w.startRun(run.Request{})
	s := w.claimAttempt(run.PhasePlan)
	w.must(w.CancelRun(ctx, w.owner, first, ""))
	w.must(w.store.AbandonSilentAttempts(ctx, time.Hour))
	w.expectStage(first, run.StagePlanning)
	w.expectStage(second, run.StageQueued)
	w.must(w.Authenticate(ctx, s.tool.Reveal()))
	if beat, err := w.Heartbeat(ctx, s.token, s.Attempt, attempt.Heartbeat{}); err != nil || !beat.Cancel {
		t.Fatalf("got %+v, %v", beat, err)
	}

	// A runner that responds but never stops is abandoned.
	w.must(w.store.ChangeAttempt(ctx, s.Attempt, func(r *postgres.Run, _ run.Actor) error {
		r.Events[len(r.Events)-1].At = time.Now().Add(-attempt.KillDelay - time.Minute)
		return nil
	}))
	w.must(w.store.AbandonSilentAttempts(ctx, time.Hour))
	w.expectStage(first, run.StageCanceled)
	w.expectStage(second, run.StagePlanQueued)
}
