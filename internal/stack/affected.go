package stack

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Changes holds the differences from the base and the explicitly requested stacks. All paths are
// slash-separated and relative to the root.
type Changes struct {
	Paths   []string // added, modified or deleted: files, or directories such as submodules
	Renamed []Rename // a rename's old and new path also count as changed paths
	Copies  []string // sorted paths whose renames prove nothing, because other files have the same content
	// Deleted lists the base's stacks that are gone; it may also list all of the base's stacks. If only a directory is
	// known, its key is the bare path.
	Deleted []Key
	Ignore  func(string) bool // reports paths that affect nothing; may be nil

	Directories []string         // those of Paths that are directories, such as submodules
	Settings    map[Key][]string // for each stack, the names of its effective settings that changed
	Former      []Stack          // the stacks as they were at the base commit, if their state may have moved

	Committed bool // the paths differ between commits, not in a work tree

	Requested []Key // stacks of this repository
	All       bool  // every stack is requested

	Only bool // leave out the stacks that depend on affected ones

	// ReadsDeletedStates is set if the caller finds out whether deleted stacks still have resources, so that no warning
	// has to guess.
	ReadsDeletedStates bool

	// Readdressed maps each deleted directory to a new directory whose code differs only in the backend block.
	Readdressed map[string]string
}

// A Rename is a renamed file or directory.
type Rename struct{ From, To string }

// Affected returns the stacks that a change affects, with their reasons and waves
// (docs/concepts/stacks.md#affected-stacks). It fails if a requested stack does not exist.
func Affected(g Graph, c Changes) (api.Affected, error) {
	s := search{g: g, via: make([][]api.Via, len(g.keys)), moved: make([]bool, len(g.keys))}
	s.includeChanged(c.CountedPaths())
	s.readInputs(c)
	s.readStateFiles(c)
	for i, st := range g.stacks {
		for _, key := range c.Settings[st.Key] {
			s.include(i, api.ReasonSettings, key)
		}
	}
	orphans := s.includeOrphanedReaders(c.Former)
	removed := s.removedStacks(c)
	if !c.Only {
		s.propagateToDependents()
	}
	if err := s.includeRequested(c); err != nil {
		return api.Affected{}, err
	}
	out := s.buildResult()
	out.Removed = removed
	var keys []Key
	for i, st := range g.stacks {
		if len(s.via[i]) > 0 {
			keys = append(keys, st.Key)
		}
	}
	relevant := g.Warnings(keys, c.CountedPaths())
	out.Warnings = sortedTexts(slices.Concat(problem.Messages(g.ListRemovalNotices(removed, c)), groupWarnings(orphans), relevant))
	return out, nil
}

// CountedPaths returns the changed paths that are not ignored, sorted; never nil.
func (c Changes) CountedPaths() []string {
	paths := append([]string{}, c.Paths...)
	for _, r := range c.Renamed {
		paths = append(paths, r.From, r.To)
	}
	for i, p := range paths {
		paths[i] = strings.TrimSuffix(strings.TrimPrefix(p, "./"), "/")
	}
	paths = slices.DeleteFunc(paths, func(p string) bool {
		inside := slices.ContainsFunc(strings.Split(p, "/"), isWorkingCopy)
		return p == "" || inside || c.Ignore != nil && c.Ignore(p)
	})
	slices.Sort(paths)
	return slices.Compact(paths)
}

// isWorkingCopy reports whether a directory of that name holds what init downloads or Terragrunt copies.
func isWorkingCopy(name string) bool {
	return name == ".terraform" || name == ".terragrunt-cache" || name == ".terragrunt-stack"
}

// A search collects the reasons why each node is affected.
type search struct {
	g     Graph
	via   [][]api.Via
	moved []bool // for each node, whether a change affects it directly; its dependents are added later
}

func (s *search) include(i int, reason api.Reason, from string) {
	s.via[i] = append(s.via[i], api.Via{Reason: reason, From: from})
	s.moved[i] = reason != api.ReasonRequested || s.moved[i]
}

// includeChanged adds the stacks that own, watch or call the changed paths.
func (s *search) includeChanged(paths []string) {
	var stackDirs, moduleDirs, watched sortedPaths
	for dir := range s.g.byPath {
		stackDirs = append(stackDirs, dir)
	}
	for _, m := range s.g.modules.shapes {
		if m.Kind == string(LocalModule) { // other kinds of module are not in this repository
			moduleDirs = append(moduleDirs, m.Key)
		}
	}
	watchers := map[string][]int{}
	for i, st := range s.g.stacks {
		for _, p := range st.WatchPaths {
			watchers[p] = append(watchers[p], i)
		}
	}
	for p := range watchers {
		watched = append(watched, p)
	}
	slices.Sort(stackDirs)
	slices.Sort(moduleDirs)
	slices.Sort(watched)

	modules := map[int]bool{}
	for _, p := range paths {
		for _, dir := range stackDirs.ownersOf(p) {
			for _, i := range s.g.byPath[dir] {
				if !s.g.isOtherInstancesFile(i, p) {
					s.include(i, api.ReasonChanged, p)
				}
			}
		}
		for _, dir := range moduleDirs.ownersOf(p) {
			modules[s.g.modules.byKey[dir]] = true
		}
		if dir, ok := attributesScope(p); ok {
			for _, module := range moduleDirs.dirsUnder(dir) {
				modules[s.g.modules.byKey[module]] = true
			}
			s.readBelow(dir, p)
		}
		for _, w := range append(watched.dirsUnder(p), ancestorsOf(p)...) {
			for _, i := range watchers[w] {
				s.include(i, api.ReasonWatchPath, p)
			}
		}
	}
	s.useModules(modules)
}

