package setup

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// providerMention finds provider names by text search rather than parsing, so that it also finds the blocks that
// Terragrunt generates. It treats google-beta as google.
var providerMention = lazy.Regexp(`(?m)^\s*resource\s+"([a-z0-9]+)_` +
	`|^\s*provider\s+"(?:[^"]*/)?([a-z0-9]+)` + // a provider block, also in a lock file
	`|\bsource\s*=\s*"(?:tfr:///)?[\w-]+/[\w-]+/(aws|azurerm|google|kubernetes)\b` + // a registry module
	`|\b(aws|azurerm|google|kubernetes)_\w+"?:`) // a resource type as a key in JSON or CUE

// listProviders returns the sorted types of the providers that the repository's files mention.
func (t *tree) listProviders() []string {
	found := map[string]bool{}
	for _, name := range t.files {
		if !tfconfig.IsConfiguration(path.Base(name)) && !slices.Contains([]string{".hcl", ".cue"}, path.Ext(name)) {
			continue
		}
		data, _ := t.readFile(name) // the repository scan reports unreadable files
		for _, match := range providerMention().FindAllStringSubmatch(string(data), -1) {
			found[strings.Join(match[1:], "")] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}
