package rollout

import (
	"fmt"
	"slices"
	"testing"
)

func TestAwaitedReaders(t *testing.T) {
	type edges = map[string][]string
	cutover := edges{"dns": {"blue"}}
	tests := []struct {
		name           string
		former, before edges
		losses, left   []string
		want           string
	}{
		{name: "a cut-over", former: cutover, before: edges{"dns": {"green"}}, losses: []string{"blue"}, want: "map[blue:[dns]]"},
		{name: "no losses", former: cutover, losses: []string{"dns"}, want: "map[]"},
		{name: "the reader has left", former: cutover, losses: []string{"blue"}, left: []string{"dns"}, want: "map[]"},
		{name: "one of two readers has left", former: edges{"dns": {"blue"}, "app": {"blue", "blue"}}, losses: []string{"blue"}, left: []string{"dns"}, want: "map[blue:[app]]"},
		{name: "a reversed edge", former: cutover, before: edges{"blue": {"dns"}}, losses: []string{"blue", "dns"}, want: "map[blue:[dns]]"},
		{name: "the reader still follows it", former: cutover, before: edges{"dns": {"green"}, "green": {"blue"}}, losses: []string{"blue"}, want: "map[]"},
		{
			name: "two cut-overs would close a cycle", former: edges{"a": {"b"}, "c": {"d"}}, before: edges{"a": {"d"}, "c": {"b"}},
			losses: []string{"b", "d"}, want: "map[b:[a]]",
		},
		{
			name: "an edge without losses closes none", former: edges{"a": {"b"}, "c": {"d"}}, before: edges{"a": {"d"}, "c": {"b"}},
			losses: []string{"d"}, want: "map[d:[c]]",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			facts := CutoverFacts{
				FormerDependencies: tt.former,
				HasLeft:            func(key string) bool { return slices.Contains(tt.left, key) },
				HasLosses:          func(key string) bool { return slices.Contains(tt.losses, key) },
				Predecessors:       func(key string) []string { return tt.before[key] },
			}
			if got := fmt.Sprint(facts.AwaitedReaders()); got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}