// ancestorsOf returns a path and all its ancestors except the root.
func ancestorsOf(p string) []string {
	all := []string{p}
	for i := strings.LastIndexByte(p, '/'); i > 0; i = strings.LastIndexByte(p, '/') {
		p = p[:i]
		all = append(all, p)
	}
	return all
}

// sortedPaths is a sorted list of paths, which can be searched by binary search.
type sortedPaths []string

// ownersOf returns the directories that a changed path belongs to: the deepest one that contains it and,
// if it is a directory, all those inside it.
func (d sortedPaths) ownersOf(path string) []string {
	dirs := d.dirsUnder(path)
	for at := path; ; {
		if _, ok := slices.BinarySearch(d, at); ok {
			return append(dirs, at)
		}
		i := strings.LastIndexByte(at, '/')
		if i < 0 {
			break
		}
		at = at[:i]
	}
	if _, ok := slices.BinarySearch(d, "."); ok && path != "." {
		dirs = append(dirs, ".")
	}
	return dirs
}

// dirsUnder returns the directories below a directory, comparing whole path elements: foo is not
// inside of foobar.
func (d sortedPaths) dirsUnder(dir string) []string {
	if dir == "." {
		return slices.Clone(d)
	}
	from, _ := slices.BinarySearch(d, dir+"/")
	to, _ := slices.BinarySearch(d, dir+"0") // "0" is the byte after "/", so this ends the range of paths below dir
	return slices.Clone(d[from:to])
}

// useModules marks as affected the stacks that use the changed modules, directly or indirectly. If a call leads to
// several changed modules, the reason names only the nearest; otherwise a large change would name every module for
// every stack.
func (s *search) useModules(changed map[int]bool) {
	m := s.g.modules
	origin := make([]int, len(m.shapes))
	var work []int
	for i := range m.shapes {
		origin[i] = none
		if changed[i] {
			origin[i] = i
			work = append(work, i)
		}
	}
	for next := 0; next < len(work); next++ {
		for _, i := range m.callers[work[next]] {
			if origin[i] == none {
				origin[i] = origin[work[next]]
				work = append(work, i)
			}
		}
	}
	for _, i := range work {
		for _, user := range m.users[i] {
			s.include(user, api.ReasonModule, m.shapes[origin[i]].Key)
		}
	}
}

// propagateToDependents adds the dependents of affected nodes, once for each edge, so that the reason is that
// of the edge (docs/concepts/stacks.md#affected-stacks).
func (s *search) propagateToDependents() {
	var from []int
	for i, moved := range s.moved {
		if moved {
			from = append(from, i)
		}
	}
	s.moved = transitiveClosure(len(s.moved), from, func(i int) []int { return slices.Concat(s.g.neededBy[i], s.g.possible[i]) })
	for i := range s.moved {
		for _, reader := range s.g.possible[i] {
			if s.moved[i] {
				s.include(reader, api.ReasonReadsState, s.g.keys[i])
			}
		}
		for _, n := range s.g.needs[i] {
			if s.moved[n.to] {
				s.include(i, edgeReason(n.kind), s.g.keys[n.to])
			}
		}
	}
}

// edgeReason returns the reason for a stack that is affected through a dependency.
func edgeReason(kind api.EdgeKind) api.Reason {
	if kind == api.ReadsState {
		return api.ReasonReadsState
	}
	return api.ReasonDependent
}

func (s *search) includeRequested(c Changes) error {
	for _, k := range c.Requested {
		i, ok := s.g.byKey[k.String()]
		if !ok || i >= len(s.g.stacks) {
			return problem.New(api.NotFound, "stack %s not found", k).WithHint("list the stacks with assize stacks")
		}
		s.include(i, api.ReasonRequested, k.String())
	}
	if c.All {
		for i := range s.g.stacks {
			s.include(i, api.ReasonRequested, "*")
		}
	}
	return nil
}

func (s *search) buildResult() api.Affected {
	rank := map[api.Reason]int{}
	for i, r := range api.Reasons() {
		rank[r] = i
	}
	in := make([]bool, len(s.g.keys))
	for i := range s.g.stacks {
		in[i] = len(s.via[i]) > 0
	}
	wave, blocked := s.g.waveNumbers(in), s.g.blockedNodes(in)
	out := api.Affected{Stacks: []api.AffectedStack{}, Waves: s.g.waveKeys(wave, in)}
	for i := range s.g.stacks {
		if !in[i] {
			continue
		}
		if cycle := blocked[i]; cycle != "" {
			out.Blocked = append(out.Blocked, api.BlockedStack{Key: s.g.keys[i], Reason: cycle})
			continue
		}
		via := s.via[i]
		slices.SortFunc(via, func(a, b api.Via) int {
			return cmp.Or(cmp.Compare(rank[a.Reason], rank[b.Reason]), strings.Compare(a.From, b.From))
		})
		st := api.AffectedStack{Key: s.g.keys[i], Wave: wave[i], Via: slices.Compact(via)}
		for _, v := range st.Via {
			if !slices.Contains(st.Reasons, v.Reason) {
				st.Reasons = append(st.Reasons, v.Reason)
			}
		}
		out.Stacks = append(out.Stacks, st)
	}
	return out
}
