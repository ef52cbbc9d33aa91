package setup

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// scanWithoutModules scans the repository, and leaves out the modules that only a lock file makes stacks. It repeats
// the scan, because a module that only such a module calls becomes a stack in its turn.
func (d *draft) scanWithoutModules(cfg repo.Config) (scan.Result, error) {
	for {
		found, err := cfg.Stacks("")
		if err != nil {
			return found, err
		}
		known := len(d.lockedModules)
		for _, s := range found.Stacks {
			if dir := s.Key.Path; d.isLockedModule(dir) && !slices.Contains(d.lockedModules, dir) {
				d.lockedModules = append(d.lockedModules, dir)
				cfg.Settings.Stacks.Exclude = append(cfg.Settings.Stacks.Exclude, settings.QuoteGlob(dir))
			}
		}
		if len(d.lockedModules) == known {
			return found, nil
		}
	}
}

// isLockedModule reports whether a directory with a lock file is a module that no stack calls. A lock file shows only
// that someone ran init, as validation and documentation tools do. Without a sign of a state, the directory is a stack
// only if it stands alone: it is not kept with modules, and does not wait for a caller's providers and variables.
func (d *draft) isLockedModule(dir string) bool {
	has := func(name string) bool { return d.exists(path.Join(dir, name)) }
	layout := d.readLayout(dir)
	stateSigns := []string{"terraform.tfstate", "terraform.tfstate.d", repo.DirectoryConfigName}
	if dir == "." || !has(tfconfig.LockFileName) || d.sources[dir] == nil || d.hasUnitFile(dir) || layout.Backend != "" || slices.ContainsFunc(stateSigns, has) {
		return false
	}
	if slices.ContainsFunc(strings.Split(dir, "/"), isModulesDir) {
		return true
	}

	needsValues := slices.Contains(slices.Collect(maps.Values(layout.Variables)), true)
	hasValues := slices.ContainsFunc(d.files, func(name string) bool { return isVarFile(name) && isWithin(dir, name) })
	return !layout.HasProvider && needsValues && !hasValues
}

// isModulesDir reports whether a directory's name, such as modules or tf-modules, says that it holds child modules.
func isModulesDir(name string) bool {
	words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return r == '-' || r == '_' })
	return slices.Contains(words, "modules") && !slices.Contains(words, "root")
}

// excludeLockedModules excludes the modules with lock files, unless another tool's project deploys them.
func (d *draft) excludeLockedModules() {
	for _, dir := range d.lockedModules {
		if d.projects[dir] == nil {
			d.exclude = append(d.exclude, settings.QuoteGlob(dir))
			d.review.add("excluded, because it looks like a module that no stack calls: it has a lock file, but no backend or state; to plan it, remove it from stacks.exclude", dir)
		}
	}
}

func (d *draft) isExcluded(dir string) bool {
	return slices.Contains(d.exclude, settings.QuoteGlob(dir))
}
