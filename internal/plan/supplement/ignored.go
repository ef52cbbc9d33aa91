package supplement

import (
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Ignored returns the [plan.Supplement.Ignored] of a plan. sources has only the files that its tool has loaded.
func Ignored(p *plan.Plan, sources tfconfig.Sources) map[string][]string {
	graph := tfconfig.New(sources)
	byBlock := map[string][]string{}
	for _, c := range p.Drifted {
		address := c.BlockAddress()
		var entries []string
		for _, path := range graph.IgnoredPaths(address) {
			entries = append(entries, formatIgnored(path))
		}
		if entries != nil {
			byBlock[address] = entries
		}
	}
	if len(byBlock) == 0 {
		return nil
	}
	return byBlock
}

// listIgnoredAttributes returns the [plan.TracedBlock.Ignored] of a resource. It leaves out an entry for only a part of
// an attribute, such as tags.owner.
func listIgnoredAttributes(graph *tfconfig.Graph, address string) (names []string) {
	for _, path := range graph.IgnoredPaths(address) {
		if len(path) <= 1 {
			names = append(names, formatIgnored(path))
		}
	}
	return names
}

func formatIgnored(ignored tfconfig.IgnoredPath) string {
	if len(ignored) == 0 {
		return plan.IgnoreAll
	}
	var path plan.Path
	for _, step := range ignored {
		switch step := step.(type) {
		case string:
			path = append(path, plan.Step{Kind: plan.Key, Key: step})
		case int:
			path = append(path, plan.Step{Kind: plan.Index, Index: step})
		}
	}
	return path.String()
}
