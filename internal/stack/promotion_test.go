package stack

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestPromotionOrder checks generated graphs: a stack comes after each earlier counterpart, unless that one comes after it.
func TestPromotionOrder(t *testing.T) {
	for seed := range 200 {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		var stacks []Stack
		for _, n := range r.Perm(12)[:9] {
			s := Stack{Key: Key{Path: fmt.Sprintf("env%d/app%d", n%4, n/4)}, Stage: Stage{Position: n%4 + 1, Shared: n%4 == 1, Component: fmt.Sprint(n / 4)}}
			if len(stacks) > 0 && r.IntN(3) == 0 {
				s.DependsOn = []string{stacks[r.IntN(len(stacks))].Key.String()}
			} else if len(stacks) > 0 && r.IntN(4) == 0 {
				s.After = []Reference{{Stack: stacks[r.IntN(len(stacks))].Key.String()}}
			}
			stacks = append(stacks, s)
		}
		g, err := Build(Scanned{Stacks: stacks})
		if err != nil {
			t.Fatal(err)
		}
		if cycles := g.Ordered().CycleWarnings(); len(cycles) > 0 {
			t.Fatalf("seed %d: %v", seed, cycles)
		}

		for _, later := range stacks {
			for _, earlier := range stacks {
				a, b := earlier.Stage, later.Stage
				isCounterpart := !a.Shared && !b.Shared && a.Component == b.Component && a.Position < b.Position
				isReversed := slices.Contains(g.Ordered().Dependencies(earlier.Key), later.Key)
				if got := slices.Contains(g.EarlierCounterparts(later.Key), earlier.Key); got != (isCounterpart && !isReversed) {
					t.Errorf("seed %d: %s is promoted from %s: %t", seed, later.Key, earlier.Key, got)
				}
			}
			if len(later.DependsOn) == 0 && len(g.Dependencies(later.Key)) > 0 {
				t.Errorf("seed %d: promotion gives %s a dependency", seed, later.Key)
			}
		}
	}
}

func TestPromotionToAnotherRegion(t *testing.T) {
	newStack := func(dir string, position int) Stack {
		return Stack{Key: Key{Path: fmt.Sprint(position, "/", dir)}, Stage: Stage{Position: position, Component: dir}}
	}
	g, err := Build(Scanned{Stacks: []Stack{newStack("us/app", 1), newStack("asia/app", 1), newStack("us/app", 2), newStack("eu/app", 2), newStack("eu/db", 2)}})
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"2/us/app": "[1/us/app]", "2/eu/app": "[1/asia/app 1/us/app]", "2/eu/db": "[]"} {
		if got := fmt.Sprint(g.EarlierCounterparts(Key{Path: key})); got != want {
			t.Errorf("%s is promoted from %s, want %s", key, got, want)
		}
	}
}
