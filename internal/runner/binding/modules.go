package binding

import (
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// packageFiles lists the files of each downloaded package that the configuration calls,
// by module key. Names are relative to the modules directory.
func (bd *Binder) packageFiles(called func(key string) bool) (map[string][]string, error) {
	modules, err := bd.work.InstalledModules()
	if err != nil {
		return nil, err
	}
	packages := map[string][]string{}
	for _, m := range modules {
		if !m.Downloaded || !m.IsRemote() || !called(m.Key) {
			continue
		}
		names, err := globFiles(filepath.Join(bd.work.ModulesDir(), m.Key), "**")
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			packages[m.Key] = append(packages[m.Key], path.Join(m.Key, name))
		}
	}
	return packages, nil
}

// bindModules records the remote modules whose content a plan depends on. Files that the plan
// wrote into a module, such as archives, are excluded, because a new download does not have them.
func (bd *Binder) bindModules(p *Result, started time.Time) error {
	// Only the modules that the plan calls count, because modules.json also lists module calls that were removed.
	packages, err := bd.packageFiles(func(key string) bool {
		prefix := tfconfig.ModulePrefix(key)
		return slices.ContainsFunc(p.Plan.Modules, func(c plan.ModuleCall) bool { return c.Address+"." == prefix })
	})
	p.Binding.Modules = map[string]string{}
	for key, names := range packages {
		p.Binding.Modules[key] = "" // set by hashModules
		for _, name := range names {
			if !disk.ModifiedSince(filepath.Join(bd.work.ModulesDir(), name), started) {
				continue
			}
			if tfconfig.IsConfiguration(path.Base(name)) {
				return changedDuringPlan("module " + key)
			}
			p.Binding.Generated = append(p.Binding.Generated, name)
		}
	}
	slices.Sort(p.Binding.Generated)
	return err
}

// hashModules returns the current content digest of each remote module in b.
func (bd *Binder) hashModules(b api.Binding) (map[string]string, error) {
	if len(b.Modules) == 0 {
		return nil, nil
	}
	packages, err := bd.packageFiles(func(key string) bool { _, ok := b.Modules[key]; return ok })
	digests := map[string]string{}
	for key, names := range packages {
		files := map[string]string{}
		for _, name := range names {
			if slices.Contains(b.Generated, name) {
				continue
			}
			if files[name], err = hashing.File(filepath.Join(bd.work.ModulesDir(), name)); err != nil {
				return nil, err
			}
		}
		digests[key] = hashing.Values(files)
	}
	return digests, err
}
