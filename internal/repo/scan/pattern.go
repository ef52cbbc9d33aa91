package scan

import (
	"maps"
	"path"
	"slices"
	"strconv"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// FolderPatternError is the error for a pattern that matches only a folder above the
// given stack. setting says where the pattern is written.
func FolderPatternError(setting, pattern, fixed, stackDir string) *problem.Error {
	return problem.New(api.Invalid, "%s: %q matches a folder but not the stacks below it, such as %s; write %q", setting, pattern, quotePath(stackDir), fixed).
		WithHint("a pattern must match a stack's own directory; only ** crosses directories")
}

// checkPatterns reports the discover and exclude patterns that miss the stacks below
// the folders they match (docs/concepts/scan.md#stack-discovery).
func (s *scanner) checkPatterns() {
	if len(s.Discover)+len(s.Exclude) == 0 {
		return
	}
	configured := slices.DeleteFunc(slices.Sorted(maps.Keys(s.dirs)), func(dir string) bool {
		return !slices.ContainsFunc(s.dirs[dir], func(name string) bool { return tfconfig.IsConfiguration(name) || path.Ext(name) == ".cue" })
	})
	configured = slices.AppendSeq(configured, maps.Keys(s.units))
	configured = sortedSet(slices.AppendSeq(configured, maps.Keys(s.generates)))
	// check reports whether the pattern matches a directory that has configuration, or a folder above one. If it
	// matches only folders, and missed is true for a directory below them, check also records an error.
	check := func(setting, pattern string, missed func(dir string) bool) bool {
		if slices.ContainsFunc(configured, func(dir string) bool { return doublestar.MatchUnvalidated(pattern, dir) }) {
			return true
		}
		fixed, found := path.Join(pattern, "**"), false
		for _, dir := range configured {
			if !doublestar.MatchUnvalidated(fixed, dir) {
				continue
			}
			found = true
			if missed(dir) {
				s.problems = append(s.problems, FolderPatternError(setting, pattern, fixed, dir))
				break
			}
		}
		return found
	}
	for _, pattern := range s.Exclude {
		check("stacks.exclude", pattern, func(dir string) bool { return slices.Contains(s.stacks, dir) })
	}
	for _, pattern := range s.Discover {
		undiscovered := func(dir string) bool {
			return s.summary.LeftOut[dir].Reason == reasonUndiscovered || s.skipReason(dir) == reasonUndiscovered && !matchesAnyGlob(s.Include, dir) && Inspect(s.files, dir, s.Tool).Deployable
		}
		if !check("stacks.discover", pattern, undiscovered) {
			s.addWarning(stack.Cause{}, "", "stacks.discover: "+strconv.Quote(pattern)+" matches no directory with configuration")
		}
	}
}
