//go:build integration

package control_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
)

// withKeys returns a control on the same database with other keys. Use it only for variables.
func (w world) withKeys(t *testing.T, keys ...string) *control.Control {
	t.Helper()
	ring, err := artifact.ParseRing(strings.Join(keys, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	return control.New(w.store, nil, ring)
}

// TestRotateSecrets checks that the old key is needed before a rotation but not after it, and that the
// secrets are unchanged (docs/reference/secrets.md#key-rotation).
func TestRotateSecrets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	old, newKey := artifact.NewKey(), artifact.NewKey()
	before, both, after := w.withKeys(t, old), w.withKeys(t, newKey, old), w.withKeys(t, newKey)
	var ids []string
	for i := range 3 {
		x, err := before.CreateVariable(t.Context(), w.owner, w.stack, postgres.Variable{Category: "terraform", Key: fmt.Sprint("key", i)}, fmt.Sprint("value", i))
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, x.ID)
	}
	if _, err := before.CreateSSHKey(t.Context(), w.owner, w.org, "k", "a key"); err != nil {
		t.Fatal(err)
	}
	if _, err := after.Variables(t.Context(), w.owner, w.stack); problem.Code(err) != api.Unavailable {
		t.Errorf("without the key: %v", err)
	}
	if done, err := after.RotateSecrets(t.Context()); done != 0 || problem.Code(err) != api.Unavailable {
		t.Errorf("rotated %d without the key: %v", done, err)
	}
	w.executeSQL(t, "UPDATE variables SET value = value || '\\x00' WHERE id = $1", ids[0])
	if done, err := both.RotateSecrets(t.Context()); done != 4 || err != nil {
		t.Errorf("rotated %d, %v; want 4: rotation ignores the bytes after the wrapped key", done, err)
	}
	if done, err := both.RotateSecrets(t.Context()); done != 0 || err != nil {
		t.Errorf("rotated %d once more, %v", done, err)
	}
	if _, err := after.Variable(t.Context(), w.owner, w.stack, ids[0]); !errors.Is(err, artifact.ErrDamaged) {
		t.Errorf("a secret that was changed: %v", err)
	}
	for i, id := range ids[1:] {
		x, err := after.Variable(t.Context(), w.owner, w.stack, id)
		if err != nil || x.Shown != fmt.Sprint("value", i+1) {
			t.Errorf("%q, %v", x.Shown, err)
		}
	}
}

// TestMovedSecret checks that a ciphertext copied to another variable does not decrypt
// (docs/reference/secrets.md#encryption).
func TestMovedSecret(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	secret, err1 := w.CreateVariable(t.Context(), w.owner, w.stack, postgres.Variable{Category: "env", Key: "PASSWORD", Sensitive: true}, "canary-4f1e")
	plain, err2 := w.CreateVariable(t.Context(), w.owner, w.stack, postgres.Variable{Category: "env", Key: "REGION"}, "north")
	if err := errors.Join(err1, err2); err != nil || secret.Shown != "" || plain.Shown != "north" {
		t.Fatalf("%q %q %v", secret.Shown, plain.Shown, err)
	}
	w.executeSQL(t, "UPDATE variables SET value = (SELECT value FROM variables WHERE id = $2) WHERE id = $1", plain.ID, secret.ID)
	for name, send := range map[string]func() error{
		"one":       func() error { _, err := w.Variable(t.Context(), w.owner, w.stack, plain.ID); return err },
		"all":       func() error { _, err := w.Variables(t.Context(), w.owner, w.stack); return err },
		"effective": func() error { _, err := w.EffectiveVariables(t.Context(), w.owner, w.stack); return err },
	} {
		if err := send(); !errors.Is(err, artifact.ErrDamaged) || strings.Contains(fmt.Sprint(err), "canary") {
			t.Errorf("%s: %v", name, err)
		}
	}
	value := "south"
	if x, err := w.ChangeVariable(t.Context(), w.owner, w.stack, plain.ID, postgres.VariableChange{}, &value); err != nil || x.Shown != value {
		t.Errorf("it cannot be set anew: %q, %v", x.Shown, err)
	}
}

// TestLargeValue checks values at and above the size limit.
func TestLargeValue(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	large := strings.Repeat("x", sealed.Max)
	x, err := w.CreateVariable(t.Context(), w.owner, w.stack, postgres.Variable{Category: "terraform", Key: "large"}, large)
	if err != nil || x.Shown != large {
		t.Errorf("%d bytes, %v", len(x.Shown), err)
	}
	if _, err := w.CreateVariable(t.Context(), w.owner, w.stack, postgres.Variable{Category: "terraform", Key: "larger"}, large+"x"); problem.Code(err) != api.TooLarge {
		t.Error(err)
	}
}

func (w world) executeSQL(t *testing.T, sql string, args ...any) {
	t.Helper()
	if _, err := w.conn.Exec(t.Context(), sql, args...); err != nil {
		t.Fatal(err)
	}
}
