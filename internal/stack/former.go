package stack

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
)

// FormerDependencies maps each stack's key to the keys of the stacks that it depended on in base, directly or not, and
// no longer depends on. renamed has the former path of each renamed directory. A stack in one of the unreadable
// directories may have lost any dependency. Deleted stacks are left out.
func (g Graph) FormerDependencies(base Graph, renamed map[string]string, unreadable []string) map[string][]string {
	successors := g.findSuccessors(base, renamed, unreadable)
	var edited []int
	for i := range base.stacks {
		if slices.ContainsFunc(base.needs[i], func(n need) bool { return !g.connects(successors[i], successors[n.to]) }) {
			edited = append(edited, i)
		}
	}

	former := map[string][]string{}
	for i, concerned := range transitiveClosure(len(base.keys), edited, func(i int) []int { return base.neededBy[i] }) {
		reader, exists := successors[i]
		if !concerned || !exists {
			continue
		}
		kept := append(g.Dependencies(reader), reader)
		for _, k := range base.Dependencies(base.stacks[i].Key) {
			if now, exists := successors[base.byKey[k.String()]]; exists && !slices.Contains(kept, now) {
				former[reader.String()] = sortedTexts(append(former[reader.String()], now.String()))
			}
		}
	}
	return former
}

// FormerKeys returns the keys of the removed stacks whose objects k takes over: by a moved entry, by a rename of the
// directory, or by using the same state.
func (g Graph) FormerKeys(k Key, removed []api.RemovedStack) (keys []Key) {
	s, _ := g.Stack(k)
	for _, e := range s.Moved {
		e = g.ResolveMove(k, e)
		if from, err := ParseKey(e.Source); err == nil && e.Gone {
			keys = append(keys, from)
		}
	}
	for _, gone := range removed {
		from, _ := ParseKey(gone.Key) // the scan has made these keys
		user, _ := ParseKey(gone.StateUsedBy)
		isDirectory := from.Instance == "" && user.Path == k.Path
		from.Instance = cmp.Or(from.Instance, k.Instance)
		if user == k || isDirectory || gone.RenamedTo == k.Path && from.Instance == k.Instance {
			keys = append(keys, from)
		}
	}
	return keys
}

// connects reports whether one stack depends directly on another.
func (g Graph) connects(from, to Key) bool {
	i, hasFrom := g.byKey[from.String()]
	j, hasTo := g.byKey[to.String()]
	return hasFrom && hasTo && slices.Contains(g.directDependencies(i), j)
}

// findSuccessors maps each node of the base commit's graph that is still a stack to its current key.
func (g Graph) findSuccessors(base Graph, renamed map[string]string, unreadable []string) map[int]Key {
	paths := map[string]string{}
	for now, was := range renamed {
		paths[was] = now
	}

	successors := map[int]Key{}
	for i, old := range base.stacks {
		if _, remains := g.Stack(old.Key); remains || slices.Contains(unreadable, old.Key.Path) {
			successors[i] = old.Key
		} else if moved, found := g.Stack(Key{Path: paths[old.Key.Path], Instance: old.Key.Instance}); found && paths[old.Key.Path] != "" {
			successors[i] = moved.Key
		} else if users := g.states[old.State.Address().canonical()]; len(users) > 0 {
			successors[i] = g.stacks[users[0]].Key
		}
	}
	return successors
}

// FormerReads returns the keys of the stacks whose states k has stopped reading. stored are the reads that
// its own state records, and planned those of its new plan.
func (g Graph) FormerReads(k Key, stored, planned []State) (keys []string) {
	s, _ := g.Stack(k)
	for _, state := range stored {
		if slices.Contains(planned, state) || slices.Contains(s.Reads, state) {
			continue
		}
		kept := append(g.Dependencies(k), k)
		for _, owner := range g.states[state.canonical()] {
			if !slices.Contains(kept, g.stacks[owner].Key) {
				keys = append(keys, g.keys[owner])
			}
		}
	}
	return sortedTexts(keys)
}

// Predecessors returns the keys of the stacks that a dependency or an after setting puts directly before a stack.
func (g Graph) Predecessors(key string) []string {
	i, ok := g.byKey[key]
	if !ok {
		return nil
	}
	return g.nodeNames(g.Sequenced().directDependencies(i))
}

// WithOrder returns the graph in which the stack with each key k also comes after the stacks in earlier[k], as with an
// after setting.
func (g Graph) WithOrder(earlier map[string][]string) Graph {
	follows := map[int][]int{}
	for _, later := range slices.Sorted(maps.Keys(earlier)) {
		for _, key := range earlier[later] {
			i, hasLater := g.byKey[later]
			if j, hasEarlier := g.byKey[key]; hasLater && hasEarlier {
				follows[i] = append(follows[i], j)
			}
		}
	}
	if len(follows) > 0 {
		g.sequenced = new(g.Sequenced().addOrder(follows, nil))
		g.ordered = new(g.sequenced.addStages(1))
	}
	return g
}
