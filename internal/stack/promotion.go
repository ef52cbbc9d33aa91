package stack

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// A Stage is a stack's position among the environments that assize.yaml lists. It is zero if there is no such list.
type Stage struct {
	Position  int    // of the stack's environment in the list, from 1; 0 if it has none
	Shared    bool   // the environment takes no part in promotion
	Component string // the stack's key without the environment's part
	Fault     string // why the stack is in none of the environments
}

// IsPromoted reports whether the stack is ordered among its counterparts in other environments.
func (s Stage) IsPromoted() bool { return s.Position > 0 && !s.Shared }

// lastName returns the last directory of the component.
func (s Stage) lastName() string {
	dir, _, _ := strings.Cut(s.Component, ":")
	return path.Base(dir)
}

// EarlierCounterparts returns the stacks from which a change is promoted to k, in the order of their environments
// (docs/reference/rollouts.md#promotion).
func (g Graph) EarlierCounterparts(k Key) (keys []Key) {
	if i, ok := g.byKey[k.String()]; ok {
		for _, earlier := range g.promotedFrom[i] {
			keys = append(keys, g.stacks[earlier].Key)
		}
	}
	return keys
}

// addPromotions orders each stack after its counterparts in earlier environments: the stacks of the same directory or
// component, or else, as in another region, those whose component has the same last name. It leaves out a
// counterpart that must itself wait for the stack, so it never closes a cycle.
func (b *builder) addPromotions() {
	var promoted []int
	byComponent := map[string][]int{}
	byName := map[string][]int{}
	for i, s := range b.stacks {
		if s.Stage.IsPromoted() {
			promoted = append(promoted, i)
			byComponent[s.Stage.Component] = append(byComponent[s.Stage.Component], i)
			byName[s.Stage.lastName()] = append(byName[s.Stage.lastName()], i)
		}
	}
	byStage := func(i, j int) int {
		return cmp.Or(cmp.Compare(b.stacks[i].Stage.Position, b.stacks[j].Stage.Position), cmp.Compare(i, j))
	}
	slices.SortFunc(promoted, byStage)

	followers := map[int][]int{}
	for i, earlier := range b.follows {
		for _, to := range earlier {
			followers[to] = append(followers[to], i)
		}
	}
	b.promotedFrom = map[int][]int{}
	for _, i := range promoted {
		s := b.stacks[i]
		waitsForStack := transitiveClosure(len(b.keys), []int{i}, func(j int) []int { return slices.Concat(b.neededBy[j], followers[j]) })
		isNotEarlier := func(j int) bool {
			other := b.stacks[j].Stage
			return !other.IsPromoted() || other.Position >= s.Stage.Position
		}
		counterparts := slices.DeleteFunc(slices.Concat(b.byPath[s.Key.Path], byComponent[s.Stage.Component]), isNotEarlier)
		if len(counterparts) == 0 {
			counterparts = slices.DeleteFunc(slices.Clone(byName[s.Stage.lastName()]), isNotEarlier)
		}
		counterparts = slices.DeleteFunc(counterparts, func(j int) bool { return waitsForStack[j] })
		slices.SortFunc(counterparts, byStage)
		for _, earlier := range slices.Compact(counterparts) {
			b.promotedFrom[i] = append(b.promotedFrom[i], earlier)
			b.follows[i] = append(b.follows[i], earlier)
			followers[earlier] = append(followers[earlier], i)
		}
	}
}
