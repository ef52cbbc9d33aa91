package stack

import (
	"slices"
)

// footprintMax limits the paths of a [Footprint], because it is stored.
const footprintMax = 2000

// A Footprint holds the paths that matter to a change. Two changes whose footprints do not overlap have
// the same effect in either order. A nil footprint overlaps all others.
type Footprint struct {
	Changed []string `json:"changed"`
	Read    []string `json:"read"` // files and directories of the affected stacks and their dependencies

	// Commits are the change's own commits. If another change shares some of them, merging it alters the base that this
	// change is compared with.
	Commits []string `json:"commits,omitempty"`
}

// Footprint returns the footprint of a change that edits paths and affects the stacks with the given keys, or nil if
// the footprint is too large.
func (g Graph) Footprint(paths []string, keys []Key) *Footprint {
	f := &Footprint{}
	var calls []Call
	for _, k := range slices.Concat(keys, g.Dependencies(keys...)) {
		s, _ := g.Stack(k)
		f.Read = append(f.Read, s.listReadPaths()...)
		calls = append(calls, s.Calls...)
	}
	f.Read = append(f.Read, g.listLocalModules(calls)...)
	slices.Sort(f.Read)
	f.Read = slices.Compact(f.Read)

	return f.WithChanges(paths)
}

// WithChanges returns a copy of f with further changed paths, or nil if the copy would have too many paths.
func (f *Footprint) WithChanges(paths []string) *Footprint {
	changed := slices.Clone(f.Changed)
	for _, name := range paths {
		if dir, ok := attributesScope(name); ok {
			name = dir
		}
		changed = append(changed, name)
	}
	if len(changed)+len(f.Read) > footprintMax {
		return nil
	}
	slices.Sort(changed)
	return &Footprint{Changed: slices.Compact(changed), Read: f.Read, Commits: f.Commits}
}

func (s Stack) listReadPaths() []string {
	paths := slices.Concat([]string{s.Key.Path}, s.WatchPaths, s.Inputs, s.Implied, s.Mentioned, s.MayDependOn)
	for _, glob := range s.WatchGlobs {
		dir, _ := SplitGlob(glob)
		paths = append(paths, dir)
	}
	return paths
}

// listLocalModules returns the directories of the local modules that the given module calls reach, directly or
// indirectly.
func (g Graph) listLocalModules(calls []Call) (dirs []string) {
	m := g.modules
	var direct []int
	for _, call := range calls {
		if i, known := m.byKey[call.Key]; known {
			direct = append(direct, i)
		}
	}
	for i, reached := range transitiveClosure(len(m.shapes), direct, func(i int) []int { return m.calls[i] }) {
		if reached && m.shapes[i].Kind == string(LocalModule) {
			dirs = append(dirs, m.shapes[i].Key)
		}
	}
	return dirs
}

// Overlaps reports whether the changes share a commit, or one edits a path that the other edits or reads.
func (f *Footprint) Overlaps(other *Footprint) bool {
	if f == nil || other == nil {
		return true
	}
	sharesCommit := slices.ContainsFunc(f.Commits, func(commit string) bool { return slices.Contains(other.Commits, commit) })
	return sharesCommit || f.edits(other.Changed) || f.edits(other.Read) || other.edits(f.Read)
}

// EditsOwnInput reports whether the change edits a file that its own stacks read. Only the files that the given
// function matches count.
func (f *Footprint) EditsOwnInput(matches func(name string) bool) bool {
	if f == nil {
		return true
	}
	matching := Footprint{Changed: slices.DeleteFunc(slices.Clone(f.Changed), func(name string) bool { return !matches(name) })}
	return matching.edits(f.Read)
}

func (f *Footprint) edits(paths []string) bool {
	sorted := sortedPaths(slices.Sorted(slices.Values(paths)))
	return slices.ContainsFunc(f.Changed, func(name string) bool { return len(sorted.ownersOf(name)) > 0 })
}
