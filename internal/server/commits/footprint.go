package commits

import (
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/stack"
)

// findFootprint returns the change's footprint, which tells whether it can interfere with another change. It returns
// nil if the change can interfere with every other change, because it alters the rules for approval or the set of
// stacks and states.
func (r *selector) findFootprint(selected []stack.Key) *stack.Footprint {
	changed := r.head.ChangedPaths()
	isGlobal := func(name string) bool { return path.Base(name) == "CODEOWNERS" || name == ".gitmodules" }
	if !r.Diff || r.out.ChangesGate || slices.ContainsFunc(changed, isGlobal) {
		return nil
	}
	hasNewState := func(m *draft) bool { return m.Added || m.LeavesState || m.Unreadable }
	if len(r.out.Removed) > 0 || slices.ContainsFunc(r.drafts, hasNewState) {
		return nil
	}
	return r.head.Graph.Footprint(changed, selected)
}
