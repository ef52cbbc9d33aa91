//go:build integration

package postgres_test

import (
	"cmp"
	"testing"
	"time"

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
