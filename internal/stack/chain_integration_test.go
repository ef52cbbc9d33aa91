//go:build integration

package stack

import (
	"fmt"
	"testing"
)

// TestLongChain checks that nothing recurses, with a chain and a cycle of 100,000 stacks.
func TestLongChain(t *testing.T) {
	const n = 100_000
	s := Scanned{Stacks: []Stack{newStack("s000000")}}
	for i := 1; i < n; i++ {
		s.Stacks = append(s.Stacks, newStack(fmt.Sprintf("s%06d", i), fmt.Sprintf("s%06d", i-1)))
	}
	a, err := Affected(tryBuild(t, s), Changes{Paths: []string{"s000000/main.tf"}})
	if err != nil || len(a.Waves) != n {
		t.Errorf("%d waves, want %d: %v", len(a.Waves), n, err)
	}
	s.Stacks[0].DependsOn = []string{fmt.Sprintf("s%06d", n-1)}
	if len(AllWaves(tryBuild(t, s))) > 0 {
		t.Error("a cycle of all stacks was ordered into waves")
	}
}
