package repo

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// DirectoryConfigName is the name of the settings file in a stack's directory.
const DirectoryConfigName = settings.DirectoryFile

// settingsMax bounds assize.yaml and .assize.yaml, in bytes.
const settingsMax = 1 << 20

// Settings returns the configuration that governs dir: that of [FindConfig], or else an empty one
// at the checkout's root. Outside a checkout, dir is the root.
func Settings(dir string) (Config, error) {
	cfg, ok, err := FindConfig(dir)
	if err != nil || ok {
		return cfg, err
	}
	abs, err := filepath.Abs(dir)
	if err == nil {
		abs, err = filepath.EvalSymlinks(abs)
	}
	if err != nil {
		return Config{}, readError(dir, err)
	}
	root, err := settings.ParseRoot(ConfigName, nil)
	return Config{Root: cmp.Or(checkoutRoot(abs), abs), Settings: root}, err
}

// Directory reads the .assize.yaml of the directory dir, which is relative to the root and
// slash-separated. A missing file sets nothing.
func (c Config) Directory(dir string) (*settings.Directory, error) {
	if _, err := relativeToRoot(c.Root, filepath.Join(c.Root, filepath.FromSlash(dir))); err != nil && !c.isGeneratedUnit(dir) {
		return nil, err
	}
	return c.resolvedDirectory(dir)
}

// resolvedDirectory is Directory for a path without symlinks.
func (c Config) resolvedDirectory(dir string) (*settings.Directory, error) {
	name := path.Join(dir, DirectoryConfigName)
	if terragrunt.IsGenerated(dir) { // a settings file that Terragrunt copied into a generated directory may be out of date
		return settings.ParseDirectory(name, nil)
	}
	if data, ok := c.Proposed[dir]; ok {
		return settings.ParseDirectory(name, data)
	}
	data, err := readSettings(filepath.Join(c.Root, filepath.FromSlash(name)), c.Root)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, readError(name, err)
	}
	return settings.ParseDirectory(name, data)
}

// checkSettingsName refuses a stack whose settings are in a file that is not read.
func (c Config) checkSettingsName(dir string) error {
	full := filepath.Join(c.Root, filepath.FromSlash(dir))
	for _, name := range []string{"." + misnamed, misnamed} {
		info, err := os.Stat(filepath.Join(full, name))
		if err != nil {
			continue
		}
		// The misnamed file is harmless if it and the properly named file are the same, as through a link.
		if proper, _ := os.Stat(filepath.Join(full, DirectoryConfigName)); !os.SameFile(info, proper) {
			return problem.New(api.Invalid, "unsupported file name %s: its settings would be ignored", path.Join(dir, name)).
				WithHint("rename it to %s, or remove it", DirectoryConfigName)
		}
	}
	return nil
}

// IgnoredSettings returns a warning for each .assize.yaml above a stack that belongs to no
// stack. It is for commands that do not scan the repository.
func (c Config) IgnoredSettings(dir string) (warnings []string) {
	for files := os.DirFS(c.Root); fs.ValidPath(dir) && dir != "."; {
		dir = path.Dir(dir)
		if _, err := fs.Stat(files, path.Join(dir, DirectoryConfigName)); err == nil && !scan.Inspect(files, dir, c.Settings.Tool.Value).Configuration && !c.hasUnitFile(files, dir) {
			warnings = append(warnings, scan.IgnoredSettingsWarning(dir))
		}
	}
	return warnings
}

// MatchVarFiles lists the files of the directory dir that
// stacks.instances.from_var_files matches, relative to it, slash-separated and
// sorted; none where the key is not set.
func (c Config) MatchVarFiles(dir string) ([]string, error) {
	glob := c.Settings.Stacks.FromVarFiles.Value
	if glob == "" || c.hasUnitFile(os.DirFS(c.Root), dir) {
		return nil, nil
	}
	full := filepath.Join(c.Root, filepath.FromSlash(dir))
	found, err := varFiles(os.DirFS(full), glob)
	if err != nil {
		return nil, readError(dir, err)
	}
	for _, name := range found {
		if _, err := relativeToRoot(c.Root, filepath.Join(full, filepath.FromSlash(name))); err != nil {
			return nil, err
		}
	}
	return found, nil
}

func varFiles(files fs.FS, glob string) ([]string, error) {
	found, err := doublestar.Glob(files, glob, doublestar.WithFilesOnly(), doublestar.WithNoFollow(), doublestar.WithFailOnIOErrors())
	slices.Sort(found)
	return slices.DeleteFunc(found, func(name string) bool { // skip files downloaded by init
		return strings.HasPrefix(name, ".terraform/") || strings.Contains(name, "/.terraform/")
	}), err
}

// readSettings reads a small regular file that, with links resolved, is inside the checkout, so
// that a stack's settings are reviewed with it. Only a missing file means no configuration; a
// broken link is an error.
func readSettings(name, root string) ([]byte, error) {
	info, err := os.Lstat(name)
	if err == nil && info.Mode()&fs.ModeSymlink != 0 {
		if info, err = os.Stat(name); errors.Is(err, fs.ErrNotExist) {
			return nil, errors.New("dangling symbolic link")
		}
	}
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() { // never opened: a pipe might never end
		return nil, errors.New("not a regular file")
	}
	if _, err := relativeToRoot(root, name); err != nil {
		return nil, problem.New(api.Invalid, "symbolic link points outside the checkout").WithHint("copy the file, or link to one in the checkout")
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, settingsMax+1))
	if len(data) > settingsMax {
		return nil, fmt.Errorf("file exceeds %d KiB", settingsMax>>10)
	}
	return data, err
}

// RelativeDir returns dir's slash-separated path below the root, with links resolved, or "." for the
// root.
func (c Config) RelativeDir(dir string) (string, error) {
	rel, err := relativeToRoot(c.Root, dir)
	return filepath.ToSlash(rel), err
}
