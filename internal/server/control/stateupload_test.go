//go:build integration

package control_test

import (
	"io"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestUpload checks that an upload URL accepts only its version's content. A partial upload changes
// nothing, and a complete one can be repeated.
func TestUpload(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lockStack(t, w.owner)
	text := stateFile(1, "whole")
	v, up, err := w.BeginState(t.Context(), w.owner, w.stack, stateRequest(1, text))
	if err != nil {
		t.Fatal(err)
	}
	broken := io.MultiReader(strings.NewReader(text[:50]), iotest.ErrReader(io.ErrUnexpectedEOF))
	if err := w.PutState(t.Context(), up.State, broken); problem.Code(err) != api.Invalid {
		t.Errorf("half an upload: %v", err)
	}
	if err := w.PutState(t.Context(), up.State, strings.NewReader(text[:50])); problem.Code(err) != api.Invalid {
		t.Errorf("half an upload that looks whole: %v", err)
	}
	if _, back := w.currentState(t); back != "" {
		t.Error("half an upload became a version")
	}
	if err := w.PutState(t.Context(), "guessed", strings.NewReader(text)); problem.Code(err) != api.NotFound {
		t.Errorf("an address that was guessed: %v", err)
	}
	err = w.Update(t.Context(), func(u *postgres.Update) error { return u.UnlockStack(t.Context(), w.owner, w.stack, "") })
	if problem.Code(err) != api.Unavailable || !strings.Contains(err.Error(), "latest state version is still pending") {
		t.Errorf("unlocked while bytes are on their way: %v", err)
	}
	for range 2 {
		if err := w.PutState(t.Context(), up.State, strings.NewReader(text)); err != nil {
			t.Fatal(err)
		}
	}
	if now, back := w.currentState(t); now.ID != v.ID || back != text || now.Sequence != 1 {
		t.Errorf("%+v", now)
	}
	if err := w.PutState(t.Context(), up.State, strings.NewReader(stateFile(1, "others"))); problem.Code(err) != api.Invalid {
		t.Errorf("other bytes to the address of a version that is whole: %v", err)
	}
	w.unlockStack(t, w.owner)
}

// TestLateUpload checks that an upload is rejected after its lock is released or another write has
// landed.
func TestLateUpload(t *testing.T) {
	t.Parallel()
	for name, between := range map[string]func(*testing.T, world){
		"force-unlocked": func(t *testing.T, w world) {
			w.update(t, func(u *postgres.Update) error { _, err := u.ForceUnlock(t.Context(), w.owner, w.stack, ""); return err })
		},
		"overtaken": func(t *testing.T, w world) {
			text := stateFile(2, "overtakes")
			if _, err := w.pushState(t.Context(), w.owner, stateRequest(2, text), text); err != nil {
				t.Fatal(err)
			}
		},
		"given up": func(t *testing.T, w world) {
			w.agePending(t, time.Minute)
			w.unlockStack(t, w.owner)
		},
		"expired": func(t *testing.T, w world) {
			if _, err := w.conn.Exec(t.Context(), "UPDATE state_uploads SET expires_at = now()"); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.lockStack(t, w.owner)
			text := stateFile(1, "late")
			_, up, err := w.BeginState(t.Context(), w.owner, w.stack, stateRequest(1, text))
			if err != nil {
				t.Fatal(err)
			}
			between(t, w)
			if err := w.PutState(t.Context(), up.State, strings.NewReader(text)); problem.Code(err) != api.Conflict {
				t.Errorf("%v, want a conflict", err)
			}
			if kept := w.listQuarantined(t); len(kept) != 1 || kept[0].Reason != state.Late {
				t.Errorf("%+v was kept", kept)
			}
			if _, back := w.currentState(t); back == text {
				t.Error("it became a version")
			}
		})
	}
}

// TestExpiredWriter checks that an upload URL expires with the token that requested it, and is then
// rejected like any unauthorised write (docs/operations/identity.md#tokens).
func TestExpiredWriter(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var token identity.Token
	expires := time.Now().Add(8 * time.Second) // a busy machine must finish the setup first
	w.update(t, func(u *postgres.Update) (err error) {
		token, _, err = u.CreateToken(t.Context(), w.owner, postgres.TokenRequest{Owner: w.org, Role: identity.Owner, Expires: expires})
		return err
	})
	who, err := w.Authenticate(t.Context(), token.Reveal())
	if err != nil {
		t.Fatal(err)
	}
	w.lockStack(t, who)
	text := stateFile(1, "late")
	_, up, err := w.BeginState(t.Context(), who, w.stack, stateRequest(1, text))
	if err != nil {
		t.Fatal(err)
	}
	urlToken, err := w.IssueURLToken(t.Context(), who, control.ToUpload, "mod_x")
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Until(expires))
	if err := w.PutState(t.Context(), up.State, strings.NewReader(text)); problem.Code(err) != api.NotFound {
		t.Errorf("an expired token's upload: %v", err)
	}
	if who, err = w.RedeemURLToken(t.Context(), control.ToUpload, "mod_x", urlToken); err == nil {
		err = w.View(t.Context(), func(v *postgres.View) error { return v.MayWriteState(t.Context(), who, w.stack) })
	}
	if problem.Code(err) != api.NotFound {
		t.Errorf("an expired token's ticket: %v", err)
	}
	if _, back := w.currentState(t); back != "" {
		t.Error("it became a version")
	}
}

// agePending backdates pending versions directly in the database.
func (w world) agePending(t *testing.T, by time.Duration) {
	t.Helper()
	for _, sql := range []string{"SET session_replication_role = replica",
		"UPDATE state_versions SET created_at = created_at - interval '" + by.String() + "' WHERE status = 'pending'", "SET session_replication_role = origin"} {
		if _, err := w.conn.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
}

// TestTwoUploads checks that one of two concurrent writes under one lock succeeds and becomes current,
// and that the other fails.
func TestTwoUploads(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lockStack(t, w.owner)
	var wait sync.WaitGroup
	errs := make([]error, 8)
	texts := make([]string, len(errs))
	for i := range errs {
		texts[i] = stateFile(1, strings.Repeat("x", i))
		wait.Go(func() { _, errs[i] = w.pushState(t.Context(), w.owner, stateRequest(1, texts[i]), texts[i]) })
	}
	wait.Wait()
	won := -1
	for i, err := range errs {
		switch {
		case err == nil && won >= 0:
			t.Errorf("uploads %d and %d both succeeded", won, i)
		case err == nil:
			won = i
		case problem.Code(err) != api.Conflict && problem.Code(err) != api.Stale:
			t.Errorf("%d: %v", i, err)
		}
	}
	if _, back := w.currentState(t); won < 0 || back != texts[won] {
		t.Errorf("%d won, and the current state is %q", won, back)
	}
	w.unlockStack(t, w.owner)
}
