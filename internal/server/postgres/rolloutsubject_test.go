//go:build integration

package postgres_test

import (
	"cmp"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A run's event must reach a rollout that is recovering from a failed pass, but must not
// shorten the backoff of one that still fails.
func TestWakeAroundFailedPass(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	ctx := t.Context()
	r, _, subject := newRollout(t, store, newWorld(t, store))
	wake := func() error {
		return store.Update(ctx, func(u *postgres.Update) error { postgres.WakeRollout(u, r.ID); return nil })
	}
	hint := func() error { return store.QueueSubject(ctx, subject.Repository, subject.Name) }
	release := func(failure string) error { return store.ReleaseSubject(ctx, subject, time.Hour, failure) }
	dueAfter := func(what string, want bool, steps ...error) {
		t.Helper()
		claimed, err := store.ClaimSubject(ctx, time.Hour)
		if err = cmp.Or(append(steps, err)...); err != nil || (claimed.Lease != "") != want {
			t.Fatalf("after %s: claimed %q, want due = %t (%v)", what, claimed.Name, want, err)
		}
		subject.Lease = claimed.Lease
	}
	dueAfter("an event during the backoff", false, release("outage"), wake())
	dueAfter("a hint", true, hint())
	dueAfter("an event during a failed retry", false, wake(), release("outage"))
	dueAfter("another hint", true, hint())
	dueAfter("a hint during a failed retry", true, hint(), release("outage"))
	dueAfter("an event during a successful retry", true, wake(), release(""))
	dueAfter("a quiet pass", false, release(""))
}

func TestPauseWakesAPullRequestWhosePassIsSaving(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	ctx := t.Context()
	w := newWorld(t, store)
	_, _, subject := newRollout(t, store, w)
	saving, err := conn.Begin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := saving.Exec(ctx, "SELECT FROM rollout_subjects FOR UPDATE"); err != nil {
		t.Fatal(err)
	}

	paused := make(chan error, 1)
	go func() {
		paused <- store.Update(ctx, func(u *postgres.Update) error {
			_, err := u.CreatePause(ctx, w.owner, v1.CreatePause{LaunchControls: v1.LaunchControls{PauseApplies: true}})
			return err
		})
	}()
	for isInForce := false; !isInForce && len(paused) == 0; time.Sleep(time.Millisecond) { // the pause does not wait for the pass
		pauses, err := store.Pauses(ctx)
		if err != nil {
			t.Fatal(err)
		}
		isInForce = len(pauses) > 0
	}

	errCommit := saving.Commit(ctx)
	errPause := <-paused
	errRelease := store.ReleaseSubject(ctx, subject, time.Hour, "")
	claimed, errClaim := store.ClaimSubject(ctx, time.Hour)
	if err := cmp.Or(errCommit, errPause, errRelease, errClaim); err != nil || claimed.Name != subject.Name {
		t.Errorf("claimed %q, want %q (%v)", claimed.Name, subject.Name, err)
	}
}

func TestPostponedAndSkippedSubjects(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	ctx := t.Context()
	_, _, subject := newRollout(t, store, newWorld(t, store))
	for i, want := range []int{1, 1, 2} {
		subject.Postponed = i == 1
		errRelease := store.ReleaseSubject(ctx, subject, time.Hour, "outage")
		errHint := store.QueueSubject(ctx, subject.Repository, subject.Name)
		skipped, errSkip := store.ClaimSubject(ctx, time.Hour, subject.Repository)
		claimed, errClaim := store.ClaimSubject(ctx, time.Hour, "another")
		if err := cmp.Or(errRelease, errHint, errSkip, errClaim); err != nil || skipped.Lease != "" || claimed.Failures != want {
			t.Fatalf("pass %d: claimed %q despite the exception, and then one with %d failures (%v)", i, skipped.Name, claimed.Failures, err)
		}
		subject = claimed
	}
}
