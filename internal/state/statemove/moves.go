package statemove

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Partner returns the key of the other stack in a move, given the key of its source or its destination.
func Partner(m api.StateMove, key string) string {
	if m.Source == key {
		return m.Destination
	}
	return m.Source
}

// Leaves reports whether a move takes objects out of a stack's current state.
func Leaves(m api.StateMove, key string) bool { return m.Source == key && !m.Renamed }

// Includes reports whether one of the moves comes from the same moved entry as the move m.
func Includes(moves []api.StateMove, m api.StateMove) bool {
	return slices.ContainsFunc(moves, func(other api.StateMove) bool { return EntryOf(other, "") == EntryOf(m, "") })
}

// NeedsApply reports whether a stack must be applied to write its state for these moves.
func NeedsApply(moves []api.StateMove, key string) bool {
	return slices.ContainsFunc(moves, func(m api.StateMove) bool { return m.Source == key || m.Renamed || !m.Copied })
}

// Retains reports whether a stack keeps moving objects in its state after its apply, because their destination does not have
// them yet. A later apply must release those objects.
func Retains(moves []api.StateMove, key string) bool { return len(Awaited(moves, key)) > 0 }

// Awaited returns the destination stacks that must be applied before a source stack can release its moving objects.
func Awaited(moves []api.StateMove, key string) (keys []string) {
	for _, m := range moves {
		if Leaves(m, key) && !m.Copied && !slices.Contains(keys, m.Destination) {
			keys = append(keys, m.Destination)
		}
	}
	return keys
}

// Exceeds reports whether a new plan has a move that the reviewed plan lacks, or moves more objects for the same entry.
func Exceeds(planned, reviewed []api.StateMove) bool {
	return slices.ContainsFunc(planned, func(m api.StateMove) bool {
		return !slices.ContainsFunc(reviewed, func(was api.StateMove) bool { return EntryOf(was, "") == EntryOf(m, "") && m.Objects <= was.Objects })
	})
}

// WithoutAddresses returns a copy of the moves without the addresses of their objects, which is how a rollout stores them.
func WithoutAddresses(moves []api.StateMove) []api.StateMove {
	moves = slices.Clone(moves)
	for i := range moves {
		moves[i].Addresses = nil
	}
	return moves
}

// Describe returns a line for each pair of stacks, such as "12 objects move from app to data". Both stacks report each move,
// so a repeated move counts once.
func Describe(moves []api.StateMove) (lines []string) {
	counts, seen := map[string]int{}, map[Entry]bool{}
	for _, m := range moves {
		if e := EntryOf(m, ""); !seen[e] {
			seen[e] = true
			counts[describeDirection(m)] += m.Objects
		}
	}
	for _, pair := range slices.Sorted(maps.Keys(counts)) {
		lines = append(lines, problem.Count(counts[pair], "object moves", "objects move")+pair)
	}
	return lines
}

func describeDirection(m api.StateMove) string {
	if m.Source == m.Destination {
		return " to the new state of " + m.Destination
	}
	return " from " + m.Source + " to " + m.Destination
}

// Tally returns the number of objects that move into and out of a stack as text, such as "12 moving out", or "".
func Tally(moves []api.StateMove, key string) string {
	var in, out int
	for _, m := range moves {
		if Leaves(m, key) {
			out += m.Objects
		} else {
			in += m.Objects
		}
	}
	var parts []string
	if in > 0 {
		parts = append(parts, fmt.Sprint(in, " moving in"))
	}
	if out > 0 {
		parts = append(parts, fmt.Sprint(out, " moving out"))
	}
	return strings.Join(parts, ", ")
}
