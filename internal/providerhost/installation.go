package providerhost

import (
	"bytes"
	"path"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Installable reports whether a CLI configuration file has an installation method for the
// provider at address. In doubt it is false, and the tool must decide.
func Installable(config []byte, address string) bool {
	if !bytes.Contains(config, []byte("provider_installation")) {
		return true
	}
	file, diags := hclsyntax.ParseConfig(config, "", hcl.InitialPos)
	if diags.HasErrors() { // the tools also accept JSON and an older syntax
		return !bytes.Contains(config, []byte("include")) && !bytes.Contains(config, []byte("exclude"))
	}
	restricted := false
	for _, block := range file.Body.(*hclsyntax.Body).Blocks {
		if block.Type != "provider_installation" {
			continue
		}
		restricted = true
		for _, method := range block.Body.Blocks {
			include, exclude := method.Body.Attributes["include"], method.Body.Attributes["exclude"]
			if (include == nil || matchesProvider(include, address)) && (exclude == nil || !matchesProvider(exclude, address)) {
				return true
			}
		}
	}
	return !restricted
}

// matchesProvider reports whether a list has a pattern such as hashicorp/* for the address.
func matchesProvider(list *hclsyntax.Attribute, address string) bool {
	patterns, _ := hcl.ExprList(list.Expr)
	for _, expression := range patterns {
		value, _ := expression.Value(nil)
		if value.Type() != cty.String || value.IsNull() || !value.IsKnown() {
			continue
		}
		pattern := strings.ToLower(value.AsString())
		hosts := []string{""}
		if strings.Count(pattern, "/") == 1 {
			hosts = []string{"registry.opentofu.org/", "registry.terraform.io/"}
		}
		for _, host := range hosts {
			if matched, _ := path.Match(host+pattern, strings.ToLower(address)); matched {
				return true
			}
		}
	}
	return false
}
