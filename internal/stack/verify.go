package stack

import "slices"

// Observed holds the facts that planning a stack revealed.
type Observed struct {
	State State   // the stack's own state; zero if its address could not be determined
	Reads []State // the states that the plan read
	// Incomplete is set if a read of another state was deferred until apply, or its address could not be determined.
	Incomplete bool

	StoredReads []State // the states that the stack's last apply read
}

// A Dependency says that From reads State, the state of To.
type Dependency struct {
	From, To Key
	State    State
}

// CheckEdges compares the graph with real plans (docs/concepts/stacks.md#probable-edges). It
// returns the reads that the graph does not order, directly or indirectly, and
// the probable edges that proved false. Reads under ignore_inferred, and probable
// edges that were dropped to avoid a cycle, are not missing. For a stack that was
// not planned, the scanned state is used.
func CheckEdges(g Graph, planned map[Key]Observed) (missing, refuted []Dependency) {
	states, owners := make([]State, len(g.stacks)), map[State][]int{}
	for i, s := range g.stacks {
		if states[i] = planned[s.Key].State.Address(); states[i] == (State{}) {
			states[i] = s.State.Address()
		}
		owners[states[i].canonical()] = append(owners[states[i].canonical()], i)
	}
	for i, s := range g.stacks {
		seen, ok := planned[s.Key]
		if !ok {
			continue
		}
		for _, state := range sortedStates(seen.Reads) {
			for _, to := range owners[state.canonical()] {
				known := g.hasEdge(i, to) || slices.Contains(g.ignoredStacks(i), to) || slices.Contains(g.unordered[to], i)
				if !known && !transitiveClosure(len(g.keys), []int{i}, g.directDependencies)[to] {
					missing = append(missing, Dependency{s.Key, g.stacks[to].Key, state})
				}
			}
		}
		for _, n := range g.needs[i] {
			if !n.probable || seen.Incomplete || slices.Contains(seen.Reads, State{}) {
				continue
			}
			target := g.stacks[n.to]
			possible := addressesOf(planned[target.Key].State)
			if possible == nil {
				possible = target.stateAddresses()
			}
			if !anyPair(addressesOf(seen.Reads...), possible, compatibleAddresses) {
				refuted = append(refuted, Dependency{s.Key, target.Key, states[n.to]})
			}
		}
	}
	return missing, refuted
}
