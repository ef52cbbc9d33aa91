package repo

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// A Declaration is a stack's settings in one commit.
type Declaration struct {
	settings.Effective
	Commit string
}

// LastDeclared finds, for each stack key, the newest commit among tip and its first parents that has the stack or a
// readable .assize.yaml for it. It resolves that file under the root settings of c, as if the file still existed.
// c.Root must be a work tree of tip, or "".
func (c Config) LastDeclared(ctx context.Context, checkout *git.Checkout, tip string, keys []stack.Key) (map[stack.Key]Declaration, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	byDir := map[string][]stack.Key{}
	for _, k := range keys {
		byDir[k.Path] = append(byDir[k.Path], k)
	}
	edits, err := checkout.ListFileEdits(ctx, tip, slices.Collect(maps.Keys(byDir)))
	if err != nil {
		return nil, err
	}

	found := map[stack.Key]Declaration{}
	for dir, wanted := range byDir {
		for _, commit := range c.listCandidates(tip, dir, edits) {
			declared, err := c.readDeclarations(ctx, checkout, commit, dir)
			if err != nil {
				return nil, err
			}
			for _, e := range declared {
				if k := (stack.Key{Path: dir, Instance: e.Instance}); slices.Contains(wanted, k) {
					found[k] = Declaration{Effective: e, Commit: commit}
					wanted = slices.DeleteFunc(wanted, func(other stack.Key) bool { return other == k })
				}
			}
			if len(wanted) == 0 {
				break
			}
		}
	}
	return found, nil
}

// listCandidates returns the commits that can be the last to declare a stack of dir, newest first.
func (c Config) listCandidates(tip, dir string, edits []git.FileEdit) (commits []string) {
	if _, err := os.Lstat(filepath.Join(c.Root, dir)); err == nil || c.Root == "" {
		commits = append(commits, tip)
	}
	file := path.Join(dir, DirectoryConfigName)
	for _, e := range edits {
		if e.Path == file || (e.Deleted && (c.declaresStack(dir, e.Path) || c.declaresInstance(dir, e.Path))) {
			commits = append(commits, e.Parent)
		}
	}
	return slices.Compact(commits)
}

// declaresStack reports whether a file makes dir a stack, or has its settings.
func (c Config) declaresStack(dir, file string) bool {
	name := path.Base(file)
	return path.Dir(file) == dir && (name == DirectoryConfigName || c.definesStack(name))
}

// declaresInstance reports whether stacks.instances.from_var_files matches a file for dir.
func (c Config) declaresInstance(dir, file string) bool {
	name, inside := strings.CutPrefix(file, dir+"/")
	return (inside || dir == ".") && doublestar.MatchUnvalidated(c.Settings.Stacks.FromVarFiles.Value, name)
}

// readDeclarations returns the settings of a directory's stacks in a commit. It returns no stacks for invalid settings,
// so that the caller uses an earlier version of them.
func (c Config) readDeclarations(ctx context.Context, checkout *git.Checkout, commit, dir string) ([]settings.Effective, error) {
	files, err := checkout.ListAt(ctx, commit, dir)
	if !slices.ContainsFunc(files, func(file string) bool { return c.declaresStack(dir, file) }) {
		return nil, err
	}
	var varFiles []string
	for _, file := range files {
		if c.declaresInstance(dir, file) {
			varFiles = append(varFiles, strings.TrimPrefix(file, dir+"/"))
		}
	}

	var data []byte
	name := path.Join(dir, DirectoryConfigName)
	if slices.Contains(files, name) {
		data, err = checkout.ReadThroughLinks(ctx, commit, name)
	}
	if errors.Is(err, fs.ErrNotExist) || len(data) > settingsMax {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	d, invalid := settings.ParseDirectory(name, data)
	if invalid != nil {
		return nil, nil
	}

	var all []settings.Effective
	instances, _, _ := settings.Instances(c.Settings, dir, d, varFiles)
	for _, in := range instances {
		if e, invalid := settings.Resolve(c.Settings, dir, d, in.Name, ""); invalid == nil {
			all = append(all, e)
		}
	}
	return all, nil
}
