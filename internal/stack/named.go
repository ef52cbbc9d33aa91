package stack

// NamesState reports whether the known parts of the stack's address single out a state.
func (s Stack) NamesState(state State) bool {
	return anyPair(s.stateAddresses(), addressesOf(state), likelyMatch)
}
