package rollout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// waitsMax limits [api.StackResult.WaitsFor].
const waitsMax = 20

// NoteWaits returns a copy of a rollout in which each unfinished stack names the first unfinished stacks of earlier
// environments that it waits for. A destroy is returned as it is.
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
		for _, earlier := range g.Earlier(k) {
			if unfinished[s.Stack] && unfinished[earlier.String()] && len(r.Stacks[i].WaitsFor) < waitsMax {
				r.Stacks[i].WaitsFor = append(r.Stacks[i].WaitsFor, earlier.String())
			}
		}
	}
	return r
}
