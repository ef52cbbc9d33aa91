package tfconfig

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
)

// ReadRequiredProviders returns the sources of a module's providers, by local name.
func ReadRequiredProviders(files map[string][]byte) map[string]string {
	declared := map[string]string{}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		if !strings.Contains(string(files[file]), "required_providers") {
			continue
		}
		// No limit on nesting is needed, because the file was already parsed when the reference graph was built.
		body, _ := ParseUnbounded(files[file], file)
		for _, settings := range FindBlocks(body, "terraform") {
			for _, required := range FindBlocks(settings.Body, "required_providers") {
				attributes, _ := required.Body.JustAttributes()
				for name, a := range attributes {
					declared[name] = readProviderSource(name, a.Expr)
				}
			}
		}
	}
	return declared
}

func readProviderSource(name string, requirement hcl.Expression) string {
	pairs, _ := hcl.ExprMap(requirement)
	for _, pair := range pairs {
		key, _ := pair.Key.Value(nil)
		source, isLiteral := LiteralString(pair.Value)
		if isLiteral && key.RawEquals(cty.StringVal("source")) {
			return ShortProviderSource(source)
		}
	}
	return "hashicorp/" + name
}

// ShortProviderSource returns a provider's source in lower case, and without the host if that is one of the public registries.
func ShortProviderSource(source string) string {
	return strings.TrimPrefix(strings.TrimPrefix(strings.ToLower(source), "registry.terraform.io/"), "registry.opentofu.org/")
}
