package scan

import (
	"io/fs"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/stack"
)

// MayBeStacks returns those of dirs that would be stacks of the tree, or broken, if no
// stack called them as modules; sorted. It reads only them, their parents and their modules.
func MayBeStacks(files fs.FS, o Options, dirs []string) ([]string, error) {
	only := map[string]bool{".": true}
	for _, dir := range dirs {
		for ; !only[dir]; dir = path.Dir(dir) {
			only[dir] = true
		}
	}
	s, err := newScanner(files, o, only)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(sortedSet(slices.Clone(dirs)), func(dir string) bool {
		_, walked := s.dirs[dir]
		return !walked || s.isExcluded(dir) || !matchesAnyGlob(s.Include, dir) && !s.isCandidate(s.readOnce(dir)) && !s.callsItself(dir)
	}), nil
}

// linkedDirectories returns the directories whose configuration can change through a link.
func (t *tree) linkedDirectories() (dirs []string) {
	for _, link := range t.links {
		if isStackFile(path.Base(link)) {
			dirs = append(dirs, path.Dir(link))
		}
	}
	return sortedSet(dirs)
}

// StacksIn builds the stacks of the given directories without reading the rest
// of the tree. It also returns the directories that could not be read.
func StacksIn(files fs.FS, o Options, dirs []string) (stacks []stack.Stack, broken []string, err error) {
	s, err := newScanner(files, o, nil)
	if err != nil {
		return nil, nil, err
	}
	s.loadUnits(append([]string{}, dirs...))
	s.chooseUnits()
	for _, dir := range s.unitModules() {
		s.readOnce(dir)
	}
	for _, dir := range dirs {
		if u := s.units[dir]; u == nil && len(s.dirs[dir]) == 0 || u != nil && !u.isStack {
			continue
		}
		s.readOnce(dir) // a backend cannot depend on modules, so the directory's modules are not read
		b := s.buildStacks(dir)
		stacks = append(stacks, b.stacks...)
		if len(b.problems) > 0 {
			broken = append(broken, dir)
		}
	}
	return stacks, broken, nil
}

// readOnce reads a directory, unless it has been read already.
func (s *scanner) readOnce(dir string) *directory {
	at := reading{dir, s.Tool}
	if s.read[at] == nil {
		s.read[at] = s.readDirectory(dir, s.Tool, s.Cache)
		s.resolveCalls(s.read[at])
	}
	return s.read[at]
}

// callsItself reports whether dir calls itself through any modules.
func (s *scanner) callsItself(dir string) bool {
	next, seen := s.readOnce(dir).calledModules(), map[string]bool{}
	for len(next) > 0 {
		callee := next[0]
		next = next[1:]
		if callee == dir {
			return true
		}
		if !seen[callee] {
			seen[callee] = true
			next = append(next, s.readOnce(callee).calledModules()...)
		}
	}
	return false
}
