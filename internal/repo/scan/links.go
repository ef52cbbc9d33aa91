package scan

import (
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// linkedPaths returns the targets of links in a stack's and its modules' directories, and the intermediate
// links. Files read through them are part of the stack, and only the tool knows which are read
// (docs/concepts/scan.md#watched-files).
func (s *scanner) linkedPaths(d *directory, modules []*directory) []string {
	var work []string
	for _, name := range s.linksIn(d.path) {
		if s.owningStack(name) == d.path {
			work = append(work, name)
		}
	}
	for _, m := range modules {
		work = append(work, s.linksIn(m.path)...)
	}
	var all []string
	seen := map[string]bool{}
	for len(work) > 0 {
		link := work[0]
		work = work[1:]
		if seen[link] {
			continue
		}
		seen[link] = true
		real, via, err := s.resolveLinks(link)
		if err != nil || s.configured[real] {
			continue
		}
		all = append(append(all, via...), real)
		work = append(work, s.linksIn(real)...)
	}
	return all
}

// linksIn returns the symlinks in a directory, recursively.
func (t *tree) linksIn(dir string) []string {
	if dir == "." {
		return t.links
	}
	from, _ := slices.BinarySearch(t.links, dir+"/")
	to, _ := slices.BinarySearch(t.links, dir+"0") // "0" is the byte after "/", so this ends the range of paths below dir
	return t.links[from:to]
}

// markConfiguredDirs records the directories that contain configuration at any depth. A symbolic link to such a
// directory is assumed to be for calling modules, so a stack watches only the modules that it calls and not the link's
// whole target.
func (t *tree) markConfiguredDirs() {
	for dir, names := range t.dirs {
		if !slices.ContainsFunc(names, tfconfig.IsConfiguration) {
			continue
		}
		for ; !t.configured[dir]; dir = path.Dir(dir) {
			t.configured[dir] = true
		}
	}
}
