package hosted

import (
	"slices"

	"github.com/assize-iac/assize/internal/rollout"
)

// HoldAfterFailures takes the failed stacks, and the stacks that cannot be applied without them, out of the apply in
// progress, so that the others go on (docs/reference/pull-requests.md#waves-and-previews).
//
// It does nothing unless the repository lists its environments. Without that list, production may have no declared
// tie to a failed dev, so the failure must stop every stack. So must a cancelled run, because a person wants a stop.
// The failure then stays in the selection, where the gate refuses it.
func (r *Rollout) HoldAfterFailures() {
	listsEnvironments := slices.ContainsFunc(r.Members, func(m *Member) bool { return m.EnvironmentOrder > 0 })
	if r.Selected == nil || !listsEnvironments || !slices.ContainsFunc(r.Members, (*Member).hasFailed) {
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

// withoutFollowers returns a copy of selected without the held stacks, and without the stacks that come after those.
func (members Members) withoutFollowers(selected, held []string) []string {
	waits := map[string]bool{}
	for _, m := range members {
		waits[m.Key] = slices.Contains(held, m.Key) || slices.ContainsFunc(m.predecessors(), func(key string) bool { return waits[key] })
	}
	return slices.DeleteFunc(slices.Clone(selected), func(key string) bool { return waits[key] })
}
