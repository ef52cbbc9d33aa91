package unitrun

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file handles units whose configuration Assize cannot read completely, for example because run_cmd selects
// a file. It compares the dependencies that Assize has found with the outputs that Terragrunt has really read.

const unseenHint = "select the file with a constant path or get_env, or move its dependency blocks into the unit"

// reload reads the unit again if its configuration was incomplete, to include the files that
// Terragrunt and its commands have generated since.
func (u *Unit) reload() (*Unit, error) {
	if u.Incomplete == "" {
		return u, nil
	}
	options := u.options
	options.Fetched = true
	loaded, err := Load(u.Dir, options)
	if err == nil {
		loaded.commands = u.commands
	}
	return loaded, err
}

// checkUnseen refuses a unit that may have a dependency block which Assize has not read,
// because that block could use mock_outputs.
func (u *Unit) checkUnseen(given Outputs) error {
	if u.Incomplete == "" {
		return nil
	}
	for _, unread := range u.Unread {
		if u.mayUseDependency(unread) {
			return problem.New(api.Conflict, "%s: cannot rule out mock_outputs, because Assize cannot tell which configuration Terragrunt reads here", unread.Position).
				WithRefusal("mock_outputs").
				WithHint(unseenHint)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(given)) {
		if !u.accountsFor(dir) {
			return problem.New(api.Conflict, "%s: cannot rule out mock_outputs, because Terragrunt has read the outputs of %s for a dependency that Assize cannot find", u.Incomplete, dir).
				WithRefusal("mock_outputs").
				WithHint(unseenHint)
		}
	}
	return nil
}

// accountsFor reports whether a known dependency block, in the unit or in one of its upstreams, may point to dir.
func (u *Unit) accountsFor(dir string) bool {
	names := func(d terragrunt.Dependency) bool {
		matches := func(pattern string) bool { return doublestar.MatchUnvalidated(pattern, dir) }
		return d.Name != "" && (slices.ContainsFunc(possibleDirs(d), func(named string) bool { return isWithin(dir, named) }) || slices.ContainsFunc(d.Patterns, matches))
	}
	for _, other := range u.upstreamUnits() {
		if slices.ContainsFunc(other.Dependencies, names) {
			return true
		}
	}
	return slices.ContainsFunc(u.Dependencies, names)
}

func isWithin(name, dir string) bool { return strings.HasPrefix(name+"/", dir+"/") }

// possibleDirs returns the directory that a dependency block points to, or every candidate
// if config_path cannot be evaluated exactly.
func possibleDirs(d terragrunt.Dependency) []string {
	if d.Dir != "" {
		return []string{d.Dir}
	}
	return d.Candidates
}

var leadsToDependency = lazy.Regexp(`\b(dependency|read_terragrunt_config|include)\b`)

func (u *Unit) mayUseDependency(unread terragrunt.Unread) bool {
	names := []string{unread.Path}
	if unread.Path == "" {
		if unread.Glob == "" || unread.Glob == terragrunt.Everything { // the unread file may be anywhere
			return true
		}
		found, err := doublestar.Glob(os.DirFS(u.root), unread.Glob, doublestar.WithFilesOnly(), doublestar.WithNoFollow())
		if err != nil {
			return true
		}
		names = nil
		for _, name := range found {
			if path.Ext(strings.TrimSuffix(name, ".json")) == ".hcl" && !strings.Contains(name, terragrunt.CacheDir) {
				names = append(names, u.absolutePath(name))
			}
		}
	}
	return slices.ContainsFunc(names, func(name string) bool {
		if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
			return !errors.Is(err, fs.ErrNotExist)
		}
		text, err := os.ReadFile(name)
		return err != nil || leadsToDependency().Match(text)
	})
}

// inEffect returns a copy of a dependency block for each upstream that it may have pointed to in this run. Terragrunt
// reads the outputs of every enabled block, so a candidate whose outputs it has not read was not selected.
func (u *Unit) inEffect(d terragrunt.Dependency, given Outputs) (all []terragrunt.Dependency) {
	isAlternative := d.Optional || d.Dir == "" && d.Enabled == terragrunt.Yes
	if !isAlternative || d.SkipOutputs != terragrunt.No || len(d.Patterns) > 0 || len(possibleDirs(d)) == 0 {
		return []terragrunt.Dependency{d}
	}
	for _, dir := range possibleDirs(d) {
		selected := d
		selected.Dir, selected.Enabled = dir, terragrunt.Yes
		_, read := given[dir]
		// Terragrunt may use the mocks of an excluded unit without calling the tool.
		if other := u.upstreamUnits()[dir]; read || other == nil || other.Exclusion.If != terragrunt.No {
			all = append(all, selected)
		}
	}
	if len(all) == 0 && !d.Optional {
		return []terragrunt.Dependency{d}
	}
	return all
}
