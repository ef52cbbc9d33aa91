package tfconfig

import (
	"maps"
	"slices"
	"strings"
)

// A Use is a reference from a feed to a managed resource.
type Use struct {
	Address   string // without instance keys
	Attribute string // "" for the whole object
	From      *Declaration
}

// ListUses returns the references to managed resources at which a [Graph.OwnFeed] ends.
func (g *Graph) ListUses(f Feed) (uses []Use) {
	for _, d := range f.Declarations {
		for _, r := range d.References {
			block, _ := r.Target()
			if _, declared := g.Declarations(d.Module, block); declared && IsResource(block) && !r.single {
				uses = append(uses, Use{Address: ModulePrefix(d.Module) + block, Attribute: g.Attribute(d.Module, r), From: d})
			}
		}
	}
	return uses
}

// ListDataSources returns the sorted addresses of the data sources that a feed refers to.
func (g *Graph) ListDataSources(f Feed) (addresses []string) {
	for _, d := range f.Declarations {
		for _, r := range d.References {
			if block, _ := r.Target(); strings.HasPrefix(block, "data.") && !r.bare {
				addresses = append(addresses, ModulePrefix(d.Module)+block)
			}
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// Modules returns the sorted keys of the graph's modules.
func (g *Graph) Modules() []string { return slices.Sorted(maps.Keys(g.modules)) }

// IsResource reports whether a [Declaration.Block] names a managed resource.
func IsResource(block string) bool {
	kind, name, _ := strings.Cut(block, ".")
	others := []string{"var", "local", "output", "module", "data", "ephemeral", "action", "provider", "check"}
	return name != "" && !slices.Contains(others, kind)
}

// IsStateRead reports whether the address of a data source names one that reads the outputs of another state.
func IsStateRead(address string) bool {
	_, block := splitAddress(address)
	return strings.HasPrefix(block, "data.terraform_remote_state.") || strings.HasPrefix(block, "data.tfe_outputs.")
}
