package stack

import (
	"fmt"
	"slices"
	"testing"
)

func TestFormerDependencies(t *testing.T) {
	blue, green := newStack("blue"), newStack("green")
	reading := func(key, upstream string) Stack { return newStack(key).withReads(s3State(upstream)) }
	base := tryBuild(t, Scanned{Stacks: []Stack{blue, green, reading("dns", "blue"), newStack("app", "dns")}})

	tests := []struct {
		name       string
		stacks     []Stack
		renamed    map[string]string
		unreadable []string
		want       string
	}{
		{name: "nothing changes", stacks: []Stack{blue, green, reading("dns", "blue"), newStack("app", "dns")}, want: "map[]"},
		{name: "a read is replaced", stacks: []Stack{blue, green, reading("dns", "green"), newStack("app", "dns")}, want: "map[app:[blue] dns:[blue]]"},
		{name: "depends_on is removed", stacks: []Stack{blue, green, reading("dns", "blue"), newStack("app")}, want: "map[app:[blue dns]]"},
		{name: "a read becomes depends_on", stacks: []Stack{blue, green, newStack("dns", "blue"), newStack("app", "dns")}, want: "map[]"},
		{name: "the dependency becomes indirect", stacks: []Stack{blue, reading("green", "blue"), reading("dns", "green")}, want: "map[]"},
		{name: "the edge is reversed", stacks: []Stack{reading("blue", "dns"), newStack("dns")}, want: "map[dns:[blue]]"},
		{name: "the reader is deleted", stacks: []Stack{blue, green}, want: "map[]"},
		{name: "the dependency is deleted", stacks: []Stack{green, reading("dns", "green")}, want: "map[]"},
		{name: "the reader cannot be read", stacks: []Stack{blue, green}, unreadable: []string{"dns"}, want: "map[dns:[blue]]"},
		{name: "the reader is renamed", stacks: []Stack{blue, green, reading("edge", "green")}, renamed: map[string]string{"edge": "dns"}, want: "map[edge:[blue]]"},
		{name: "the reader's state has another key", stacks: []Stack{blue, newStack("edge").withState(s3State("dns"))}, want: "map[edge:[blue]]"},
		{name: "the dependency is only renamed", stacks: []Stack{newStack("old").withState(s3State("blue")), reading("dns", "blue")}, want: "map[]"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := fmt.Sprint(tryBuild(t, Scanned{Stacks: tt.stacks}).FormerDependencies(base, tt.renamed, tt.unreadable)); got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

func TestFormerReads(t *testing.T) {
	g := tryBuild(t, Scanned{Stacks: []Stack{
		newStack("blue"), newStack("declared"), newStack("ignored"), newStack("unscanned"),
		newStack("dns", "declared").withReads(s3State("ignored")).withIgnored("ignored"),
	}})
	var stored []State
	for _, name := range []string{"blue", "declared", "ignored", "unscanned", "dns", "foreign"} {
		stored = append(stored, s3State(name))
	}
	if got := g.FormerReads(mustKey("dns"), stored, []State{s3State("unscanned")}); !slices.Equal(got, []string{"blue"}) {
		t.Errorf("got %q, want only blue", got)
	}
}

func TestWithOrder(t *testing.T) {
	g := tryBuild(t, Scanned{Stacks: []Stack{newStack("blue"), newStack("green"), newStack("dns", "green")}})
	keys := parseKeys("blue green dns")
	ordered := g.WithOrder(map[string][]string{"blue": {"dns", "gone"}})
	if got := waveText(Waves(ordered, keys)); got != "green\ndns\nblue\n" {
		t.Errorf("got the waves %q", got)
	}
	if got := ordered.Dependencies(mustKey("blue")); len(got) > 0 {
		t.Errorf("the order has added the dependencies %v", got)
	}
	if got := waveText(Waves(g, keys)); got != "blue green\ndns\n" {
		t.Errorf("the original graph has the waves %q", got)
	}
}
