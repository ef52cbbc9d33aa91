package statemove

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

// declarations knows the one address that each stack's configuration has.
type declarations struct {
	statesOnly
	addresses map[string]string // by key
}

func (d declarations) FindDeclaration(key, address string) Presence {
	if d.addresses[key] == address {
		return Present
	}
	return Absent
}

// The code of t.orders has moved from app to data, and the new entry has a mistake. Both plans must fail.
func TestMistakenEntryDestroysNothing(t *testing.T) {
	for _, tt := range []struct {
		name              string
		entry             Entry
		wantApp, wantData string
	}{
		{
			name:     "a misspelt address",
			entry:    Entry{Source: "app", Destination: "data", From: "t.order", To: "t.order"},
			wantApp:  "neither the state of app nor that of data has t.order",
			wantData: "neither the state of app nor that of data has t.order",
		},
		{
			name:     "a misspelt stack",
			entry:    Entry{Source: "ap", Destination: "data", From: "t.orders", To: "t.orders", Gone: true},
			wantApp:  "would destroy t.orders, which the configuration of data has (file:1 may name the wrong stack)",
			wantData: "ap is not a stack, and no state with t.orders was found for it",
		},
		{
			name:     "the entry is in the source's directory",
			entry:    Entry{Source: "data", Destination: "app", From: "t.orders", To: "t.orders"},
			wantApp:  "would destroy t.orders, which the configuration of data has (file:1)",
			wantData: "would create t.orders again, which is in the state of app (file:1)",
		},
	} {
		tt.entry.Position = "file:1"
		states := statesOnly{"app": stateOf(t, "app", "t.orders=1"), "data": stateOf(t, "data", "")}
		stacks := declarations{states, map[string]string{"data": "t.orders"}}
		checkPlan := func(key string, action plan.Action, want string) {
			t.Helper()
			declared, related := Select(key, []Entry{tt.entry})
			_, err := Resolve(key, declared, stacks, false)
			if err == nil {
				c := plan.Change{Mode: "managed", Type: "t", Name: "orders", Action: action, Actions: []string{string(action)}, Before: map[string]any{"id": "1"}}
				err = CheckTurnover(key, &plan.Plan{Changes: []plan.Change{c}}, append(declared, related...), stacks)
			}
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s: the plan of %s got %v, want %q", tt.name, key, err, want)
			}
		}
		checkPlan("app", plan.Delete, tt.wantApp)
		checkPlan("data", plan.Create, tt.wantData)
	}
}
