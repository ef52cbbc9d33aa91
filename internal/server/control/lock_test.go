//go:build integration

package control_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A stateJob is one process that uses the owner's token.
type stateJob struct {
	session, key, operation string
}

func (j stateJob) context(t *testing.T) context.Context {
	return postgres.WithClientSession(t.Context(), j.session)
}

func (j stateJob) lockStack(t *testing.T, w world) {
	t.Helper()
	var r postgres.LockRequest
	if j.key != "" {
		r.Document = fmt.Appendf(nil, `{"ID":%q,"Operation":%q}`, j.key, j.operation)
	}
	if err := w.tryLock(j.context(t), w.owner, r); err != nil {
		t.Fatal(err)
	}
}

func (w world) tryLock(ctx context.Context, who identity.Principal, r postgres.LockRequest) error {
	return w.UpdateStack(ctx, w.stack, func(u *postgres.Update) error { _, err := u.LockStack(ctx, who, w.stack, r); return err })
}

func (w world) breakLock(t *testing.T, who identity.Principal) error {
	return w.UpdateStack(t.Context(), w.stack, func(u *postgres.Update) error {
		_, err := u.ForceUnlock(t.Context(), who, w.stack, "")
		return err
	})
}

// commitSerial writes a version under a lock of its own.
func (w world) commitSerial(t *testing.T, serial int) postgres.StateVersion {
	t.Helper()
	w.lockStack(t, w.owner)
	defer w.unlockStack(t, w.owner)
	v, err := w.writeInline(t, w.owner, stateRequest(int64(serial), stateFile(serial, "good")), stateFile(serial, "good"))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// TestSharedToken breaks a job's lock at serial 5. At serial 6, a job locks, one reads and one writes.
func TestSharedToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a, b, c, plain := stateJob{session: "A"}, stateJob{session: "B"}, stateJob{session: "C"}, stateJob{}
	apply, push := stateJob{key: "1", operation: "OperationTypeApply"}, stateJob{key: "2", operation: "state-push"}
	for name, tc := range map[string]struct {
		evicted, holder, reader, writer stateJob
		serial                          int
		want                            state.Reason
	}{
		"stale-serial":            {a, b, b, a, 6, state.OtherProcess},
		"serial-counted-past":     {a, b, b, a, 9, state.OtherProcess},
		"lock-false":              {a, b, b, c, 6, state.OtherProcess},
		"api-client-under-tool":   {a, b, b, plain, 7, state.OtherProcess},
		"read-by-another":         {a, b, c, b, 6, state.Serial},
		"forced-push":             {a, b, b, b, 6, state.Fits},
		"manual-lock-evicted":     {a, plain, b, a, 7, state.Doubtful},
		"manual-lock-other-read":  {a, plain, b, c, 6, state.Serial},
		"manual-lock-forced-push": {a, plain, c, c, 6, state.Fits},
		"no-sessions":             {plain, plain, plain, plain, 6, state.Doubtful},
		"no-sessions-old-backup":  {plain, plain, plain, plain, 3, state.Fits},
		"no-sessions-next-serial": {plain, plain, plain, plain, 7, state.Fits},
		"http-evicted":            {apply, push, plain, apply, 6, state.Unheld},
		"http-apply":              {push, apply, plain, apply, 6, state.Serial},
		"http-forced-push":        {apply, push, plain, push, 6, state.Fits},
	} {
		w.update(t, func(u *postgres.Update) error {
			s, err := u.CreateStack(t.Context(), w.owner, postgres.Stack{Project: w.home.Project, Name: name})
			w.stack = s.ID
			return err
		})
		w.commitSerial(t, 5)
		tc.evicted.lockStack(t, w)
		errBreak := w.breakLock(t, w.owner)
		current := w.commitSerial(t, 6)
		tc.holder.lockStack(t, w)
		_, body, err := w.OpenState(tc.reader.context(t), w.owner, current.ID)
		if err != nil || errBreak != nil {
			t.Fatal(name, err, errBreak)
		}
		body.Close()
		text := stateFile(tc.serial, name)
		r := stateRequest(int64(tc.serial), text)
		r.Key = tc.writer.key
		_, err = w.WriteState(tc.writer.context(t), w.owner, w.stack, r, strings.NewReader(text), control.InlineMax)
		q := w.listQuarantined(t)
		if tc.want == state.Fits && err != nil || tc.want != state.Fits && (problem.Code(err).Status() != 409 || len(q) != 1 || q[0].Reason != tc.want) {
			t.Errorf("%s: %v, quarantined %+v, want reason %q", name, err, q, tc.want)
		}
		err = w.UpdateStack(t.Context(), w.stack, func(u *postgres.Update) error { return u.UnlockStack(a.context(t), w.owner, w.stack, "") })
		if problem.Code(err) != api.Locked {
			t.Errorf("%s: unlock by another process: %v", name, err)
		}
	}
}

func TestReservation(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t), t.Context()
	applier, hour := w.newMember(t, "applier", identity.Applier), postgres.LockRequest{Reserve: time.Hour}
	want := func(what string, err error, code api.Code) {
		t.Helper()
		if (err == nil) != (code == "") || err != nil && problem.Code(err) != code {
			t.Fatalf("%s: %v, want %q", what, err, code)
		}
	}
	want("reserve", w.tryLock(ctx, w.owner, hour), "")
	want("renew", w.tryLock(ctx, w.owner, hour), "")
	_, err := w.writeInline(t, w.owner, stateRequest(1, stateFile(1, "")), stateFile(1, ""))
	want("write without a lock", err, api.Conflict)
	w.commitSerial(t, 1)
	want("another's lock", w.tryLock(ctx, applier, postgres.LockRequest{}), api.Locked)
	want("another's reservation", w.tryLock(ctx, applier, hour), api.Locked)
	want("break without permission", w.breakLock(t, applier), api.Forbidden)

	w.lockStack(t, w.owner)
	_, err = w.conn.Exec(ctx, "UPDATE stack_reservations SET expires_at = now()")
	want("expire", err, "")
	want("expiry during an apply", w.tryLock(ctx, applier, hour), api.Locked)
	w.unlockStack(t, w.owner)
	want("after expiry", w.tryLock(ctx, applier, hour), "")
	want("break", w.breakLock(t, w.owner), "")
	w.commitSerial(t, 2)
}

func TestStateOfRemoteStack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	applier := w.newMember(t, "applier", identity.Applier)
	if _, err := w.conn.Exec(t.Context(), `UPDATE projects SET settings = '{"default-execution-mode": "remote"}'`); err != nil {
		t.Fatal(err)
	}
	w.commitSerial(t, 1)
	w.lockStack(t, applier)
	text := stateFile(2, "direct")
	_, inline := w.writeInline(t, applier, stateRequest(2, text), text)
	_, upload := w.pushState(t.Context(), applier, stateRequest(2, text), text)
	for _, err := range []error{inline, upload} {
		if problem.Code(err) != api.Forbidden || !strings.Contains(err.Error(), "outside a run requires state:edit") {
			t.Errorf("direct write: %v", err)
		}
	}
	if _, err := w.conn.Exec(t.Context(), "UPDATE state_locks SET holder_kind = $1, holder_id = 'run_1'", identity.Runner); err != nil {
		t.Fatal(err)
	}
	if err := w.breakLock(t, w.owner); problem.Code(err) != api.Locked || !strings.Contains(problem.Hint(err), "run cancel run_1") {
		t.Errorf("breaking a run's lock: %v", err)
	}
}
