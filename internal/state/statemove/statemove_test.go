package statemove

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

// stateOf takes objects as ADDRESS=ID. All have the id none if the ID starts with a tilde.
func stateOf(t *testing.T, lineage, objects string) *State {
	resources := []any{}
	for word := range strings.FieldsSeq(objects) {
		text, id, _ := strings.Cut(word, "=")
		a, _ := ParseAddress(text)
		attributes := map[string]any{"id": id}
		if id[0] == '~' {
			attributes = map[string]any{"id": "none", "result": id}
		}
		resources = append(resources, map[string]any{"mode": "managed", "module": a.Module, "type": a.Type, "name": a.Name, "provider": `provider["p"]`,
			"instances": []any{map[string]any{"index_key": a.Key, "attributes": attributes}}})
	}
	data, _ := json.Marshal(map[string]any{"version": 4, "lineage": lineage, "resources": resources})
	s, err := ParseState(data)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// statesOnly knows no configuration.
type statesOnly map[string]*State

func (s statesOnly) ReadState(side Side) (*State, error) {
	if s[side.Key] == nil {
		return nil, errors.New("access denied")
	}
	return s[side.Key], nil
}

func (statesOnly) FindDeclaration(_, _ string) Presence { return Possible }

func (statesOnly) FindRenamed(_, address string) string { return address }

func entriesOf(text string) (entries []Entry) {
	for i, word := range strings.Split(text, " ") {
		from, to, _ := strings.Cut(word, ">")
		entries = append(entries, Entry{Source: "a", Destination: "b", From: from, To: cmp.Or(to, from), Position: fmt.Sprint("file:", i+1)})
	}
	return entries
}

func addressesIn(data []byte) string {
	s, _ := ParseState(data)
	return strings.Join(slices.Sorted(maps.Keys(s.byName)), " ")
}

func TestResolve(t *testing.T) {
	for _, tt := range []struct{ source, destination, entries, want string }{
		{"t.a=1 t.ab=2", "t.c=3", "t.a", "t.a t.c"},
		{`t.a[0]=1 t.a[1]=2`, "", `t.a[1]>t.b["$${x}"]`, `t.b["$${x}"]`},
		{`module.m["k"].module.n.t.a[0]=1 module.mm.t.a=2`, "", "module.m>module.x", `module.x["k"].module.n.t.a[0]`},
		{"t.a=1 t.b=2", "t.a=1", "", "t.a t.b"},
		{"", "t.b=1", "t.a>t.b", "t.b"},
		{"t.a=1", "", "t.a t.z", "file:2: moved: neither the state of a nor that of b has t.z"},
		{"t.a=1", "t.a=2", "t.a", "file:1: moved: b already has another object at t.a"},
		{"t.a=~1", "t.a=~2", "t.a", "file:1: moved: b already has another object at t.a"},
		{"t.a[0]=1", "", "t.a t.a[0]>t.b", "file:2: moved: file:1 also moves t.a[0] of a"},
		{"t.a=1 t.b=2", "", "t.a t.b>t.a", "file:2: moved: file:1 also moves t.a of b"},
		{"t.a[0]=1", "", "t.a>t.b[0]", "file:1: moved: t.a has several instances, but t.b[0] is one"},
	} {
		r, err := Resolve("b", entriesOf(tt.entries), statesOnly{"a": stateOf(t, "a", tt.source), "b": stateOf(t, "b", tt.destination)}, false)
		got := fmt.Sprint(err)
		if err == nil {
			got = addressesIn(r.StagedState())
		}
		if got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.entries, got, tt.want)
		}
	}
}

func TestSourceDropsOnlyWhatHasArrived(t *testing.T) {
	states := statesOnly{"a": stateOf(t, "a", "t.a=1 t.b=2 t.c=3"), "b": stateOf(t, "b", "t.a=1")}
	r, _ := Resolve("a", entriesOf("t.a t.b"), states, false)
	applied, _ := r.Retain(r.StagedState())
	if planned := addressesIn(r.StagedState()); planned != "t.c" || addressesIn(applied) != "t.b t.c" {
		t.Errorf("it plans with %s and keeps %s", planned, addressesIn(applied))
	}

	back := Entry{Source: "b", Destination: "a", From: "t.a", To: "t.a"}
	if _, err := Resolve("a", append(entriesOf("t.a"), back), states, false); err == nil {
		t.Error("both stacks would drop the object")
	}
	states["b"] = states["a"]
	if _, err := Resolve("a", entriesOf("t.a"), states, false); err == nil {
		t.Error("the source takes its own state for the destination's")
	}
}

func TestCheckPlan(t *testing.T) {
	states := statesOnly{"a": stateOf(t, "a", "t.a=1"), "b": stateOf(t, "b", "")}
	for _, tt := range []struct {
		key, id, provider string
		action            plan.Action
		want              string
	}{
		{"b", "1", "p", plan.Update, "<nil>"}, {"b", "2", "p", plan.Update, "identify"}, {"b", "1", "q", plan.NoOp, "has the provider"},
		{"b", "1", "p", plan.Replace, "would replace"}, {"b", "", "p", plan.Delete, "does not have"}, {"b", "", "p", plan.Create, "cannot find"},
		{"a", "", "p", plan.Create, "still has"},
	} {
		c := plan.Change{Mode: "managed", Type: "t", Name: "a", Provider: tt.provider, Action: tt.action, After: map[string]any{"id": tt.id}}
		if tt.action == plan.Replace {
			c.Actions = []string{"delete", "create"}
		}
		r, _ := Resolve(tt.key, entriesOf("t.a"), states, false)
		if err := r.CheckPlan(&plan.Plan{Changes: []plan.Change{c}}); !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%+v: got %v", tt, err)
		}
	}
}

func TestProviderOfAnInstance(t *testing.T) {
	source, err := ParseState([]byte(`{"version": 4, "resources": [{"mode": "managed", "type": "t", "name": "a",
		"instances": [{"index_key": "east", "provider": "provider[\"p\"].region[\"east\"]", "attributes": {"id": "1"}}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	r, _ := Resolve("b", entriesOf("t.a"), statesOnly{"a": source, "b": stateOf(t, "b", "")}, false)
	if err := r.CheckProviders([]string{"p"}); err != nil {
		t.Error(err)
	}
}
