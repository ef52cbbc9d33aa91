package job

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// replaceCheckFiles installs a check's trusted scripts and configuration files. It first removes every file that counts as
// the check's, so that the code under review can neither change nor add such a file.
func replaceCheckFiles(tree *os.Root, spec checkspec.Spec) error {
	owns := spec.Owner()
	var links []string // the symbolic links to directories
	err := fs.WalkDir(tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || entry.IsDir():
			return err
		case entry.Type() == fs.ModeSymlink && isDirectory(tree, name):
			links = append(links, name)
		case owns(name) || entry.Type() == fs.ModeSymlink && checkspec.OwnsDirectory(owns, name):
			return tree.Remove(name)
		}
		return nil
	})
	if err != nil {
		return err
	}
	// The check's own scripts and configuration files have been removed, so any such file that is still visible through
	// a linked directory comes from the code under review. Replace those links with copies that omit such files.
	for _, link := range links {
		if err == nil && checkspec.OwnsDirectory(owns, link) {
			err = replaceLink(tree, link, owns)
		}
	}
	for _, link := range links {
		// Search linked directories for the check's files only if the check names its files with globs. Only a glob can
		// match a file because of the directory that it appears in.
		if err == nil && len(spec.Globs) > 0 && isDirectory(tree, link) {
			err = refuseFilesBehind(tree, link, spec.Globs, owns)
		}
	}
	if err != nil {
		return err
	}
	for _, f := range spec.Files {
		if err := writeCheckFile(tree, f); err != nil {
			return err
		}
	}
	return nil
}

func isDirectory(tree *os.Root, name string) bool {
	info, err := tree.Stat(name)
	return err == nil && info.IsDir()
}

// replaceLink replaces a symbolic link to a directory with a copy of that directory. The copy omits the files that belong
// to the check, and keeps the code, which must still be scanned.
func replaceLink(tree *os.Root, link string, owns func(string) bool) error {
	var code []policy.File
	err := fs.WalkDir(tree.FS(), link, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || owns(name) {
			return err
		}
		data, err := readFile(tree, name)
		code = append(code, policy.File{Name: name, Data: data})
		return err
	})
	if err == nil {
		err = tree.Remove(link)
	}
	for i := 0; err == nil && i < len(code); i++ {
		err = writeCheckFile(tree, code[i])
	}
	return err
}

// refuseFilesBehind returns an error if a symbolic link to a directory makes a file appear at a path that is reserved
// for the check's own scripts and configuration.
func refuseFilesBehind(tree *os.Root, link string, globs []string, owns func(string) bool) error {
	return fs.WalkDir(tree.FS(), link, func(name string, entry fs.DirEntry, err error) error {
		mayLeadOn := func(glob string) bool { return strings.Count(name, "/") < strings.Count(glob, "/") }
		switch {
		case err != nil || entry.IsDir():
			return err
		case entry.Type() == fs.ModeSymlink && isDirectory(tree, name):
			if slices.ContainsFunc(globs, mayLeadOn) {
				return refuseFilesBehind(tree, name, globs, owns)
			}
		case owns(name):
			return fmt.Errorf("%.200q lies behind the symbolic link %.200q; remove the link, or list its target in the check's files too", name, link)
		}
		return nil
	})
}

// writeCheckFile writes one of a check's files. It refuses a symbolic link among the file's parent directories, because
// the link could give one stack the laxer check configuration of another.
func writeCheckFile(tree *os.Root, f policy.File) error {
	for dir := path.Dir(f.Name); dir != "." && dir != "/"; dir = path.Dir(dir) {
		if info, err := tree.Lstat(dir); err == nil && !info.IsDir() {
			return fmt.Errorf("%.200q must be a directory, because it holds %.200q", dir, f.Name)
		}
	}
	if err := tree.MkdirAll(path.Dir(f.Name), 0o755); err != nil {
		return err
	}
	return tree.WriteFile(f.Name, f.Data, 0o755)
}

// refuseEscapingLinks returns an error if a pull request has changed a symbolic link that cannot be followed inside the
// tree. A scanner would follow the link to files that the runner has not examined.
func refuseEscapingLinks(tree *os.Root, inputs attempt.Inputs) error {
	return fs.WalkDir(tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if _, changed := inputs.Changed[name]; err != nil || entry.Type() != fs.ModeSymlink || !changed && !inputs.Ignores.Unknown {
			return err
		}
		if _, err := tree.Stat(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return problem.New(api.Invalid, "the symbolic link %.200q leaves the repository or has too many steps", name).WithHint("remove the link")
		}
		return nil
	})
}

// An ignoreFilter disables the comments that tell a scanner to ignore a finding, for one run of a check.
type ignoreFilter struct {
	keep     bool // leave the comments alone, because the check runs on the code as committed
	disabled bool // the filter has changed a file
}

// disableNew keeps a pull request from silencing the scanner with comments in its code.
func (f *ignoreFilter) disableNew(tree *os.Root, inputs attempt.Inputs) error {
	return fs.WalkDir(tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && entry.Name() == dataDir:
			return fs.SkipDir
		case entry.Type() == fs.ModeSymlink && (inputs.Ignores.Unknown || isChangedLink(tree, name, inputs.Changed)):
			return f.disable(tree, name, check.Ignores{Unknown: true})
		case entry.Type().IsRegular():
			return f.disable(tree, name, inputs.Ignores)
		}
		return nil
	})
}

// disable turns off the ignore comments in one file. If the file is a symbolic link, disable edits the link's target and
// keeps the link, so that the check's results can still be traced to the target.
func (f *ignoreFilter) disable(tree *os.Root, name string, ignores check.Ignores) error {
	if f.keep || !ignores.Affects(name) {
		return nil
	}
	// Skip anything but a regular file: a broken symbolic link, for example, has no ignore comments to disable.
	if info, err := tree.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	text, err := tree.ReadFile(name)
	if err != nil {
		return err
	}
	filtered := ignores.Disable(name, text)
	if bytes.Equal(filtered, text) {
		return nil
	}
	f.disabled = true
	return tree.WriteFile(name, filtered, 0o644)
}

// isChangedLink reports whether a pull request changes a symbolic link, or changes the link's target when only the
// link, and not the target, has a Terraform file extension. [check.FindNewIgnores] has not compared the ignore comments
// of such a target block by block.
func isChangedLink(tree *os.Root, link string, changed check.ChangedFiles) bool {
	root, errRoot := filepath.EvalSymlinks(tree.Name())
	target, errTarget := filepath.EvalSymlinks(filepath.Join(tree.Name(), link))
	if errRoot != nil || errTarget != nil {
		return false
	}
	target = strings.TrimPrefix(filepath.ToSlash(target), filepath.ToSlash(root)+"/")
	_, linkChanged := changed[link]
	_, targetChanged := changed[target]
	return linkChanged || targetChanged && tfconfig.HasExtension(link) && !tfconfig.HasExtension(target)
}
