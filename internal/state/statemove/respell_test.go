package statemove

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An old entry renames t.dtaabase of a, which never existed, to t.main of b.
func TestMisspeltRename(t *testing.T) {
	for _, tt := range []struct {
		name        string
		key         string
		action      plan.Action
		resource    string
		source      string
		destination string
		want        string
	}{
		{name: "destroy", key: "a", action: plan.Delete, resource: "database", source: "t.database=1", want: "may be misspelt"},
		{name: "create", key: "b", action: plan.Create, resource: "main", source: "t.database=1", want: "from: t.database, to: t.main"},
		{name: "finished move", key: "a", action: plan.Delete, resource: "database", source: "t.database=1", destination: "t.main=2"},
		{name: "unrelated destroy", key: "a", action: plan.Delete, resource: "cache", source: "t.cache=1"},
		{name: "new environment", key: "b", action: plan.Create, resource: "main", source: "t.cache=1"},
	} {
		states := statesOnly{"a": stateOf(t, "a", tt.source), "b": stateOf(t, "b", tt.destination)}
		stacks := configured{states, map[string]Presence{"b": Present}}
		c := plan.Change{Mode: "managed", Type: "t", Name: tt.resource, Action: tt.action, Actions: []string{string(tt.action)}, Before: map[string]any{"id": "1"}}
		err := CheckTurnover(tt.key, &plan.Plan{Changes: []plan.Change{c}}, entriesOf("t.dtaabase>t.main"), stacks)
		if !strings.Contains(fmt.Sprint(err, problem.Hint(err)), cmp.Or(tt.want, "<nil>")) {
			t.Errorf("%s: got %v", tt.name, err)
		}
	}
}
