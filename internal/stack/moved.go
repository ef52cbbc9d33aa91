package stack

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/state/statemove"
)

// ResolveMove completes an entry of the moved setting of the stack to. It fills in the full keys of the source and the
// destination, and whether those stacks exist.
func (g Graph) ResolveMove(to Key, e statemove.Entry) statemove.Entry {
	source, found := g.Resolve(to, e.Source)
	if !found {
		source, _ = ParseKey(e.Source) // cannot fail, because the key was validated when the settings were read
		source.Instance = cmp.Or(source.Instance, to.Instance)
	}
	_, exists := g.Stack(to)
	e.Source, e.Destination = source.String(), to.String()
	e.Gone, e.Missing = !found || source == to, !exists
	return e
}

// Moves returns the entries of all moved settings.
func (g Graph) Moves() (entries []statemove.Entry) {
	for i := range g.stacks {
		for _, e := range g.stacks[i].Moved {
			entries = append(entries, g.ResolveMove(g.stacks[i].Key, e))
		}
	}
	return entries
}

// StateIn returns the address of the state that a backend locates.
func StateIn(b statemove.Backend) State {
	if b.Type == "cloud" {
		return State{Type: "remote", ID: b.ID}
	}
	return State{Type: b.Type, ID: b.ID}
}

// DeclaresRename reports whether any stack's moved setting takes the whole state of the removed stack or directory
// former.
func (g Graph) DeclaresRename(former string) bool {
	dir, _, _ := strings.Cut(former, ":")
	return slices.ContainsFunc(g.stacks, func(s Stack) bool {
		return slices.ContainsFunc(s.Moved, func(e statemove.Entry) bool {
			source := g.ResolveMove(s.Key, e).Source
			return e.From == "" && (source == former || dir == former && strings.HasPrefix(source, dir+":"))
		})
	})
}

// Leaves reports whether a stack whose state address changes from was to s leaves its former state behind. A change
// between two local states does not count, because local state has its own checks.
func (s State) Leaves(was State) bool {
	return was.Address() != s.Address() && was.ID != "" && s.ID != "" && (was.isInBackend() || s.isInBackend())
}
