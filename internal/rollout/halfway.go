package rollout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Halfway refuses a stack whose new outputs a held stack reads.
const Halfway problem.NoticeCode = "halfway"

// SplitAtHeld divides the pending stacks of an apply, of which broken are held back because a reader's preview did
// not pass (docs/reference/rollouts.md#denied-stacks). A stack that waits for a held stack cannot follow a change of
// other outputs either, so the stacks whose planned outputs it reads are held too, unless they are named. free has
// the stacks that are neither held nor wait for a held stack.
func SplitAtHeld(g stack.Graph, r *api.Rollout, pending, broken, named []stack.Key) (held, free []stack.Key) {
	held = slices.Clone(broken)
	for {
		stopped := append(g.Ordered().Dependents(held...), held...)
		free = slices.DeleteFunc(slices.Clone(pending), func(k stack.Key) bool { return slices.Contains(stopped, k) })
		var read []string
		for _, k := range stopped {
			if result := Find(r, k); result.Status.Good() && Unfinished(result) {
				read = append(read, result.Upstream...)
			}
		}

		before := len(held)
		for _, k := range free {
			if slices.Contains(read, k.String()) && !slices.Contains(named, k) {
				held = append(held, k)
			}
		}
		if len(held) == before {
			return held, free
		}
	}
}
