package stack

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
)

// This file orders stacks by whole environments (docs/reference/rollouts.md#promotion). An edge for each pair of stacks
// would be quadratic, so each environment has one more node, which needs all of its stacks.

// A Stage is a stack's position among the environments that assize.yaml lists. It is zero if there is no such list.
type Stage struct {
	Position  int    // of the stack's environment in the list, from 1; 0 if it has none
	Shared    bool   // the environment takes no part in promotion
	Component string // the stack's key without the environment's part
	Fault     string // why the stack is in none of the environments
}

// IsPromoted reports whether the stack takes part in the order of environments.
func (s Stage) IsPromoted() bool { return s.Position > 0 && !s.Shared }

// Precedes reports whether a change reaches this environment before the other one.
func (s Stage) Precedes(other Stage) bool {
	return s.IsPromoted() && other.IsPromoted() && s.Position < other.Position
}

// Earlier returns the stacks that k waits for and that are in earlier environments, sorted.
func (g Graph) Earlier(k Key) []Key {
	later, _ := g.Stack(k)
	return slices.DeleteFunc(g.Ordered().Dependencies(k), func(other Key) bool {
		s, _ := g.Stack(other)
		return !s.Stage.Precedes(later.Stage)
	})
}

// EarlierCounterparts returns the stacks of k's component in earlier environments, in the order of those environments.
// They are only displayed.
func (g Graph) EarlierCounterparts(k Key) (keys []Key) {
	s, _ := g.Stack(k)
	for _, i := range g.byComponent[s.Stage.Component] {
		if g.stacks[i].Stage.Precedes(s.Stage) {
			keys = append(keys, g.stacks[i].Key)
		}
	}
	return keys
}

// OrderedForDestroy is [Graph.Ordered] with the environments in reverse. A destroy follows the edges backwards, and so
// starts with the first environment too.
func (g Graph) OrderedForDestroy() Graph { return g.Sequenced().addStages(-1) }

// addStageNodes adds a node for each environment that takes part in promotion. Only an ordered graph gives it edges.
func (b *builder) addStageNodes() {
	b.stageNodes, b.byComponent = map[int]int{}, map[string][]int{}
	for _, i := range b.listPromoted(1) {
		s := b.stacks[i].Stage
		b.byComponent[s.Component] = append(b.byComponent[s.Component], i)
		if _, added := b.stageNodes[s.Position]; !added {
			b.stageNodes[s.Position] = len(b.keys)
			b.keys = append(b.keys, "environment "+strconv.Itoa(s.Position))
			b.needs = append(b.needs, nil)
		}
	}
}

// listPromoted returns the stacks that take part in promotion, by environment. A direction of -1 reverses that order.
func (g Graph) listPromoted(direction int) (promoted []int) {
	for i, s := range g.stacks {
		if s.Stage.IsPromoted() {
			promoted = append(promoted, i)
		}
	}
	slices.SortStableFunc(promoted, func(i, j int) int {
		return direction * cmp.Compare(g.stacks[i].Stage.Position, g.stacks[j].Stage.Position)
	})
	return promoted
}

// addStages returns the graph in which each stack also comes after all stacks of earlier environments, except for those
// that wait for it. It therefore closes no cycle.
func (g Graph) addStages(direction int) Graph {
	if len(g.stageNodes) < 2 {
		return g
	}
	follows, followers := map[int][]int{}, map[int][]int{}
	link := func(later, earlier int) {
		follows[later] = append(follows[later], earlier)
		followers[earlier] = append(followers[earlier], later)
	}
	isEarlier := func(position, i int) bool { return direction*position < direction*g.stacks[i].Stage.Position }

	promoted := g.listPromoted(direction)
	for _, i := range promoted {
		link(g.stageNodes[g.stacks[i].Stage.Position], i)
	}
	positions := slices.Sorted(maps.Keys(g.stageNodes))
	neededEarlier := map[int]bool{}
	for _, position := range positions {
		needed := transitiveClosure(len(g.keys), follows[g.stageNodes[position]], g.directDependencies)
		for _, i := range promoted {
			neededEarlier[i] = neededEarlier[i] || (needed[i] && isEarlier(position, i))
		}
	}
	for _, i := range promoted {
		for _, position := range positions {
			if !neededEarlier[i] && isEarlier(position, i) {
				link(i, g.stageNodes[position])
			}
		}
	}

	for _, i := range promoted {
		if !neededEarlier[i] {
			continue
		}
		waits := transitiveClosure(len(g.keys), []int{i}, func(j int) []int { return slices.Concat(g.neededBy[j], followers[j]) })
		for _, other := range promoted {
			if isEarlier(g.stacks[other].Stage.Position, i) && !waits[other] {
				link(i, other)
			}
		}
	}
	return g.addOrder(follows, nil)
}
