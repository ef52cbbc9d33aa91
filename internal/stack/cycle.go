package stack

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const cycleHint = "remove one dependency from depends_on, or list one state read under ignore_inferred"

// cycleLengthMax is how many stacks of a cycle a message names.
const cycleLengthMax = 20

// Blocked returns the reason for each of the selected stacks that cannot be ordered:
// it shares a dependency cycle with another selected stack, or depends on one that
// does. Such stacks are in no wave (docs/concepts/stacks.md#cycles).
func (g Graph) Blocked(selected ...Key) map[Key]error {
	in, out := g.markKeys(selected), map[Key]error{}
	for i, cycle := range g.blockedNodes(in) {
		if in[i] {
			k := g.stacks[i].Key
			out[k] = problem.New(api.Invalid, "%s is blocked by the %s", k, cycle).WithHint("run one stack of the cycle at a time, or %s", cycleHint)
		}
	}
	return out
}

// IgnoringCycles returns the graph for work that needs no order, such as a drift
// check: the stacks of a cycle share a wave and block nothing.
func (g Graph) IgnoringCycles() Graph {
	g.cycles, g.ordered = nil, nil
	return g
}

// Cycle describes a cycle that a stack is on, or returns "".
func (g Graph) Cycle(k Key) string {
	if i, ok := g.byKey[k.String()]; ok {
		return g.cycles[i]
	}
	return ""
}

// CycleWarnings returns one warning for each cycle, sorted.
func (g Graph) CycleWarnings() []string {
	return Texts(slices.DeleteFunc(slices.Clone(g.warnings), func(w Warning) bool { return w.Cause != dependencyCycle }))
}

// blockedNodes returns the cycle that blocks each node, given the selected nodes.
func (g Graph) blockedNodes(in []bool) map[int]string {
	g = g.Ordered()
	if len(g.cycles) == 0 {
		return nil
	}
	blocked := map[int]string{}
	var work []int
	for _, component := range g.components {
		selected := 0
		for _, i := range component {
			if in[i] {
				selected++
			}
		}
		if selected < 2 {
			continue
		}
		for _, i := range component {
			blocked[i], work = g.cycles[i], append(work, i)
		}
	}
	for next := 0; next < len(work); next++ {
		for _, i := range g.neededBy[work[next]] {
			if blocked[i] == "" {
				blocked[i], work = blocked[work[next]], append(work, i)
			}
		}
	}
	return blocked
}

// arrangeComponents orders the components, and names a cycle for every stack that is on one.
func (b *builder) arrangeComponents() {
	var knots []int
	knots, b.components = b.findComponents()
	for i := range b.stacks {
		if knots[i] == none || b.cycles[i] != "" {
			continue
		}
		path := b.shortestCycle(i, knots)[1:]
		at := slices.Index(path, slices.Min(path))
		names := b.nodeNames(slices.Concat(path[at:], path[:at+1]))
		if len(path) > cycleLengthMax {
			names = append(names[:cycleLengthMax], "...", names[0])
		}
		cycle, effect := "dependency cycle "+strings.Join(names, " -> "), "blocks changes that affect several of its stacks"
		if len(path) == 1 {
			effect = "makes a stack depend on itself"
		}
		position, hint := "", cycleHint
		for j, from := range path {
			if at := b.positions[[2]int{from, path[(j+1)%len(path)]}]; at != "" {
				position, hint = at, "remove one link, such as that at "+at
			}
		}
		for _, member := range path {
			if b.cycles[member] == "" {
				b.cycles[member], b.cycleAt[member] = cycle, position
				b.addWarning(dependencyCycle, member, "%s %s; %s", cycle, effect, hint)
			}
		}
	}
}

// shortestCycle searches breadth first from a node back to itself, within its strongly connected
// component.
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

// findComponents returns for every node the number of the strongly connected component
// that it is in, or -1 where it is on no cycle, and all components, each after
// those that it depends on. It is Tarjan's algorithm with a stack of its own, for a
// cycle may be as long as there are stacks.
func (b *builder) findComponents() (knot []int, components [][]int) {
	n := len(b.keys)
	index, low, knot, next := make([]int, n), make([]int, n), make([]int, n), make([]int, n)
	for i := range knot {
		knot[i] = -1
	}
	var path, open []int // nodes being visited; nodes not yet in a component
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
				b.numberComponent(open[at:], knot)
				components, open = append(components, slices.Clone(open[at:])), open[:at]
			}
		}
	}
	return knot, components
}

// numberComponent numbers the nodes of one component, if there is a cycle in it.
func (b *builder) numberComponent(nodes, knot []int) {
	first := nodes[0]
	if len(nodes) == 1 && !slices.ContainsFunc(b.needs[first], func(n need) bool { return n.to == first }) {
		return
	}
	for _, i := range nodes {
		knot[i] = first
	}
}
