package tfc

import (
	"testing"

	"github.com/assize-iac/assize/internal/run"
)

func TestPolicyCheckStatusBeforeEvaluation(t *testing.T) {
	for stage, want := range map[run.Stage]string{run.StageFailed: "unreachable", run.StageCanceled: "unreachable", run.StageQueued: "pending"} {
		var r run.Remote
		r.Stage, r.Policies = stage, []run.Policy{{}}
		if got := policyCheckStatus(&r); got != want {
			t.Errorf("%s: %s, want %s", stage, got, want)
		}
	}
}
