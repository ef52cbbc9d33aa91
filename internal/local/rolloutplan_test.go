package local

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/stack"
)

func TestRenamedStackNeedsItsState(t *testing.T) {
	const (
		create = `{"address": "aws_vpc.new", "change": {"actions": ["create"], "after": {}}}`
		keep   = `{"address": "aws_vpc.old", "change": {"actions": ["no-op"], "before": {}, "after": {}}}`
	)
	at := func(dir, key string) []stack.Stack {
		return []stack.Stack{{Key: stack.Key{Path: dir}, State: stack.State{Type: "s3", ID: "bucket/" + key}}}
	}
	for _, tt := range []struct {
		key, changes string
		refused      bool
	}{{"b", create, true}, {"b", create + "," + keep, false}, {"a", create, false}} {
		g, err := stack.Build(stack.Scanned{Stacks: at("b", tt.key)})
		if err != nil {
			t.Fatal(err)
		}
		planned, err := plan.Decode([]byte(`{"format_version": "1.2", "planned_values": {}, "resource_changes": [` + tt.changes + "]}"))
		if err != nil {
			t.Fatal(err)
		}

		p := planner{left: g.StatesLeftBehind([]api.RemovedStack{{Key: "a", RenamedTo: "b"}}, at("a", "a")), stacks: g}
		p.former = func() (map[stack.Key]stack.State, error) { return nil, nil }
		if err := p.checkStateMoved(&Job{Key: stack.Key{Path: "b"}}, planned); (err != nil) != tt.refused {
			t.Errorf("%+v: got %v", tt, err)
		}
	}
}
