package postgres

import (
	"testing"

	"github.com/assize-iac/assize/internal/run"
)

func TestDestroyedStatus(t *testing.T) {
	for name, tc := range map[string]struct {
		stage            run.Stage
		destroy, changes bool
		want             bool
	}{
		"an applied destroy":      {stage: run.StageApplied, destroy: true, changes: true, want: true},
		"nothing left to destroy": {stage: run.StageFinished, destroy: true, want: true},
		"only planned":            {stage: run.StageFinished, destroy: true, changes: true},
		"an empty plan":           {stage: run.StageFinished},
	} {
		r := &Run{}
		r.Stage = tc.stage
		r.HasChanges = tc.changes
		r.Request.Destroy = tc.destroy
		if got := (StackStatus{Run: r}).StatusWord(); (got == StatusDestroyed) != tc.want {
			t.Errorf("%s: the status is %s", name, got)
		}
	}
}
