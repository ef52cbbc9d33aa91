package statemove

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

type configured struct {
	statesOnly
	presence map[string]Presence // of every address, by key
}

func (c configured) FindDeclaration(key, _ string) Presence { return c.presence[key] }

// The object t.a has moved from a to b, and on to c. The plan is that of a.
func TestCheckTurnover(t *testing.T) {
	for _, tt := range []struct {
		name     string
		action   plan.Action
		state    string // of c; "-" if it cannot be read
		presence Presence
		dropped  bool
		want     string
	}{
		{name: "older branch creates", action: plan.Create, state: "t.a=1", presence: Absent, want: "would create"},
		{name: "address used again", action: plan.Create, state: "-", presence: Present},
		{name: "new environment", action: plan.Create, presence: Absent},
		{name: "unknown state", action: plan.Create, state: "-", presence: Absent, want: "access denied"},
		{name: "not moved yet", action: plan.Delete, presence: Present, want: "would destroy"},
		{name: "in both states", action: plan.Delete, state: "t.a=1", presence: Present, want: "would destroy"},
		{name: "another object", action: plan.Delete, state: "t.a=2", presence: Present},
		{name: "deleted everywhere", action: plan.Delete, state: "-", presence: Absent},
		{name: "computed keys", action: plan.Delete, presence: Possible},
		{name: "computed keys without the entry", action: plan.Delete, presence: Possible, dropped: true, want: "may have"},
		{name: "removed block", action: plan.Forget, presence: Present},
	} {
		stacks := configured{statesOnly{"b": stateOf(t, "b", "")}, map[string]Presence{"c": tt.presence}}
		if tt.state != "-" {
			stacks.statesOnly["c"] = stateOf(t, "c", tt.state)
		}
		declared, related := Select("a", append(entriesOf("t.a"), Entry{Source: "b", Destination: "c", From: "t.a", To: "t.a", Settled: true, Dropped: tt.dropped}))
		c := plan.Change{Mode: "managed", Type: "t", Name: "a", Action: tt.action, Actions: []string{string(tt.action)}, Before: map[string]any{"id": "1"}}
		err := CheckTurnover("a", &plan.Plan{Changes: []plan.Change{c}}, append(declared, related...), stacks)
		if !strings.Contains(fmt.Sprint(err), cmp.Or(tt.want, "<nil>")) {
			t.Errorf("%s: got %v", tt.name, err)
		}
	}
}

// The destination was applied before the entry was added, so the source still has the original.
func TestOriginalSurvivesItsDuplicate(t *testing.T) {
	stacks := configured{statesOnly{"b": stateOf(t, "b", "t.a=2")}, map[string]Presence{"b": Present}}
	destroy := plan.Change{Mode: "managed", Type: "t", Name: "a", Action: plan.Delete, Actions: []string{"delete"}, Before: map[string]any{"id": "1"}}
	for _, removed := range []bool{false, true} {
		entry := Entry{Source: "a", Destination: "b", From: "t.a", To: "t.a", Settled: true, Dropped: removed}
		err := CheckTurnover("a", &plan.Plan{Changes: []plan.Change{destroy}}, []Entry{entry}, stacks)
		if (err == nil) != removed {
			t.Errorf("entry removed: %t; got %v", removed, err)
		}
	}
}
