package stack

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

const cycleHint = "remove one dependency from depends_on, or list one state read under ignore_inferred"

// cycleLengthMax is how many stacks of a cycle a message names.
const cycleLengthMax = 20

// Blocked returns the reason for each of the keys that is on a dependency cycle
// or depends on one. Such stacks are in no wave (docs/stacks.md#cycles).
func (g Graph) Blocked(keys ...Key) map[Key]error {
	out := map[Key]error{}
	for _, k := range keys {
		if i, ok := g.byKey[k.String()]; ok && g.blocked[i] != "" {
			out[k] = problem.New(api.Invalid, "%s is blocked by the %s", k, g.blocked[i]).WithHint(cycleHint)
		}
	}
	return out
}

// arrange puts every node after all that it depends on, and blocks those for
// which that is impossible.
func (b *builder) arrange() {
	waits := make([]int, len(b.keys))
	for i, needs := range b.needs {
		waits[i] = len(needs)
		if waits[i] == 0 {
			b.order = append(b.order, i)
		}
	}
	for next := 0; next < len(b.order); next++ {
		for _, i := range b.neededBy[b.order[next]] {
			if waits[i]--; waits[i] == 0 {
				b.order = append(b.order, i)
			}
		}
	}
	if len(b.order) < len(b.keys) {
		b.block()
	}
}

// block assigns a cycle to every member of one and to their dependents.
func (b *builder) block() {
	var work []int
	mark := func(nodes []int, cycle string) {
		for _, i := range nodes {
			if b.blocked[i] == "" {
				b.blocked[i], work = cycle, append(work, i)
				b.warn(dependencyCycle, i, "%s blocks these stacks and their dependents; %s", cycle, cycleHint)
			}
		}
	}
	knots := b.knots()
	for i := range b.stacks {
		if knots[i] == none || b.blocked[i] != "" {
			continue
		}
		path := b.shortestCycle(i, knots)[1:]
		at := slices.Index(path, slices.Min(path))
		names := b.names(slices.Concat(path[at:], path[:at+1]))
		if len(path) > cycleLengthMax {
			names = append(names[:cycleLengthMax], "...", names[0])
		}
		mark(path, "dependency cycle "+strings.Join(names, " -> "))
	}
	for next := 0; next < len(work); next++ {
		mark(b.neededBy[work[next]], b.blocked[work[next]])
	}
}

// shortestCycle walks breadth first from a node until it is there again, never
// leaving its knot.
func (b *builder) shortestCycle(start int, knots []int) []int {
	from := map[int]int{}
	work := []int{start}
	for next := 0; next < len(work); next++ {
		i := work[next]
		for _, n := range b.needs[i] {
			if n.to == start {
				path := []int{start}
				for j := i; j != start; j = from[j] {
					path = append(path, j)
				}
				path = append(path, start)
				slices.Reverse(path)
				return path
			}
			if _, seen := from[n.to]; !seen && knots[n.to] == knots[start] {
				from[n.to] = i
				work = append(work, n.to)
			}
		}
	}
	panic(fmt.Sprintf("%s is in a knot and on no cycle", b.keys[start]))
}

// knots returns for every node the number of the strongly connected component
// that it is in, or -1 where it is on no cycle. It is Tarjan's algorithm with a
// stack of its own, for a cycle may be as long as there are stacks.
func (b *builder) knots() []int {
	n := len(b.keys)
	index, low, knot, next := make([]int, n), make([]int, n), make([]int, n), make([]int, n)
	for i := range knot {
		knot[i] = -1
	}
	var path, open []int // what is being visited; what is not in a component yet
	isOpen := make([]bool, n)
	count := 0
	enter := func(i int) {
		count++
		index[i], low[i], isOpen[i] = count, count, true
		path, open = append(path, i), append(open, i)
	}
	for root := range n {
		if index[root] == 0 {
			enter(root)
		}
		for len(path) > 0 {
			i := path[len(path)-1]
			if next[i] < len(b.needs[i]) {
				j := b.needs[i][next[i]].to
				next[i]++
				if index[j] == 0 {
					enter(j)
				} else if isOpen[j] {
					low[i] = min(low[i], index[j])
				}
				continue
			}
			path = path[:len(path)-1]
			if len(path) > 0 {
				up := path[len(path)-1]
				low[up] = min(low[up], low[i])
			}
			if low[i] == index[i] {
				at := len(open) - 1
				for ; open[at] != i; at-- {
					isOpen[open[at]] = false
				}
				isOpen[i] = false
				b.tie(open[at:], knot)
				open = open[:at]
			}
		}
	}
	return knot
}

// tie numbers the nodes of one component, if there is a cycle in it.
func (b *builder) tie(nodes, knot []int) {
	first := nodes[0]
	if len(nodes) == 1 && !slices.ContainsFunc(b.needs[first], func(n need) bool { return n.to == first }) {
		return
	}
	for _, i := range nodes {
		knot[i] = first
	}
}
