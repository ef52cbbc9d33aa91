// Package rollout schedules the runs of several stacks. It is pure: every decision follows from the graph and stored
// results, so the caller can resume at any point.
package rollout

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// A Schedule is the order of a rollout's stacks.
type Schedule struct {
	Waves   [][]stack.Key
	Awaited func(stack.Key) []stack.Key // see [Order.ListAwaited]
	// Cyclic holds the errors of the stacks that a dependency cycle leaves without an order.
	Cyclic map[stack.Key]error
}

// NewSchedule orders keys by their dependencies, in reverse for a destroy.
func NewSchedule(g stack.Graph, kind api.RolloutKind, keys []stack.Key) Schedule {
	ordered := orderedFor(g, kind)
	s := Schedule{Waves: stack.Waves(ordered, keys), Awaited: NewOrder(g, kind).ListAwaited, Cyclic: ordered.Blocked(keys...)}
	if len(s.Cyclic) > 0 { // the stacks that a cycle blocks fail in a wave of their own
		s.Waves = append(s.Waves, slices.Collect(maps.Keys(s.Cyclic)))
	}
	if kind == api.RolloutDestroy {
		slices.Reverse(s.Waves)
	}
	return s
}

// Results returns a result with the given status for each stack, by wave and key.
func (s Schedule) Results(status api.StackStatus) []api.StackResult {
	results := []api.StackResult{}
	for wave, keys := range s.Waves {
		for _, k := range sortedKeys(keys) {
			results = append(results, api.StackResult{Stack: k.String(), Wave: wave, Status: status})
		}
	}
	return results
}

func sortedKeys(keys []stack.Key) []stack.Key {
	return slices.SortedFunc(slices.Values(keys), func(a, b stack.Key) int { return cmp.Compare(a.String(), b.String()) })
}

// Timestamp formats the time of an [api.RolloutEvent].
func Timestamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }
