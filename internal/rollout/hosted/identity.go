package hosted

import (
	"slices"

	"github.com/assize-iac/assize/internal/stack"
)

// A stack's key changes with its directory. This file recognises the stack by its state, so that its
// requirements and its lock follow it.

// States holds the states of some stacks, by key.
type States map[string]stack.State

// Identity returns the state s if its address identifies a stack, and otherwise the zero value. A local state
// identifies no stack, because the server stores it under the stack's key, whatever its path.
func Identity(s stack.State) stack.State {
	if s.ID == "" || s.Type == "local" {
		return stack.State{}
	}
	return s
}

// keysWith returns the sorted keys whose state is s, or nil if s does not identify a stack.
func (all States) keysWith(s stack.State) (keys []string) {
	if Identity(s).ID == "" {
		return nil
	}
	for key, other := range all {
		if other == s {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// Follow returns the keys that the given stacks have in a commit, and recognises a renamed stack by its state.
// A stack that the commit lacks keeps its key.
func (all States) Follow(keys []string, commit States) (followed []string) {
	for _, key := range keys {
		if _, present := commit[key]; !present {
			if successors := commit.keysWith(all[key]); len(successors) > 0 {
				key = successors[0]
			}
		}
		followed = append(followed, key)
	}
	return followed
}

// IsSameStack reports whether the members of two rollouts stand for one stack.
func (m *Member) IsSameStack(other *Member) bool {
	renamed := m.MovedFrom == other.Key || other.MovedFrom == m.Key
	sameState := Identity(m.State).ID != "" && m.State == other.State
	return m.Key == other.Key || renamed || sameState
}

// OtherKeys returns the other keys whose requirements also apply to this stack: the key that it is renamed
// from, and the keys that have its state on the default branch. If there are none and the stack is new, it
// returns the keys that had its state on the server.
func (m *Member) OtherKeys(defaultBranch, server States) (keys []string) {
	if m.Renames {
		keys = append(keys, m.MovedFrom)
	}
	if _, present := defaultBranch[m.Key]; present {
		return keys
	}

	keys = append(keys, defaultBranch.keysWith(m.State)...)
	if len(keys) == 0 && m.Added {
		keys = slices.DeleteFunc(server.keysWith(m.State), func(key string) bool { return key == m.Key })
	}
	return slices.Compact(keys)
}

// RetiredKeys returns the earlier keys of a stack that was renamed on its own branch, and that the default branch
// no longer has under any key.
func (m *Member) RetiredKeys(defaultBranch, server States) []string {
	_, present := defaultBranch[m.Key]
	if present || m.Added || len(defaultBranch.keysWith(m.State)) > 0 {
		return nil
	}
	return slices.DeleteFunc(server.keysWith(m.State), func(key string) bool {
		_, reused := defaultBranch[key]
		return key == m.Key || reused
	})
}
