package regoengine

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
)

const rootModuleNote = "the policy reads planned_values.root_module.resources and not child_modules, so it never sees this plan's " +
	"resources in modules; read resource_changes, or walk planned_values"

// readsOnlyRootModule reports whether the policy reads the planned values of the root module, but not those of its children.
func (b *binding) readsOnlyRootModule() bool {
	if b.combined {
		return false
	}
	path := b.changesPath()
	seen := b.seen
	for _, name := range slices.Concat(path[:len(path)-1], []string{"planned_values", "root_module"}) {
		if seen = seen.Member(name); seen == nil {
			return false
		}
	}
	return seen.Member("resources") != nil && seen.Member("child_modules") == nil
}

// hasModuleResources reports whether a plan keeps or creates a managed resource inside a module.
func hasModuleResources(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Changes, func(c plan.Change) bool {
		return c.Mode == "managed" && c.After != nil && strings.HasPrefix(c.Address, "module.")
	})
}
