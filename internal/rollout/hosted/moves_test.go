package hosted

import (
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// newChangingMember takes changes as ACTION:ADDRESS.
func newChangingMember(key, changes string) *Member {
	m := &Member{}
	m.Key = key
	for word := range strings.FieldsSeq(changes) {
		action, address, _ := strings.Cut(word, ":")
		m.Changes = append(m.Changes, v1.PlannedChange{Address: address, Action: action})
	}
	return m
}

func TestListMoveCandidates(t *testing.T) {
	for _, tt := range []struct {
		name, a, b string
		edit       func(a, b *Member)
		want       string
	}{
		{name: "one type", a: "delete:t.x", b: "create:t.y", want: "ab"},
		{name: "two types", a: "delete:t.x", b: "create:u.x"},
		{name: "one stack", a: "delete:t.x create:t.y", b: "update:t.x"},
		{name: "omitted creates", a: "delete:t.x", b: "create:u.x", edit: func(_, b *Member) { b.ChangesOmitted = 1 }, want: "ab"},
		{name: "omitted deletes", a: "replace:u.x", b: "create:t.x", edit: func(a, _ *Member) { a.ChangesOmitted = 1 }, want: "abc"},
		{name: "long lists without deletes", a: "create:t.x", b: "create:t.x", edit: func(a, b *Member) { a.ChangesOmitted, b.ChangesOmitted = 1, 1 }},
		{name: "hidden addresses", a: "delete:t.x", b: "create:t.x", edit: func(a, _ *Member) { a.SummaryOnly = true }},
	} {
		r := &Rollout{Members: Members{newChangingMember("a", tt.a), newChangingMember("b", tt.b), newChangingMember("c", "create:v.x")}}
		if tt.edit != nil {
			tt.edit(r.Members[0], r.Members[1])
		}
		got := ""
		for _, m := range r.ListMoveCandidates() {
			got += m.Key
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestMoveIsSuspectedWithoutPlans(t *testing.T) {
	for environment, want := range map[string]bool{"blue": true, "green": false} {
		a, b := newChangingMember("a", "delete:t.this"), newChangingMember("b", "create:t.this")
		a.Environment, b.Environment = "blue", environment
		r := &Rollout{Members: Members{a, b}}
		r.SuggestMoves([]statemove.Turnover{a.Turnover(nil), b.Turnover(nil)})
		if r.Warns(rollout.MayMove, "b") != want {
			t.Errorf("from blue to %s: got %q", environment, r.Warnings)
		}
	}
}
