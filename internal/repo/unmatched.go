package repo

import (
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// A mandatory pattern that matches no stack is an error (docs/reference/configuration.md#stack-patterns). This file
// looks for the stacks that a walk of the work tree does not find, so that they cause no such error.

// UnseenFiles returns the files and submodules that belong to a repository but are not in its work tree, by their paths
// from the root of a configuration. It is called only if a mandatory pattern matches nothing in the work tree.
type UnseenFiles func(Config) []string

// listUnseenFiles is [UnseenFiles] for a user's checkout, which may be sparse, or hold only one of several environment
// branches. It fetches nothing, and a branch that it cannot read has no files.
func (c Config) listUnseenFiles() []string {
	ctx, checkout := context.Background(), git.At(c.Root) // callers have no context, and these commands are short
	files := checkout.ListAbsent(ctx)
	if len(c.Settings.Branches) == 0 {
		return files
	}
	branches := []string{checkout.DefaultBranch(ctx)}
	for _, b := range c.Settings.Branches {
		branches = append(branches, b.Name)
	}
	current := checkout.Branch(ctx, os.Getenv)
	for _, name := range slices.DeleteFunc(branches, func(name string) bool { return name == current }) {
		listed, err := checkout.ListAt(ctx, "refs/remotes/origin/"+name, ".")
		if err != nil {
			listed, _ = checkout.ListAt(ctx, "refs/heads/"+name, ".")
		}
		files = append(files, listed...)
	}
	return files
}

// mayMatchFiles reports whether a pattern matches the directory of a configuration file, or leads into a submodule.
func (c Config) mayMatchFiles(pattern string, files []string) bool {
	glob, _, _ := strings.Cut(pattern, ":")
	return slices.ContainsFunc(files, func(name string) bool {
		return strings.HasPrefix(glob+"/", name+"/") || c.definesStack(name) && doublestar.MatchUnvalidated(glob, path.Dir(name))
	})
}

// mayMatchScan reports whether a pattern matches a generated or excluded Terragrunt unit, a workspace, or a directory
// that the scan has not read.
func (p patternCheck) mayMatchScan(pattern string) bool {
	result, err := p.scanOnce()
	if err != nil {
		return false
	}
	glob, _, _ := strings.Cut(pattern, ":")
	mayHoldMatch := func(dir string) bool {
		return doublestar.MatchUnvalidated(glob, dir) || strings.HasPrefix(glob, dir+"/")
	}
	if slices.ContainsFunc(slices.Concat(result.Broken, slices.Collect(maps.Keys(result.Units.LeftOut))), mayHoldMatch) {
		return true
	}

	var matched, hasInstances bool
	for _, s := range result.Stacks {
		if (settings.Check{Stacks: []string{pattern}}).Covers(s.Key) {
			return true
		}
		if doublestar.MatchUnvalidated(glob, s.Key.Path) {
			matched, hasInstances = true, hasInstances || s.Key.Instance != ""
		}
	}
	_, _, namesInstance := stack.CutInstance(pattern)
	mayBeWorkspace := matched && !hasInstances
	return mayBeWorkspace || namesInstance && slices.ContainsFunc(result.Foreign, mayHoldMatch)
}
