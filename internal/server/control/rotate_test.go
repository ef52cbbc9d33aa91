//go:build integration

package control_test

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestRotationIsExclusive checks that a rotation excludes other rotations and sweeps. Rewriting a
// swept artifact's header would bring it back without a body (docs/reference/secrets.md#key-rotation).
func TestRotationIsExclusive(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	another := w.newReplica(t)
	w.lockStack(t, w.owner)
	if _, err := w.pushState(t.Context(), w.owner, stateRequest(1, stateFile(1, "hello")), stateFile(1, "hello")); err != nil {
		t.Fatal(err)
	}
	looked := 0
	_, err := w.Rotate(t.Context(), func(int, int) {
		looked++
		if _, err := another.Rotate(t.Context(), func(int, int) {}); problem.Code(err) != api.Conflict {
			t.Errorf("a second rotation: %v", err)
		}
		if swept, err := another.Sweep(t.Context(), control.SweepGrace); err != nil || swept.Artifacts+swept.Bodies != 0 {
			t.Errorf("a sweep: %+v, %v", swept, err)
		}
	})
	if err != nil || looked == 0 {
		t.Errorf("%d were looked at: %v", looked, err)
	}
	if _, err := another.Rotate(t.Context(), func(int, int) {}); err != nil {
		t.Errorf("after the first one: %v", err)
	}
}
