package scan

import (
	"fmt"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/stack"
)

// A claim is a stack's read of a state in the repository, with its position.
type claim struct {
	by, at string
	state  stack.State
}

// recordLocalStates records, among the states that a data block reads, the local states whose files are inside the
// repository. by is the reading stack, and at is the block's position.
func (b *stackBuild) recordLocalStates(by stack.Key, at string, states ...stack.State) {
	for _, state := range states {
		if state.Type == "local" && !path.IsAbs(state.ID) && !escapesRoot(state.ID) {
			b.claimed = append(b.claimed, claim{by.String(), at, state})
		}
	}
}

// unownedStateWarnings warns about reads of states that no stack owns, since a mistyped path silently creates no
// dependency. It is silent if any stack's state location is unknown
// (docs/concepts/scan.md#state-addresses).
func (s *scanner) unownedStateWarnings(built []stackBuild, r Result) (warnings []stack.Warning) {
	kept := map[stack.State]bool{}
	for _, st := range r.Stacks {
		kept[st.State.Address()] = true
	}
	vague := func(b stackBuild) bool { return b.vague }
	if len(r.Broken) > 0 || slices.ContainsFunc(built, vague) {
		return nil
	}
	for i, b := range built {
		for _, c := range b.claimed {
			if !kept[c.state] && !s.isOutOfScope(c.state.ID) {
				text := fmt.Sprintf("%s reads the state %s, which belongs to no stack in this repository (%s)", c.by, quotePath(c.state.ID), c.at)
				warnings = append(warnings, stack.Warning{Cause: stack.UnownedState, Dir: s.stacks[i], Text: text})
			}
		}
	}
	return warnings
}

// isOutOfScope reports whether a path is in a directory whose stacks this scan does not cover.
func (s *scanner) isOutOfScope(name string) bool {
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if s.isExcluded(dir) || slices.Contains(s.foreign, dir) {
			return true
		}
	}
	return false
}
