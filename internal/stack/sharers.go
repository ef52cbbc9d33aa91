package stack

import (
	"slices"
	"strings"
)

// StateSharers returns the other stacks that are known to use k's state, sorted.
func (g Graph) StateSharers(k Key) []Key {
	s, _ := g.Stack(k)
	return g.StateUsers(s.State, k)
}

// StateUsers returns the stacks other than except that are known to use a state, sorted.
// Unlike [Graph.StateSharers], it also serves a state that only a plan revealed.
func (g Graph) StateUsers(state State, except Key) []Key {
	users := g.users[state.canonical()]
	if scanned, _ := g.Stack(except); scanned.State != state {
		users = slices.Concat(users, g.initialised[state.canonical()])
		// The scan knew only part of the settings that locate this state. A copy of the stack would have been scanned
		// with the same partial settings, so the stacks under that partial state count too.
		if scanned.State.Address() == state.Address() {
			users = append(users, g.users[scanned.State.canonical()]...)
		}
		users = sortedSet(users)
	}

	if others := g.findOtherSpellings(state); others != nil {
		users = sortedSet(slices.Concat(users, others))
	}

	var keys []Key
	for _, i := range users {
		if key := g.stacks[i].Key; key != except {
			keys = append(keys, key)
		}
	}
	return keys
}

const unknownStorePrefix = "unknown:"

// UnknownStore returns the [State.Store] of a stack whose store cannot be determined.
func UnknownStore(k Key) string { return unknownStorePrefix + k.String() }

// PossibleSharers returns the other stacks that have k's address, where either store is unknown.
func (g Graph) PossibleSharers(k Key) (keys []Key) {
	isUnknown := func(s Stack) bool { return strings.HasPrefix(s.State.Store, unknownStorePrefix) }
	s, _ := g.Stack(k)
	for _, i := range g.states[s.State.Address().canonical()] {
		if other := g.stacks[i]; other.Key != k && (isUnknown(s) || isUnknown(other)) {
			keys = append(keys, other.Key)
		}
	}
	return keys
}

// NamesState reports whether the known parts of the stack's address single out a state.
func (s Stack) NamesState(state State) bool {
	return anyPair(s.stateAddresses(), addressesOf(state), likelyMatch)
}

func (b *builder) indexState(i int) {
	add := func(index map[State][]int, state State) {
		if state = state.canonical(); state != (State{}) {
			index[state] = append(index[state], i)
		}
	}
	s := b.stacks[i]
	add(b.users, s.State)
	add(b.states, s.State.Address())
	add(b.initialised, s.Initialised)
	add(b.listed, s.Declared)
	if state, ok := parseGitLabState(s.State); ok {
		b.onGitLab[state] = append(b.onGitLab[state], i)
	}
}

// findReadOwners returns the stacks whose state a read names. A reader may get the variables
// that complete the address from a source that the scan cannot see.
func (b *builder) findReadOwners(read State) []int {
	if owners := b.states[read.canonical()]; owners != nil {
		return owners
	}
	return b.listed[read.canonical()]
}
