package applyresult

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

func TestTaintedReplacements(t *testing.T) {
	const tainted, deposed = `{"status":"tainted","attributes":{"id":"1"}}`, `,{"deposed":"01","attributes":{"id":"0"}}`
	for _, c := range []struct{ actions, reason, instances, want string }{
		{actions: "delete create", instances: tainted, want: " (destroyed; its replacement exists and is tainted)"},
		{actions: "create delete", instances: tainted + deposed, want: " (its replacement exists and is tainted; the old object is not destroyed)"},
		{
			actions:   "create delete",
			reason:    "replace_because_tainted",
			instances: tainted + deposed,
			want:      " (its replacement exists and is tainted; the old object is not destroyed)",
		},
		{actions: "create delete", reason: "replace_because_tainted", instances: tainted, want: ""}, // still the old object
	} {
		state, err := statediff.Read(fmt.Appendf(nil, `{"version":4,"resources":[{"mode":"managed","type":"a","name":"b","instances":[%s]}]}`, c.instances))
		if err != nil {
			t.Fatal(err)
		}
		a := Facts{Progress: &diagnostic.Progress{}, State: state, Failed: true, Blamed: map[string]bool{"a.b": true}}
		if o, note := a.outcomeOf(&plan.Change{Address: "a.b", Action: plan.Replace, Actions: strings.Fields(c.actions), Reason: c.reason}, nil); o != failed || note != c.want {
			t.Errorf("%v: got %v, %q", c, o, note)
		}
	}
}
