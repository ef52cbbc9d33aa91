package workdir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu"
)

// Module reads the stack's root module.
func (w *Dir) Module() *rootmodule.Module {
	return rootmodule.Load(w.ModuleDir(), w.Tool().Name)
}

// ModuleDir returns the directory of the root module. Before Terragrunt has run, a unit's root module is its local source.
func (w *Dir) ModuleDir() string {
	if w.IsUnit() && !w.InTerragruntDir() {
		return cmp.Or(w.UnitSource(), w.toolDir)
	}
	return w.toolDir
}

// A Module is an installed module, as init has recorded it.
type Module struct {
	tofu.Module
	Downloaded bool // the module lies in a package that init fetched
}

// InstalledModules returns the root module and every module that the last init found.
func (w *Dir) InstalledModules() ([]Module, error) {
	recorded, err := tofu.ReadModules(w.Session().DataDir())
	if err != nil {
		return nil, problem.New(api.Unavailable, "the module manifest cannot be read: %w", err).WithHint("%s init", w.Session().UserCommand())
	}
	installed := map[string]bool{}
	for _, m := range recorded {
		installed[m.Key] = Module{Module: m}.IsRemote()
	}
	all := []Module{{Module: tofu.Module{Dir: "."}}}
	for _, m := range recorded {
		if m.Dir = filepath.Clean(m.Dir); m.Key != "" || m.Dir != "." {
			all = append(all, Module{m, w.isDownloaded(m.Dir, installed)})
		}
	}
	return all, nil
}

// ModulesDir returns the directory to which init downloads modules.
func (w *Dir) ModulesDir() string { return filepath.Join(w.Session().DataDir(), "modules") }

// LocalModules returns the sorted directories of the stack and its local modules.
func (w *Dir) LocalModules() (dirs []string, err error) {
	modules, err := w.InstalledModules()
	for _, m := range modules {
		if !m.Downloaded {
			dirs = append(dirs, m.Dir)
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs), err
}

// Sources returns the configuration files by module key and name.
func (w *Dir) Sources() (map[string]map[string][]byte, error) {
	modules, err := w.InstalledModules()
	if err != nil {
		return nil, err
	}
	all := map[string]map[string][]byte{}
	for _, m := range modules {
		if all[m.Key], err = configurationIn(w.ResolvePath(m.Dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return all, nil
}

// IsRemote reports whether the tool copies the module into its data directory. The root module has no
// source.
func (m Module) IsRemote() bool {
	isPath := strings.HasPrefix(m.Source, "./") || strings.HasPrefix(m.Source, "../") || filepath.IsAbs(m.Source)
	return m.Source != "" && !isPath
}

// isDownloaded reports whether the module in dir lies in a package that init downloaded. installed tells, by
// module key, which modules are remote. Links are resolved first, because init links a module with an absolute
// path to files that the user can edit. The key is checked because TF_DATA_DIR can be the stack's own directory,
// where local modules may also lie in modules/. In doubt, a module counts as local, so its files are hashed.
func (w *Dir) isDownloaded(dir string, installed map[string]bool) bool {
	home, err := filepath.EvalSymlinks(filepath.Join(w.Session().DataDir(), "modules"))
	if err != nil {
		return false
	}
	path, err := filepath.EvalSymlinks(w.ResolvePath(dir))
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
		if e.IsDir() || !tfconfig.IsConfiguration(name) {
			continue
		}
		if files[name], err = os.ReadFile(filepath.Join(dir, name)); err != nil {
			return nil, disk.ReadError(name, err)
		}
	}
	return files, nil
}

// LockedProviders returns the types of the providers in the lock file, such as aws.
func (w *Dir) LockedProviders() (types []string) {
	locked, _ := disk.ReadRegular(w.ResolvePath(tfconfig.LockFileName)) // hashing the lock file reports a read error
	lock, _ := tfconfig.ParseLock(locked)                               // the tool reports a syntax error
	for _, provider := range lock.Providers {
		types = append(types, path.Base(provider.Address))
	}
	return types
}
