package runner

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/tofu"
)

type module struct {
	tofu.Module
	downloaded bool // it lies in a package that init fetched
}

// installedModules returns the root module and every module that the last init found.
func (s *Stack) installedModules() ([]module, error) {
	recorded, err := tofu.ReadModules(s.Session.DataDir())
	if err != nil {
		return nil, problem.New(api.Unavailable, "the module manifest cannot be read: %w", err).WithHint("%s init", s.Session.UserCommand())
	}
	installed := map[string]bool{}
	for _, m := range recorded {
		installed[m.Key] = module{Module: m}.isRemote()
	}
	all := []module{{Module: tofu.Module{Dir: "."}}}
	for _, m := range recorded {
		if m.Dir = filepath.Clean(m.Dir); m.Key != "" || m.Dir != "." {
			all = append(all, module{m, s.isDownloaded(m.Dir, installed)})
		}
	}
	return all, nil
}

func (s *Stack) modulesDir() string { return filepath.Join(s.Session.DataDir(), "modules") }

// localModules returns the sorted directories of the stack and its local modules.
func (s *Stack) localModules() (dirs []string, err error) {
	modules, err := s.installedModules()
	for _, m := range modules {
		if !m.downloaded {
			dirs = append(dirs, m.Dir)
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs), err
}

// Sources returns the configuration files by module key and name.
func (s *Stack) Sources() (map[string]map[string][]byte, error) {
	modules, err := s.installedModules()
	if err != nil {
		return nil, err
	}
	all := map[string]map[string][]byte{}
	for _, m := range modules {
		if all[m.Key], err = configurationIn(s.resolvePath(m.Dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return all, nil
}

// packageFiles lists the files of each downloaded package that the configuration calls,
// by module key. Names are relative to the modules directory.
func (s *Stack) packageFiles(called func(key string) bool) (map[string][]string, error) {
	modules, err := s.installedModules()
	if err != nil {
		return nil, err
	}
	packages := map[string][]string{}
	for _, m := range modules {
		if !m.downloaded || !m.isRemote() || !called(m.Key) {
			continue
		}
		names, err := globFiles(filepath.Join(s.modulesDir(), m.Key), "**")
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			packages[m.Key] = append(packages[m.Key], path.Join(m.Key, name))
		}
	}
	return packages, nil
}

// bindModules selects the remote modules that a plan is bound to. Files that the plan
// wrote into them, such as archives, are excluded: a new download does not have them.
func (s *Stack) bindModules(p *Planned, started time.Time) error {
	packages, err := s.packageFiles(func(key string) bool { // modules.json keeps removed calls
		address := "module." + strings.ReplaceAll(key, ".", ".module.")
		return slices.ContainsFunc(p.Plan.Modules, func(c plan.ModuleCall) bool { return c.Address == address })
	})
	p.Binding.Modules = map[string]string{}
	for key, names := range packages {
		p.Binding.Modules[key] = "" // set by hashModules
		for _, name := range names {
			if !disk.ModifiedSince(filepath.Join(s.modulesDir(), name), started) {
				continue
			}
			if disk.IsConfiguration(path.Base(name)) {
				return changedDuringPlan("module " + key)
			}
			p.Binding.Generated = append(p.Binding.Generated, name)
		}
	}
	slices.Sort(p.Binding.Generated)
	return err
}

// hashModules returns the current content digest of each remote module in b.
func (s *Stack) hashModules(b api.Binding) (map[string]string, error) {
	if len(b.Modules) == 0 {
		return nil, nil
	}
	packages, err := s.packageFiles(func(key string) bool { _, ok := b.Modules[key]; return ok })
	digests := map[string]string{}
	for key, names := range packages {
		files := map[string]string{}
		for _, name := range names {
			if slices.Contains(b.Generated, name) {
				continue
			}
			if files[name], err = hashing.File(filepath.Join(s.modulesDir(), name)); err != nil {
				return nil, err
			}
		}
		digests[key] = hashing.Values(files)
	}
	return digests, err
}

// isRemote reports whether the tool copies the module into its data directory. The root module has no
// source.
func (m module) isRemote() bool {
	isPath := strings.HasPrefix(m.Source, "./") || strings.HasPrefix(m.Source, "../") || filepath.IsAbs(m.Source)
	return m.Source != "" && !isPath
}

// isDownloaded distinguishes a module installed under its key in the tool's own directory from a
// local one. Links are followed first: a module with an absolute path is a link there to files that
// the user can edit. The key is needed where TF_DATA_DIR is the stack itself, whose own modules may
// lie in the same place. When in doubt it is local, and bound.
func (s *Stack) isDownloaded(dir string, installed map[string]bool) bool {
	home, err := filepath.EvalSymlinks(filepath.Join(s.Session.DataDir(), "modules"))
	if err != nil {
		return false
	}
	path, err := filepath.EvalSymlinks(s.resolvePath(dir))
	if err != nil {
		return false
	}
	below, err := filepath.Rel(home, path)
	if err != nil || !filepath.IsLocal(below) {
		return false
	}
	key, _, _ := strings.Cut(filepath.ToSlash(below), "/")
	return installed[key]
}

func configurationIn(dir string) (map[string][]byte, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, disk.ReadError(dir, err)
	}
	files := map[string][]byte{}
	for _, e := range entries {
		name := e.Name()
		if e.IsDir() || !disk.IsConfiguration(name) {
			continue
		}
		if files[name], err = os.ReadFile(filepath.Join(dir, name)); err != nil {
			return nil, disk.ReadError(name, err)
		}
	}
	return files, nil
}
