package rollout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// NoteWaits returns a copy of a rollout in which each unfinished stack names its unfinished counterparts in earlier
// environments. A destroy runs in the reverse order, so it is returned as it is.
func NoteWaits(g stack.Graph, r api.Rollout) api.Rollout {
	if r.Kind == api.RolloutDestroy {
		return r
	}
	unfinished := map[string]bool{}
	for _, s := range r.Stacks {
		unfinished[s.Stack] = Unfinished(s)
	}
	r.Stacks = slices.Clone(r.Stacks)
	for i, s := range r.Stacks {
		k, _ := stack.ParseKey(s.Stack) // the graph has no stack for an invalid key
		for _, earlier := range g.EarlierCounterparts(k) {
			if unfinished[s.Stack] && unfinished[earlier.String()] {
				r.Stacks[i].WaitsFor = append(r.Stacks[i].WaitsFor, earlier.String())
			}
		}
	}
	return r
}
