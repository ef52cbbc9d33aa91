package runner

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/plan"
)

func TestChangedNothingNeedsProof(t *testing.T) {
	a := applyResult{plan: &plan.Plan{}, progress: &diagnostic.Progress{}, failed: true}
	for _, c := range []struct {
		summary string
		done    int
		want    bool
	}{
		{"Error acquiring the state lock", 0, true},
		{"Saved plan is stale", 0, true},
		{"Error acquiring the state lock", 1, false},
		{"Plugin did not respond", 0, false}, // and the state is unknown
	} {
		if got := a.changedNothing(&api.ApplyResult{Done: api.AddressList{Count: c.done}}, []api.Diagnostic{{Summary: c.summary}}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
