package stack

import (
	"slices"

	"github.com/assize-iac/assize/api"
)

// readStateFiles marks as affected the stacks that read a changed state file by its name. A stack's own state counts
// only in a comparison between commits, because every local apply writes it.
func (s *search) readStateFiles(c Changes) {
	c.Ignore = func(name string) bool { return !IsStateFile(name) }
	for _, name := range c.CountedPaths() {
		state := State{Type: "local", ID: name}
		owned := slices.ContainsFunc(s.g.stacks, func(st Stack) bool { return st.State.Address() == state })
		for i, st := range s.g.stacks {
			switch {
			case st.State.Address() == state && c.Committed:
				s.include(i, api.ReasonChanged, name)
			case st.State.Address() == state:
			case slices.Contains(st.Inputs, name), !owned && slices.Contains(st.Reads, state):
				s.include(i, api.ReasonWatchPath, name)
			}
		}
	}
}
