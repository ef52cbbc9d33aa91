package scan

import (
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// watchInputs adds the files that a stack reads and those that its settings
// list (docs/scan.md#watched-files).
func (s *scanner) watchInputs(st *stack.Stack, sc scope, e settings.Effective, b *building) {
	sc.visitSites()
	w := watcher{s.tree, st, map[[2]string]bool{}}
	for in := range sc.run.files.inputs {
		name, inside := sc.run.files.inTree(in.Path)
		switch {
		case in.unknown:
			b.warn(stack.UnknownFile, in.Position+": cannot determine which file is read; list it under watch")
		case in.outside:
			b.warn(stack.OutsideFile, in.Position+": reads a file outside the root, whose changes are not detected; move the file or assize.yaml")
		case inside:
			w.add(name, in.Pattern)
		}
	}
	if opaque := sc.run.files.opaque; len(opaque) > 0 && len(e.Watch) == 0 {
		st.OpaqueRead = position(opaque[0])
	}
	for _, glob := range e.Watch {
		w.add(stack.SplitGlob(glob))
	}
	for _, file := range optionFiles(e.Env) {
		if name, inside := sc.run.files.inTree(file); inside {
			w.add(name, "")
		}
	}
	s.watchImplied(w)
	for _, m := range sc.run.files.mentioned {
		real, via, err := s.resolve(m.name)
		if err != nil || s.owner(real) == st.Key.Path || stack.IsStateFile(real) || m.kind == passedSite && w.explains(m.name) {
			continue
		}
		st.WatchPaths = append(append(st.WatchPaths, via...), real)
	}
	st.WatchPaths, st.WatchGlobs = sortedSet(st.WatchPaths), sortedSet(st.WatchGlobs)
	st.Inputs = slices.DeleteFunc(sortedSet(st.Inputs), func(name string) bool { return matches(st.WatchGlobs, name) })
}

type watcher struct {
	tree *tree
	st   *stack.Stack
	seen map[[2]string]bool
}

// add watches a path, or a pattern below it, and the targets of the links involved.
func (w watcher) add(name, pattern string) {
	if w.seen[[2]string{name, pattern}] {
		return
	}
	w.seen[[2]string{name, pattern}] = true
	real, via, err := w.tree.resolve(name)
	if err != nil {
		real = name
	}
	w.st.Inputs = append(w.st.Inputs, via...)
	glob := path.Join(settings.QuoteGlob(real), pattern)
	if pattern == "" || !doublestar.ValidatePattern(glob) {
		w.st.Inputs, pattern = append(w.st.Inputs, real), ""
	} else {
		w.st.WatchGlobs = append(w.st.WatchGlobs, glob)
	}
	for _, link := range w.tree.linksIn(real) {
		target, _, _ := w.tree.resolve(link)
		if pattern == "" || doublestar.MatchUnvalidated(glob, link) {
			w.add(link, "")
		} else if _, isDir := w.tree.dirs[target]; isDir && path.Dir(pattern) != "." {
			w.add(link, "**/"+path.Base(pattern))
		}
	}
}

// explains reports whether a path in a local or variable has a known use: it leads
// to configuration, or to a file that is read, or is an alternative to such a file.
func (w watcher) explains(name string) bool {
	for input := range w.seen {
		sibling := path.Dir(input[0]) == path.Dir(name) && path.Ext(name) != "" && path.Ext(input[0]) == path.Ext(name)
		if sibling || strings.HasPrefix(input[0]+"/", name+"/") {
			return true
		}
	}
	return w.tree.configured[name]
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
