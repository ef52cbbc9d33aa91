package repo

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// Gone returns the stacks that exist in base but not in now, given the changed paths: removed
// directories by bare path, and removed instances of remaining directories
// (docs/concepts/scan.md#changed-settings-and-states). A directory that cannot be read now, or that
// another assize.yaml governs, is not gone. Warnings name the directories that could not be
// determined.
func (c Config) Gone(base fs.FS, now scan.Result, changed []string) (gone []stack.Key, warnings []string, err error) {
	// The current stacks, by directory. A directory with errors has a nil entry, because its stacks are unknown.
	here := map[string][]stack.Key{}
	for _, dir := range now.Broken {
		here[dir] = nil
	}
	for _, s := range now.Stacks {
		here[s.Key.Path] = append(here[s.Key.Path], s.Key)
	}
	dirs, warnings, err := c.goneDirectories(base, now, changed, func(dir string) bool {
		_, found := here[dir]
		return found || mayBeUnit(now, dir) || slices.ContainsFunc(now.Foreign, func(root string) bool { return isInside(root, dir) })
	})
	if err != nil {
		return nil, nil, err
	}
	for _, dir := range dirs {
		gone = append(gone, stack.Key{Path: dir})
	}
	redefined := c.Redefined(now.Stacks, changed)
	if len(redefined) == 0 {
		return gone, warnings, nil
	}
	were, err := scan.MayBeStacks(base, c.atBase(), redefined)
	if err != nil {
		return nil, nil, err
	}
	for _, dir := range were {
		some, err := c.droppedInstances(base, dir, here[dir])
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("cannot check %s for removed instances: at the base, %v", dir, err))
		}
		gone = append(gone, some...)
	}
	return gone, warnings, nil
}

// atBase returns the options for scanning another tree of this repository.
func (c Config) atBase() scan.Options {
	return scan.Options{Rules: c.scanRules(), Tool: c.Settings.Tool.Value, Cache: scan.OpenCache(c.Root)}
}

// goneDirectories returns the directories that are stacks in base but no longer are. Being a stack depends only on a
// directory's own files and its callers, so only directories that have changed or are now called as modules are
// examined. Usually none of them was a stack, and the rest of the base need not be read.
func (c Config) goneDirectories(base fs.FS, now scan.Result, changed []string, isHere func(string) bool) (gone, warnings []string, err error) {
	o := c.atBase()
	suspects := slices.Concat(now.Called, now.Linked)
	for _, name := range changed {
		suspects = append(suspects, name, path.Dir(name))
	}
	// A module that a Terragrunt unit uses may have a backend block and so look like a former stack. It still exists,
	// so it is not reported as gone.
	suspects = slices.DeleteFunc(suspects, func(dir string) bool {
		_, usedByUnit := slices.BinarySearch(now.Units.Modules, dir)
		return usedByUnit
	})
	found, err := scan.MayBeStacks(base, o, slices.DeleteFunc(suspects, isHere))
	if err != nil || len(found) == 0 && !c.mayHaveDeletedUnit(now, changed, isHere) {
		return nil, nil, err
	}
	was, err := scan.Scan(base, o)
	if err != nil {
		return nil, nil, err
	}
	gone = slices.DeleteFunc(was.Broken, func(dir string) bool { return slices.Contains(was.Units.BrokenStacks, dir) })
	for _, s := range was.Stacks {
		gone = append(gone, s.Key.Path)
	}
	slices.Sort(gone)
	gone, warnings = explainFormerUnits(was, now, slices.DeleteFunc(slices.Compact(gone), isHere), isHere)
	return gone, warnings, nil
}

// explainFormerUnits warns about Terragrunt units that are gone and may never have been applied. These are the units
// that are now templates of a stack file, and the removed units that were excluded. rest lists the directories in gone
// that are not templates.
func explainFormerUnits(was, now scan.Result, gone []string, isHere func(string) bool) (rest, warnings []string) {
	reasons := map[string]string{}
	definedIn := map[string]string{}
	for dir, units := range was.Units.Generated {
		for _, unit := range units {
			definedIn[unit] = dir
		}
	}
	rest = slices.DeleteFunc(gone, func(dir string) bool {
		isCopied := slices.Contains(now.Units.Templates, cmp.Or(definedIn[dir], dir))
		if isCopied {
			reasons[dir] = "now a template of a stack file, and no stack; if it was ever applied itself, check out the base and destroy it there"
		}
		return isCopied
	})
	for dir, out := range was.Units.LeftOut {
		if out.Excluded && !isHere(dir) && now.Units.LeftOut[dir].Reason == "" && !slices.Contains(now.Units.Templates, dir) {
			reasons[dir] = "this excluded Terragrunt unit was removed from the repository; if it was ever applied, its resources still exist: " +
				"check out the base, end its exclusion and destroy it there"
		}
	}
	return rest, groupWarnings(reasons, ": ")
}

// droppedInstances returns the instances that the directory's own files declared in base and no longer declare. If the
// directory had no instances in base, its only stack is not reported, since one of the new instances may be that stack.
func (c Config) droppedInstances(base fs.FS, dir string, here []stack.Key) (gone []stack.Key, err error) {
	d, matched, err := c.directoryIn(base, dir)
	if err != nil {
		return nil, err
	}
	was, _, err := settings.Instances(c.Settings, dir, d, matched)
	if err != nil {
		return nil, err
	}
	for _, in := range was {
		if key := (stack.Key{Path: dir, Instance: in.Name}); in.Name != "" && !slices.Contains(here, key) {
			gone = append(gone, key)
		}
	}
	return gone, nil
}

// directoryIn reads the .assize.yaml and the matched var files of dir in another tree.
func (c Config) directoryIn(base fs.FS, dir string) (*settings.Directory, []string, error) {
	d, err := directorySettingsIn(base, dir)
	if err != nil {
		return nil, nil, err
	}
	var matched []string
	if glob := c.Settings.Stacks.FromVarFiles.Value; glob != "" && !c.hasUnitFile(base, dir) {
		files, err := fs.Sub(base, dir)
		if err == nil {
			matched, err = varFiles(files, glob)
		}
		if err != nil {
			return nil, nil, readError(dir, err)
		}
	}
	return d, matched, nil
}

// Redefined returns the sorted directories of stacks whose instances may be redefined by a change to
// paths.
func (c Config) Redefined(stacks []stack.Stack, paths []string) (dirs []string) {
	glob := c.Settings.Stacks.FromVarFiles.Value
	isStack := map[string]bool{}
	for _, s := range stacks {
		isStack[s.Key.Path] = true
	}
	for _, name := range paths {
		for dir := path.Dir(name); ; dir = path.Dir(dir) {
			rest := strings.TrimPrefix(name, dir+"/")
			if isStack[dir] && (rest == DirectoryConfigName || glob != "" && doublestar.MatchUnvalidated(glob, rest)) {
				dirs = append(dirs, dir)
			}
			if dir == "." || dir == "/" {
				break
			}
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// directorySettingsIn reads the .assize.yaml of a directory in another commit.
func directorySettingsIn(base fs.FS, dir string) (*settings.Directory, error) {
	name := path.Join(dir, DirectoryConfigName)
	data, err := scan.ReadFile(base, name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, readError(name, err)
	}
	return settings.ParseDirectory(name, data)
}
