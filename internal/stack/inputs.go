package stack

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
)

// SplitGlob returns the literal path that a glob starts with and the pattern
// below it, which is "" if the glob is a plain path.
func SplitGlob(glob string) (name, pattern string) {
	name, pattern = doublestar.SplitPattern(glob)
	if !strings.ContainsAny(pattern, `*?[{\`) {
		return path.Join(name, pattern), ""
	}
	return name, pattern
}

// IsStateFile reports whether the local backend writes a file of that name.
func IsStateFile(name string) bool {
	return strings.HasSuffix(name, ".tfstate") || strings.HasSuffix(name, ".tfstate.backup") || strings.HasSuffix(name, ".tfstate.lock.info")
}

// HooksDir holds the hooks of every stack.
const HooksDir = ".assize/hooks"

// RunsAfterPlan reports whether a file is a hook that runs too late to change a plan.
func RunsAfterPlan(name string) bool {
	return path.Dir(name) == HooksDir && slices.Contains([]string{"post-plan.sh", "pre-apply.sh", "post-apply.sh"}, path.Base(name))
}

// documents matches the files that stacks.ignore hides by default.
const documents = "**/{*.md,README,README.adoc,README.rst,README.txt}"

// readInputs marks as affected the stacks that read a changed path. Ignore patterns do not apply: a Markdown template
// is as much an input as any other file.
func (s *search) readInputs(c Changes) {
	readers := map[string]map[string][]int{} // by literal path, then by glob
	add := func(name, glob string, i int) {
		if readers[name] == nil {
			readers[name] = map[string][]int{}
		}
		readers[name][glob] = append(readers[name][glob], i)
	}
	owned := map[api.Via][]int{}
	for i, st := range s.g.stacks {
		for _, name := range slices.Concat(st.Inputs, st.Implied) {
			add(name, "", i)
		}
		for _, glob := range st.WatchGlobs {
			name, _ := SplitGlob(glob)
			add(name, glob, i)
		}
		for _, name := range st.Mentioned {
			add(name, documents, i)
		}
		for _, via := range s.via[i] {
			owned[via] = append(owned[via], i)
		}
	}
	names := sortedPaths(slices.Sorted(maps.Keys(readers)))
	c.Ignore = IsStateFile
	for _, p := range c.CountedPaths() {
		parents := ancestorsOf(p)
		for _, name := range slices.Concat(names.dirsUnder(p), parents, []string{"."}) {
			if name == HooksDir && RunsAfterPlan(p) {
				continue
			}
			for glob, stacks := range readers[name] {
				matches := func(p string) bool { return doublestar.MatchUnvalidated(glob, p) }
				if glob == documents && !matches(p) {
					continue
				}
				// A changed submodule or symbolic link is reported as a single path, so it counts as a match if the
				// whole glob lies inside it.
				if glob != "" && !strings.HasPrefix(name+"/", p+"/") && !slices.ContainsFunc(parents, matches) && !slices.Contains(c.Directories, p) {
					continue
				}
				for _, i := range stacks {
					if !slices.Contains(owned[api.Via{Reason: api.ReasonChanged, From: p}], i) {
						s.include(i, api.ReasonWatchPath, p)
					}
				}
			}
		}
	}
}

// isOtherInstancesFile reports whether a file in a stack's directory is given only to its other instances.
// [search.readInputs] still finds a configuration that reads it.
func (g Graph) isOtherInstancesFile(i int, name string) bool {
	st := g.stacks[i]
	if len(st.InstanceFiles) == 0 || slices.Contains(st.InstanceFiles, name) {
		return false
	}
	mentioned := slices.ContainsFunc(st.Mentioned, func(dir string) bool { return dir == "." || strings.HasPrefix(name+"/", dir+"/") })
	return !mentioned && slices.ContainsFunc(g.byPath[st.Key.Path], func(other int) bool { return slices.Contains(g.stacks[other].InstanceFiles, name) })
}

// watchPaths returns the watched paths and the inputs outside the stack's directory.
func (s Stack) watchPaths() []string {
	all := slices.Clone(s.WatchPaths)
	for _, name := range s.Inputs {
		if s.Key.Path != "." && !strings.HasPrefix(name, s.Key.Path+"/") {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// attributesScope returns the directory of a .gitattributes file, which decides the line
// endings and filters of every file below it.
func attributesScope(name string) (dir string, ok bool) {
	return path.Dir(name), path.Base(name) == ".gitattributes"
}

// readBelow marks as affected the stacks that are in dir or read files in dir. It records the path changed as the
// reason.
func (s *search) readBelow(dir, changed string) {
	below := func(name string) bool { return dir == "." || strings.HasPrefix(name+"/", dir+"/") }
	overlaps := func(glob string) bool {
		name, _ := SplitGlob(glob)
		return below(name) || name == "." || strings.HasPrefix(dir, name+"/")
	}
	for i, st := range s.g.stacks {
		reads := below(st.Key.Path) || slices.ContainsFunc(slices.Concat(st.WatchPaths, st.Inputs, st.WatchGlobs), overlaps)
		if reads && !slices.Contains(s.via[i], api.Via{Reason: api.ReasonChanged, From: changed}) {
			s.include(i, api.ReasonWatchPath, changed)
		}
	}
}

// Written returns globs of the files that plans and applies of the graph's stacks write.
func (g Graph) Written() (globs []string) {
	for _, s := range g.stacks {
		globs = append(globs, s.Written...)
	}
	return globs
}
