package applyresult

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

func TestChangedNothingNeedsProof(t *testing.T) {
	a := Facts{Plan: &plan.Plan{}, Progress: &diagnostic.Progress{}, Failed: true}
	for _, c := range []struct {
		summary string
		done    int
		want    bool
	}{
		{summary: "Error acquiring the state lock", done: 0, want: true},
		{summary: "Saved plan is stale", done: 0, want: true},
		{summary: "Error acquiring the state lock", done: 1, want: false},
		{summary: "Plugin did not respond", done: 0, want: false}, // and the state is unknown
	} {
		if got := a.ChangedNothing(&api.ApplyResult{Done: api.AddressList{Count: c.done}}, []api.Diagnostic{{Summary: c.summary}}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
