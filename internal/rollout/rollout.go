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

// A FailureMode says which stacks still start after one has failed.
type FailureMode int

// The failure modes.
const (
	// Stacks that do not depend on the failed stack still start. This mode is used in a local checkout, where an
	// operator watches.
	ContinueIndependent FailureMode = iota
	StopAll                         // no further stack starts after a failure; used for a pull request
)

// A Schedule is the order of a rollout's stacks.
type Schedule struct {
	Waves [][]stack.Key
	// Blocks returns the stacks that must not start if the given stack does not succeed. Unless a failure stops all
	// stacks, the result must include the stacks that are blocked indirectly.
	Blocks func(stack.Key) []stack.Key
	// Cyclic holds the errors of the stacks that a dependency cycle leaves without an order.
	Cyclic map[stack.Key]error

	OnFailure FailureMode
}

// NewSchedule orders keys by their dependencies, in reverse for a destroy.
func NewSchedule(g stack.Graph, kind api.RolloutKind, keys []stack.Key) Schedule {
	if kind == api.RolloutDrift {
		g = g.IgnoringCycles()
	} else if kind != api.RolloutPlan { // "after" settings order an apply, but a plan waits only for its dependencies
		g = g.Ordered()
	}
	s := Schedule{Waves: stack.Waves(g, keys), Blocks: func(k stack.Key) []stack.Key { return g.Dependents(k) }, Cyclic: g.Blocked(keys...)}
	if len(s.Cyclic) > 0 { // the stacks that a cycle blocks fail in a wave of their own
		s.Waves = append(s.Waves, slices.Collect(maps.Keys(s.Cyclic)))
	}
	if kind == api.RolloutDestroy {
		slices.Reverse(s.Waves)
		s.Blocks = func(k stack.Key) []stack.Key { return g.Dependencies(k) }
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
