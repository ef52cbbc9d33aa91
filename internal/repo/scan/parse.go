package scan

import (
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/scan/skim"
)

// parseFile reads one file of either syntax. The body is nil if none of it is usable.
func parseFile(data []byte, name string) (hcl.Body, hcl.Diagnostics) {
	if at, ok := partial.TooDeep(data, name); ok {
		return nil, hcl.Diagnostics{{Severity: hcl.DiagError, Summary: "Nested too deep", Subject: &at}}
	}
	var file *hcl.File
	var diags hcl.Diagnostics
	if strings.HasSuffix(name, ".json") {
		file, diags = json.Parse(data, name)
	} else {
		file, diags = hclsyntax.ParseConfig(data, name, hcl.InitialPos)
	}
	if file == nil {
		return nil, diags
	}
	return file.Body, diags
}

// parseRelevant is like parseFile, but may omit content that neither mergeFile nor findSites reads.
func parseRelevant(data []byte, name string) (hcl.Body, hcl.Diagnostics) {
	if _, deep := partial.TooDeep(data, name); !deep && !strings.HasSuffix(name, ".json") && !isOverride(name) {
		if body, ok := skim.Parse(data, name, selectRelevant); ok {
			return body, nil
		}
	}
	return parseFile(data, name)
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
