package stack

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/statemove"
)

// ResolveMove completes an entry from the settings of the stack to.
func (g Graph) ResolveMove(to Key, e statemove.Entry) statemove.Entry {
	source, found := g.Resolve(to, e.Source)
	if !found {
		source, _ = ParseKey(e.Source) // the settings have checked it
		source.Instance = cmp.Or(source.Instance, to.Instance)
	}
	e.Source, e.Destination, e.Gone = source.String(), to.String(), !found
	return e
}

// Moves returns the entries of moved settings that have k as their source or destination.
func (g Graph) Moves(k Key) (entries []statemove.Entry) {
	key := k.String()
	for i := range g.stacks {
		for _, e := range g.stacks[i].Moved {
			if e = g.ResolveMove(g.stacks[i].Key, e); e.Names(key) {
				entries = append(entries, e)
			}
		}
	}
	return entries
}

// PastMoves returns the entries of another commit that concern k. An older branch may have renamed a stack
// of the move, so k stands in for a directory that is missing.
func (g Graph) PastMoves(k Key, past []statemove.Entry) (entries []statemove.Entry) {
	for _, e := range past {
		for _, side := range []string{e.Source, e.Destination} {
			if former, _ := ParseKey(side); !e.Dropped && len(g.byPath[former.Path]) == 0 && former.Instance == k.Instance {
				e = e.Renamed(side, k.String())
			}
		}
		if e.Names(k.String()) {
			entries = append(entries, e)
		}
	}
	return entries
}

// DeclaresRename reports whether an entry moves the whole of a removed stack or directory.
func (g Graph) DeclaresRename(former string) bool {
	dir, _, _ := strings.Cut(former, ":")
	return slices.ContainsFunc(g.stacks, func(s Stack) bool {
		return slices.ContainsFunc(s.Moved, func(e statemove.Entry) bool {
			source := g.ResolveMove(s.Key, e).Source
			return e.From == "" && (source == former || dir == former && strings.HasPrefix(source, dir+":"))
		})
	})
}

// Leaves reports whether a stack with the state s has left the state was behind. Local state has its own checks.
func (s State) Leaves(was State) bool {
	return was.Address() != s.Address() && was.ID != "" && s.ID != "" && (was.isInBackend() || s.isInBackend())
}

// DescribeStateChange returns the warning for a stack whose state gets another address.
func DescribeStateChange(k Key, was, now State) string {
	return fmt.Sprintf("the state of %s changes from %s %s to %s %s, and is not migrated; to move it, put the code in a new directory, keep only the former backend here, and %s",
		k, was.Type, was.ID, now.Type, now.ID, statemove.SuggestRename(k.Path, strings.TrimPrefix(k.Path+"-new", ".-")))
}
