package providerhost

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Installable reports whether a CLI configuration file has an installation method that can offer a locked provider. It asks no
// registry or network mirror. Relative paths start at dir. If in doubt, it reports false, and the tool must decide.
func Installable(config []byte, dir string, lock Lock) bool {
	if !bytes.Contains(config, []byte("provider_installation")) {
		return true
	}
	file, diags := hclsyntax.ParseConfig(config, "", hcl.InitialPos)
	// The CLI configuration may be in JSON or an older syntax, which the tools also accept. Assume that it can offer
	// the provider unless its text mentions include or exclude.
	if diags.HasErrors() {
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
			if include != nil && !matchesProvider(include, lock.Address) || exclude != nil && matchesProvider(exclude, lock.Address) {
				continue
			}
			if method.Type != "filesystem_mirror" || mirrorHas(method.Body.Attributes["path"], dir, lock) {
				return true
			}
		}
	}
	return !restricted
}

// mirrorHas reports whether a filesystem mirror has a provider, unpacked or as an archive.
func mirrorHas(setting *hclsyntax.Attribute, dir string, lock Lock) bool {
	if setting == nil {
		return false
	}
	mirror, ok := constantText(setting.Expr)
	if !filepath.IsAbs(mirror) {
		mirror = filepath.Join(dir, mirror)
	}
	archive := fmt.Sprintf("terraform-provider-%s_%s_%s.zip", lock.Type(), lock.Version, filepath.Base(lock.Path()))
	return ok && slices.ContainsFunc([]string{lock.Path(), filepath.Join(lock.Address, archive)}, func(name string) bool {
		_, err := os.Stat(filepath.Join(mirror, name))
		return err == nil
	})
}

func constantText(e hcl.Expression) (text string, ok bool) {
	value, _ := e.Value(nil)
	if value.Type() != cty.String || value.IsNull() || !value.IsKnown() {
		return "", false
	}
	return value.AsString(), true
}

// matchesProvider reports whether a list has a pattern such as hashicorp/* for the address.
func matchesProvider(list *hclsyntax.Attribute, address string) bool {
	patterns, _ := hcl.ExprList(list.Expr)
	for _, expression := range patterns {
		text, _ := constantText(expression)
		pattern := strings.ToLower(text)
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
