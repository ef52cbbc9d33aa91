package supplement

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// TraceLookups returns the [plan.Supplement.Lookups] of a plan that was made from sources. It includes the resources
// without changes, because the plan may be the base of another.
func TraceLookups(p *plan.Plan, sources tfconfig.Sources) map[string]map[string]plan.Lookup {
	graph := tfconfig.New(sources)
	if graph.InvalidFile() != "" {
		return nil
	}
	lookups := map[string]map[string]plan.Lookup{}
	seen := map[string]bool{}
	for _, c := range p.Changes {
		address := c.BlockAddress()
		if c.Mode != "managed" || c.Before == nil || seen[address] {
			continue
		}
		seen[address] = true
		arguments, _ := graph.Arguments(address)
		for _, argument := range arguments {
			lookup := traceLookup(graph, address, argument)
			if len(lookup.Sources) == 0 {
				continue
			}
			if lookups[address] == nil {
				lookups[address] = map[string]plan.Lookup{}
			}
			lookups[address][argument] = lookup
		}
	}
	return lookups
}

func traceLookup(graph *tfconfig.Graph, address, argument string) plan.Lookup {
	feed := graph.OwnFeed(address, argument)
	lookup := plan.Lookup{Sources: graph.ListDataSources(feed), Variables: feed.Variables}
	if len(lookup.Sources) == 0 {
		return lookup
	}
	slices.SortStableFunc(feed.Declarations, func(a, b *tfconfig.Declaration) int { return strings.Compare(a.Name(), b.Name()) })
	lookup.Digest = feed.Digest()
	for _, u := range graph.ListUses(feed) {
		use := plan.Use{Block: u.Address, Attribute: u.Attribute, InSource: strings.HasPrefix(u.From.Block, "data.")}
		if !slices.Contains(lookup.Uses, use) {
			lookup.Uses = append(lookup.Uses, use)
		}
	}
	return lookup
}
