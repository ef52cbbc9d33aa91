//go:build integration

package control_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestStatusDescribesInfrastructure(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	expect := func(after, status string, failures int) {
		t.Helper()
		stacks, _, err := control.List(ctx, w.Control, w.owner, (*postgres.View).StackList, postgres.ListQuery{Organisation: w.org, Limit: 1})
		w.must(err)
		overview, err := w.Overview(ctx, w.owner, w.org, 10)
		w.must(err)
		if got := stacks[0].StatusWord(); got != status || len(overview.Failed) != failures {
			t.Errorf("after %s: %s with %d failures, want %s with %d", after, got, len(overview.Failed), status, failures)
		}
	}
	fail := func(s session) {
		w.must(w.EndAttempt(ctx, s.Attempt, attempt.Result{Outcome: run.OutcomeFailed}))
		w.must(w.store.ReleaseAttempt(ctx, s.Attempt))
	}

	apply := w.startApply()
	w.must(w.writeState(apply, 1))
	w.succeedAttempt(apply)
	typo := w.startRun(run.Request{})
	fail(w.claimAttempt(run.PhasePlan))
	expect("a failed plan", "applied", 1)

	w.executeSQL(t, `UPDATE runs SET record = record || '{"rollout": {"pull_request": 1}}' WHERE id = $1`, typo)
	expect("a pull request's failed plan", "applied", 0)

	apply = w.startApply()
	w.must(w.writeState(apply, 2))
	fail(apply)
	w.startRun(run.Request{SavePlan: true})
	w.runPlanPhases()
	expect("a failed apply and a new plan", "failed", 1)
}
