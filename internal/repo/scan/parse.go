package scan

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/repo/scan/skim"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// parseRelevant is like [tfconfig.Parse], but faster: it may omit content that neither mergeFile nor findSites reads.
func parseRelevant(data []byte, name string) (hcl.Body, hcl.Diagnostics) {
	if diags := tfconfig.CheckNesting(data, name); diags.HasErrors() {
		return nil, diags
	}
	if !tfconfig.IsJSON(name) && !tfconfig.IsOverride(name) {
		if body, ok := skim.Parse(data, name, selectRelevant); ok {
			return body, nil
		}
	}
	return tfconfig.ParseUnbounded(data, name)
}

var blockFilters = map[string]skim.Filter{
	"terraform": schemaFilter(terraformSchema), "variable": schemaFilter(variableSchema), "output": schemaFilter(outputSchema),
	"provider": schemaFilter(cloudSchema), "locals": skim.All, "module": skim.All, "check": skim.All,
}

func selectRelevant(block *hclsyntax.Block, source []byte) skim.Filter {
	if len(block.Labels) > 0 && readsState(block.Labels[0]) || isWorkspace(block) || mayHaveSites(source) {
		return skim.All
	}
	return blockFilters[block.Type]
}

func schemaFilter(schema *hcl.BodySchema) skim.Filter {
	var names []string
	for _, attr := range schema.Attributes {
		names = append(names, attr.Name)
	}
	for _, block := range schema.Blocks {
		names = append(names, block.Type)
	}
	return skim.Only(names...)
}
