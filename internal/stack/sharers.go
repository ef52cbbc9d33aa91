package stack

// StateSharers returns the other stacks that are known to use k's state, sorted.
func (g Graph) StateSharers(k Key) []Key {
	s, _ := g.Stack(k)
	return g.StateUsers(s.State, k)
}

// StateUsers returns the stacks other than except that are known to use a state, sorted.
// Unlike [Graph.StateSharers], it also serves a state that only a plan revealed.
func (g Graph) StateUsers(state State, except Key) []Key {
	var keys []Key
	for _, i := range g.users[state.canonical()] {
		if key := g.stacks[i].Key; key != except {
			keys = append(keys, key)
		}
	}
	return keys
}
