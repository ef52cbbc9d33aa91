package hosted

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/rollout"
)

// HoldAfterFailures takes the failed stacks, and the stacks that cannot be applied without them, out of the apply in
// progress, so that the others go on (docs/reference/pull-requests.md#waves-and-previews).
//
// A cancelled run stops every stack instead, because a person wants a stop. It stays in the selection, where the gate
// refuses it.
func (r *Rollout) HoldAfterFailures() {
	if r.Selected == nil || !slices.ContainsFunc(r.Members, (*Member).hasFailed) {
		return
	}
	needed := r.Members.Needed(r.Selected)
	failed := keysOf(needed, (*Member).hasFailed)
	wasCancelled := slices.ContainsFunc(needed, func(m *Member) bool { return m.Canceled })
	if len(failed) == 0 || wasCancelled {
		return
	}

	// The rest must be a selection that the rollout check accepts. That also holds, for example, the other side of a
	// failed stack's move, and a stack whose destroyed objects a failed stack may still read.
	rest := r.Members.withoutFollowers(r.Selected, failed)
	for len(rest) > 0 {
		var refused []string
		for _, v := range rollout.Check(r.listFacts(rest)) {
			refused = append(refused, v.Stack)
		}
		next := r.Members.withoutFollowers(rest, refused)
		if len(next) == len(rest) {
			r.Selected = rest
			return
		}
		rest = next
	}
}

// withoutFollowers returns a copy of selected without the held stacks, and without the stacks that wait for those.
func (members Members) withoutFollowers(selected, held []string) []string {
	order := rollout.Order[string]{Predecessors: func(key string) []string { return slices.Collect(maps.Keys(members.dependenciesOf([]string{key}))) }}
	isHeld := func(key string) bool { return slices.Contains(held, key) }
	return slices.DeleteFunc(slices.Clone(selected), func(key string) bool {
		_, waits := order.FindAwaited(key, isHeld)
		return waits || isHeld(key)
	})
}
