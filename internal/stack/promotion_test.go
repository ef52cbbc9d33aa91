package stack

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestPromotionOrder checks generated graphs: a stack comes after each one of an earlier environment, unless that one comes after it.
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
				isEarlier := !a.Shared && !b.Shared && a.Position < b.Position
				isReversed := slices.Contains(g.Ordered().Dependencies(earlier.Key), later.Key)
				if got := slices.Contains(g.Earlier(later.Key), earlier.Key); got != (isEarlier && !isReversed) {
					t.Errorf("seed %d: %s waits for %s: %t", seed, later.Key, earlier.Key, got)
				}
			}
			if len(later.DependsOn) == 0 && len(g.Dependencies(later.Key)) > 0 {
				t.Errorf("seed %d: promotion gives %s a dependency", seed, later.Key)
			}
		}
	}
}

func TestDestroyStartsWithTheFirstEnvironment(t *testing.T) {
	newStack := func(dir string, position int, dependsOn ...string) Stack {
		return Stack{Key: Key{Path: dir}, Stage: Stage{Position: position}, DependsOn: dependsOn}
	}
	g, err := Build(Scanned{Stacks: []Stack{newStack("dev/db", 1), newStack("dev/app", 1, "dev/db"), newStack("prod/db", 2), newStack("prod/app", 2, "prod/db")}})
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"dev/app": "[]", "dev/db": "[dev/app]", "prod/app": "[dev/app dev/db]", "prod/db": "[dev/app dev/db prod/app]"} {
		if got := fmt.Sprint(g.OrderedForDestroy().Dependents(Key{Path: key})); got != want {
			t.Errorf("%s is destroyed after %s, want %s", key, got, want)
		}
	}
}
