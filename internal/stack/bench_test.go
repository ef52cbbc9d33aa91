package stack

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// largeRepository returns a repository of n stacks, a tenth as many modules, and four edges
// for every stack: two declared, one inferred, one or more to a module.
func largeRepository(n int) Scanned {
	r := rand.New(rand.NewPCG(1, 2))
	var s Scanned
	for i := range n / 10 {
		m := Module{Path: fmt.Sprintf("modules/m%d", i)}
		if i > 0 && i%3 == 0 {
			m.Calls = []Call{localCall(fmt.Sprintf("modules/m%d", r.IntN(i)))}
		}
		s.Modules = append(s.Modules, m)
	}
	name := func(i int) string { return fmt.Sprintf("teams/t%d/s%d", i%97, i) }
	for i := range n {
		st := newStack(name(i)).withCalls(localCall(fmt.Sprintf("modules/m%d", r.IntN(n/10))))
		if i > 0 {
			near := func() string { return name(max(0, i-1-r.IntN(200))) }
			st.DependsOn = []string{near(), near()}
			st.Reads = []State{s3State(near())}
		}
		s.Stacks = append(s.Stacks, st)
	}
	return s
}

func BenchmarkGraph(b *testing.B) {
	for _, n := range []int{500, 5_000, 50_000} {
		s := largeRepository(n)
		b.Run(fmt.Sprintf("build/%d", n), func(b *testing.B) {
			for b.Loop() {
				tryBuild(b, s)
			}
		})
		g := tryBuild(b, s)
		c := Changes{Paths: []string{"modules/m0/main.tf", "modules/m1/main.tf", "teams/t3/s3/main.tf"}}
		b.Run(fmt.Sprintf("affected/%d", n), func(b *testing.B) {
			for b.Loop() {
				if _, err := Affected(g, c); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
