package repo

import (
	"cmp"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// keptMin is the number of stacks from which caching pays off. Fewer are parsed quickly enough.
const keptMin = 100

// Stacks scans the directories that the configuration governs. repo is owner/repo, "" when it is
// unknown.
func (c Config) Stacks(repo string) (scan.Result, error) {
	files, err := scan.Checkout(c.Root)
	if err != nil {
		return scan.Result{}, err
	}
	cache := scan.OpenCache(c.Root)
	r, err := scan.Scan(files, scan.Options{
		Rules: c.scanRules(), Repo: repo, Tool: c.Settings.Tool.Value, Instances: c.instanceSettings, External: c.External, Machine: c.machine(), Cache: cache,
	})
	if err == nil && len(r.Stacks) >= keptMin {
		var saving sync.WaitGroup
		defer saving.Wait()
		saving.Go(func() { _ = cache.Save() }) // a failure only makes the next scan slower
	}
	for _, dir := range r.Broken {
		r.Notes = append(r.Notes, stack.Warning{Cause: stack.Unreadable, Dir: dir, Text: dir + " could not be read; any stack in it is omitted"})
	}
	var dirs []string
	for _, s := range r.Stacks {
		dirs = append(dirs, s.Key.Path)
	}
	r.Warnings = append(r.Warnings, c.Unconverted(slices.Compact(dirs))...)
	return r, err
}

// machine returns the inputs that the tool gets from this process, such as its environment. It returns nil if the tool
// will run on another machine.
func (c Config) machine() *scan.Machine {
	if !c.local {
		return nil
	}
	return &scan.Machine{Root: c.Root, Getenv: os.Getenv, BackendConfig: settings.ExtraBackendConfig(os.Getenv)}
}

// isInside reports whether dir is root or in it.
func isInside(root, dir string) bool { return dir == root || strings.HasPrefix(dir, root+"/") }

func (c Config) scanRules() scan.Rules {
	s := c.Settings.Stacks
	rules := scan.Rules{Discover: s.Discover, Include: s.Include, Exclude: s.Exclude, Modules: c.Settings.ModulePaths}
	if c.unitsEnabled() {
		rules.Terragrunt, rules.Prefix, rules.Destroying = true, c.gitPrefix(), c.Destroying
	}
	return rules
}

// instanceSettings returns the effective settings of each stack in a scanned directory, whose path has no
// links.
func (c Config) instanceSettings(dir string) ([]settings.Effective, []string, error) {
	d, err := c.resolvedDirectory(dir)
	if err := cmp.Or(err, c.checkSettingsName(dir)); err != nil {
		return nil, nil, err
	}
	matched, err := c.MatchVarFiles(dir)
	if err != nil {
		return nil, nil, err
	}
	return c.resolveInstances(dir, d, matched)
}

func (c Config) resolveInstances(dir string, d *settings.Directory, matched []string) ([]settings.Effective, []string, error) {
	names, warnings, err := settings.Instances(c.Settings, dir, d, matched)
	if err != nil {
		return nil, warnings, err
	}
	all := make([]settings.Effective, len(names))
	for i, in := range names {
		if all[i], err = settings.Resolve(c.Settings, dir, d, in.Name, in.VarFile); err != nil {
			return nil, warnings, err
		}
	}
	return all, warnings, nil
}

// Ignores reports whether a change of the path affects nothing. State files are not stack inputs
// (docs/concepts/scan.md#changed-paths).
func (c Config) Ignores(name string) bool {
	return stack.IsStateFile(name) || slices.ContainsFunc(c.Settings.Stacks.Ignore, func(glob string) bool {
		return doublestar.MatchUnvalidated(glob, path.Clean(name))
	})
}

// HasInstances reports whether the settings give a directory named instances. It reports false if they cannot be read.
func HasInstances(dir string) bool {
	cfg, err := Settings(dir)
	if err != nil {
		return false
	}
	here, err := cfg.RelativeDir(dir)
	if err != nil {
		return false
	}
	all, _, _ := cfg.instanceSettings(here)
	return slices.ContainsFunc(all, func(e settings.Effective) bool { return e.Instance != "" })
}
