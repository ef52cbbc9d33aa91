package stack

import (
	"fmt"
	"testing"
)

func TestSpellingsOfAGitLabState(t *testing.T) {
	var scanned Scanned
	for key, parts := range map[string][]any{"a": {"7", "net"}, "b": {"acme%2Finfra", "net"}, "c": {"8", "net"}, "d": {"acme%2Finfra", "dns"}} {
		state := State{Type: "http", ID: fmt.Sprintf("https://git.example.test/api/v4/projects/%s/terraform/state/%s", parts...)}
		scanned.Stacks = append(scanned.Stacks, Stack{Key: Key{Path: key}, State: state})
	}
	g, err := Build(scanned)
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"a": "[b]", "b": "[a c]", "d": "[]"} {
		if got := fmt.Sprint(g.StateSharers(Key{Path: key})); got != want {
			t.Errorf("%s shares with %s, want %s", key, got, want)
		}
	}
}
