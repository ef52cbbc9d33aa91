//go:build integration

package control_test

import (
	"io"
	"math"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// listQuarantined returns the stack's rejected states, newest first.
func (w world) listQuarantined(t *testing.T) []postgres.Quarantined {
	t.Helper()
	var all []postgres.Quarantined
	err := w.View(t.Context(), func(v *postgres.View) (err error) {
		all, err = v.QuarantinedOf(t.Context(), w.owner, w.stack)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// writeInline writes a state whose bytes are in the request.
func (w world) writeInline(t *testing.T, who identity.Principal, r control.StateRequest, text string) (postgres.StateVersion, error) {
	t.Helper()
	return w.WriteState(t.Context(), who, w.stack, r, strings.NewReader(text), control.InlineMax)
}

// TestRejectedStatesAreQuarantined checks that each invalid write has its own error code and changes
// nothing (docs/reference/state.md#writes).
func TestRejectedStatesAreQuarantined(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	second := w.newMember(t, "second", identity.Applier)
	w.lockStack(t, w.owner)
	text := stateFile(5, "the one")
	first, err := w.writeInline(t, w.owner, stateRequest(5, text), text)
	if err != nil {
		t.Fatal(err)
	}
	other, third := stateFile(5, "another"), stateFile(5, "a third")
	foreign := stateRequest(6, other)
	foreign.Lineage = "somebody-elses"
	wrong := stateRequest(6, other)
	wrong.MD5 = md5Hex("something else")
	for name, c := range map[string]struct {
		who    identity.Principal
		r      control.StateRequest
		text   string
		code   api.Code
		reason state.Reason
	}{
		"lower serial":        {w.owner, stateRequest(4, other), other, api.Stale, state.Serial},
		"equal serial":        {w.owner, stateRequest(5, third), third, api.Stale, state.Serial},
		"foreign lineage":     {w.owner, foreign, other, api.Conflict, state.Lineage},
		"wrong md5":           {w.owner, wrong, other, api.Invalid, state.Hash},
		"no state":            {w.owner, stateRequest(6, "<html>502</html>"), "<html>502</html>", api.Invalid, state.Content},
		"nothing":             {w.owner, stateRequest(6, ""), "", api.Invalid, state.Content},
		"another user's lock": {second, stateRequest(6, other), other, api.Locked, state.Unheld},
	} {
		before := len(w.listQuarantined(t))
		_, err := w.writeInline(t, c.who, c.r, c.text)
		if problem.Code(err) != c.code {
			t.Errorf("%s: %v, want %s", name, err, c.code)
		}
		kept := w.listQuarantined(t)
		if len(kept) != before+1 || kept[0].Reason != c.reason || kept[0].Writer.ID != c.who.ID || kept[0].Size != int64(len(c.text)) {
			t.Errorf("%s: %d were quarantined before; now %+v", name, before, kept)
		}
		if now, back := w.currentState(t); now.ID != first.ID || back != text {
			t.Errorf("%s: the current version changed", name)
		}
	}
	skipped := stateFile(9, "skipped")
	if _, err := w.writeInline(t, w.owner, stateRequest(9, skipped), skipped); err != nil {
		t.Errorf("a serial that leaves some out: %v", err)
	}
}

// TestWriteNeedsLock also checks that nothing is quarantined for a caller without write permission.
func TestWriteNeedsLock(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	text := stateFile(1, "x")
	if _, err := w.writeInline(t, w.owner, stateRequest(1, text), text); problem.Code(err) != api.Conflict {
		t.Errorf("without a lock: %v", err)
	}
	before := len(w.listQuarantined(t))
	for name, who := range map[string]identity.Principal{"a stranger": w.registerUser(t, "stranger"), "a planner": w.newMember(t, "planner", identity.Planner)} {
		want := api.Forbidden
		if name == "a stranger" {
			want = api.NotFound
		}
		if _, err := w.writeInline(t, who, stateRequest(1, text), text); problem.Code(err) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
	if len(w.listQuarantined(t)) != before {
		t.Error("a state from a caller without write permission was quarantined")
	}
}

// TestForcedPush checks that the cloud backend's "state push -force" is recognised by the reads before
// it, its only difference from other writes (docs/reference/state.md#forced-writes).
func TestForcedPush(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	applier := w.newMember(t, "applier", identity.Applier)
	w.lockStack(t, w.owner)
	text := stateFile(7, "new")
	if _, err := w.writeInline(t, w.owner, stateRequest(7, text), text); err != nil {
		t.Fatal(err)
	}
	w.unlockStack(t, w.owner)

	old := stateFile(3, "old")
	w.lockStack(t, applier)
	if _, text := w.readState(t, applier); text == "" {
		t.Fatal("nothing to read")
	}
	if _, _, err := w.BeginState(t.Context(), applier, w.stack, stateRequest(3, old)); problem.Code(err) != api.Forbidden {
		t.Errorf("a caller without permission to recover: %v", err)
	}
	w.update(t, func(u *postgres.Update) error { _, err := u.ForceUnlock(t.Context(), applier, w.stack, ""); return err })

	w.lockStack(t, w.owner)
	w.currentState(t) // another principal's read does not count for the holder
	if _, _, err := w.BeginState(t.Context(), w.owner, w.stack, stateRequest(3, old)); problem.Code(err) != api.Stale {
		t.Errorf("a state that the holder has not read under this lock: %v", err)
	}
	w.readState(t, w.owner)
	v, err := w.pushState(t.Context(), w.owner, stateRequest(3, old), old)
	if err != nil || v.Serial != 3 || v.Forced != state.Serial {
		t.Errorf("%+v, %v", v, err)
	}
	if _, back := w.currentState(t); back != old {
		t.Errorf("the current state is %q", back)
	}
	w.unlockStack(t, w.owner)
}

// readState returns the current state, as this principal reads it.
func (w world) readState(t *testing.T, who identity.Principal) (postgres.StateVersion, string) {
	t.Helper()
	current, _ := w.currentState(t)
	v, r, err := w.OpenState(t.Context(), who, current.ID)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return v, string(text)
}

// TestLocks checks that a lock names its holder, that only the holder releases it, and that breaking
// it is audited with the holder's name.
func TestLocks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	second := w.newMember(t, "second", identity.Applier)
	lock := func(who identity.Principal) error {
		return w.Update(t.Context(), func(u *postgres.Update) error {
			_, err := u.LockStack(t.Context(), who, w.stack, postgres.LockRequest{Reason: "theirs"})
			return err
		})
	}
	unlock := func(who identity.Principal, force bool) error {
		return w.Update(t.Context(), func(u *postgres.Update) error {
			if force {
				_, err := u.ForceUnlock(t.Context(), who, w.stack, "")
				return err
			}
			return u.UnlockStack(t.Context(), who, w.stack, "")
		})
	}
	if err := unlock(w.owner, false); problem.Code(err) != api.Conflict || !strings.Contains(err.Error(), "already unlocked") {
		t.Errorf("unlocked twice: %v", err)
	}
	w.lockStack(t, w.owner)
	for name, err := range map[string]error{"locked twice": lock(w.owner), "locked by two": lock(second), "another's": unlock(second, false)} {
		if problem.Code(err) != api.Locked || !strings.Contains(err.Error(), `is locked by User "ann"`) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := unlock(second, true); problem.Code(err) != api.Forbidden {
		t.Errorf("an applier breaks another user's lock: %v", err)
	}
	w.unlockStack(t, w.owner)
	w.lockStack(t, second)
	if err := unlock(w.owner, true); err != nil {
		t.Fatal(err)
	}
	var log []identity.Entry
	err := w.View(t.Context(), func(v *postgres.View) (err error) {
		log, err = v.AuditAfter(t.Context(), w.owner, w.org, 0, math.MaxInt32)
		return err
	})
	if last := log[len(log)-1]; err != nil || last.Action != "state:force_unlock" || last.Detail["holder"] != second.ID || last.Principal != w.owner {
		t.Errorf("%v: the last entry is %+v", err, last)
	}
}

// TestRecovery restores an earlier version and a quarantined one. Both need permission and a lock, and
// create new versions.
func TestRecovery(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	applier := w.newMember(t, "applier", identity.Applier)
	w.lockStack(t, w.owner)
	texts := []string{stateFile(1, "one"), stateFile(2, "two")}
	var versions []postgres.StateVersion
	for i, text := range texts {
		v, err := w.pushState(t.Context(), w.owner, stateRequest(int64(i+1), text), text)
		if err != nil {
			t.Fatal(err)
		}
		versions = append(versions, v)
	}
	refused := stateFile(2, "refused")
	if _, err := w.writeInline(t, w.owner, stateRequest(2, refused), refused); err == nil {
		t.Fatal("it was taken")
	}
	kept := w.listQuarantined(t)[0]
	if _, err := w.RollbackState(t.Context(), applier, versions[0].ID, ""); problem.Code(err) != api.Forbidden {
		t.Errorf("an applier rolls back the state: %v", err)
	}
	back, err := w.RollbackState(t.Context(), w.owner, versions[0].ID, "")
	if now, text := w.currentState(t); err != nil || now.ID != back.ID || text != texts[0] || now.CopyOf != versions[0].ID || now.Serial != 1 || now.Sequence != 3 {
		t.Errorf("%v: %+v", err, now)
	}
	taken, err := w.ImportQuarantined(t.Context(), w.owner, kept.ID, "")
	if now, text := w.currentState(t); err != nil || now.ID != taken.ID || text != refused || now.Serial != 2 || now.Outputs != 2 {
		t.Errorf("%v: %+v", err, now)
	}
	w.unlockStack(t, w.owner)
	if _, err := w.RollbackState(t.Context(), w.owner, versions[1].ID, ""); problem.Code(err) != api.Conflict {
		t.Errorf("without a lock: %v", err)
	}
}
