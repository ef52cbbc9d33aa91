package setup

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

var (
	// providerMention finds provider names by text search rather than parsing, so that it also finds the blocks that
	// Terragrunt generates. It treats google-beta as google.
	providerMention = lazy.Regexp(`(?m)^\s*resource\s+"([a-z0-9]+)_` +
		`|^\s*provider\s+"(?:[^"]*/)?([a-z0-9]+)` + // a provider block, also in a lock file
		`|^[^#/\n]*\bsource\s*=\s*"(?:tfr:///)?[\w-]+/[\w-]+/(aws|azurerm|google|kubernetes)\b` + // a registry module
		`|^[^#/\n]*\bsource\s*=\s*"[^"]*/terraform-(aws|azurerm|google|kubernetes)-`) // a module's repository

	// typeKey finds a resource type as a key in JSON, or as a field in CUE.
	typeKey = lazy.Regexp(`(?:#Resource(?:\.|:\s*)|")(aws|azurerm|google|kubernetes)_\w+(?:"\s*:|[^"\w]|$)`)

	localSource = lazy.Regexp(`(?m)^[^#/\n]*\bsource"?\s*[=:]\s*"(\.\.?/[^"]*)"`)
)

// listProviders returns the sorted types of the providers that the stacks use. Only code that a stack runs counts, and
// not that of examples or unused modules.
func (d *draft) listProviders() []string {
	filesIn := map[string][]string{}
	for _, name := range d.files {
		filesIn[path.Dir(name)] = append(filesIn[path.Dir(name)], name)
	}

	found, seen := map[string]bool{}, map[string]bool{}
	for dirs := d.listUsedDirs(); len(dirs) > 0; dirs = dirs[1:] {
		dir := dirs[0]
		if seen[dir] {
			continue
		}
		seen[dir] = true
		for _, name := range filesIn[dir] {
			text := d.readCode(name)
			matches := providerMention().FindAllStringSubmatch(text, -1)
			if ext := path.Ext(name); ext == ".json" || ext == ".cue" {
				matches = typeKey().FindAllStringSubmatch(text, -1)
			}
			for _, match := range matches {
				found[strings.Join(match[1:], "")] = true
			}
			for _, match := range localSource().FindAllStringSubmatch(text, -1) {
				dirs = append(dirs, path.Join(dir, match[1]))
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// readCode returns the text of a file that can name providers, and "" for any other file.
func (d *draft) readCode(name string) string {
	if !tfconfig.IsConfiguration(path.Base(name)) && !slices.Contains([]string{".hcl", ".cue"}, path.Ext(name)) {
		return ""
	}
	data, _ := d.readFile(name) // the repository scan reports unreadable files
	return string(data)
}

// listUsedDirs returns the directories of the stacks and of the code that the scan has found them to use. Root modules
// that are not stacks yet count too. If there are none of either, it returns every directory with configuration.
func (d *draft) listUsedDirs() []string {
	dirs := slices.Concat(d.result.Broken, d.result.Stateless, d.result.Units.Modules)
	for _, s := range d.result.Stacks {
		dirs = append(dirs, s.Key.Path)
		for _, call := range s.Calls {
			if call.Kind == stack.LocalModule {
				dirs = append(dirs, call.Key)
			}
		}
		if d.isUnit(s.Key.Path) { // the files that a unit includes can generate its providers
			for _, name := range slices.Concat(s.Inputs, s.WatchPaths) {
				dirs = append(dirs, path.Dir(name))
			}
			dirs = append(dirs, ancestorDirs(s.Key.Path)...)
		}
	}
	if len(dirs) == 0 {
		return slices.Sorted(maps.Keys(d.sources))
	}
	return dirs
}
