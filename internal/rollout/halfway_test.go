package rollout

import (
	"fmt"
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// app, which is denied, reads the new outputs of net. net and api have previews against other stacks.
func TestSplitAtHeld(t *testing.T) {
	t.Parallel()
	key := func(path string) stack.Key { return stack.Key{Path: path} }
	g, err := stack.Build(stack.Scanned{Stacks: []stack.Stack{
		{Key: key("vpc")}, {Key: key("iam")}, {Key: key("db")}, {Key: key("logs")},
		{Key: key("net"), DependsOn: []string{"vpc", "iam"}},
		{Key: key("api"), DependsOn: []string{"net", "db"}},
		{Key: key("app"), DependsOn: []string{"net", "logs"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	record := &api.Rollout{Stacks: []api.StackResult{
		{Stack: "net", Status: api.StackConditional, Upstream: []string{"vpc"}},
		{Stack: "api", Status: api.StackConditional, Upstream: []string{"db", "net"}},
		{Stack: "app", Status: api.StackRefused, Upstream: []string{"logs", "net"}},
	}}
	all := []stack.Key{key("api"), key("app"), key("db"), key("iam"), key("logs"), key("net"), key("vpc")}

	for _, tc := range []struct {
		name    string
		pending []stack.Key
		named   []stack.Key
		want    string // the held and the free stacks
	}{
		{name: "every stack", pending: all, want: "[net db vpc] [iam logs]"},
		{name: "a named stack", pending: all, named: []stack.Key{key("vpc")}, want: "[net db] [iam logs vpc]"},
		{name: "a stack that is left out", pending: slices.Delete(slices.Clone(all), 2, 3), want: "[net vpc] [iam logs]"},
	} {
		held, free := SplitAtHeld(g, record, tc.pending, []stack.Key{key("net")}, tc.named)
		if got := fmt.Sprint(held, free); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}
