package scan

import (
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// watchInputs adds the files that a stack reads and those that its settings
// list (docs/concepts/scan.md#watched-files).
func (s *scanner) watchInputs(st *stack.Stack, evaluate func() scope, given *assignment, e settings.Effective, b *stackBuild) {
	w := watcher{s.tree, st, map[[2]string]bool{}}
	passes := s.visitInputs(evaluate, given)
	for _, p := range passes {
		w.addReads(p, b)
		for in := range p.files.inputs {
			st.UnknownPaths = st.UnknownPaths || in.unknown && len(e.Watch) == 0
		}
		st.MayReadFiles = st.MayReadFiles || p.files.mentionsUnknown && !p.speculative && len(e.Watch) == 0
	}
	files := passes[0].files
	if len(files.opaque) > 0 && len(e.Watch) == 0 {
		st.OpaqueRead = formatPosition(files.opaque[0])
	}
	for _, glob := range e.Watch {
		w.addPath(stack.SplitGlob(glob))
	}
	for _, file := range slices.Concat(optionFiles(e.Env), s.External.VarFiles, s.External.Files) {
		if name, inside := files.inTree(file); inside {
			w.addPath(name, "")
		}
	}
	s.watchImplied(w)
	for _, text := range given.listPaths() {
		files.recordMentions(text, assignedSite)
	}
	for _, p := range passes {
		s.watchMentions(w, p.files)
	}
	st.WatchPaths, st.WatchGlobs, st.Mentioned = sortedSet(st.WatchPaths), sortedSet(st.WatchGlobs), sortedSet(st.Mentioned)
	st.Inputs = slices.DeleteFunc(sortedSet(st.Inputs), func(name string) bool { return matchesAnyGlob(st.WatchGlobs, name) })
}

// noteInstanceFiles records in st.InstanceFiles the files that the settings give to one instance of a stack, and its
// automatic var files. It records nothing unless the scan knows every file that the instance reads.
func (s *scanner) noteInstanceFiles(st *stack.Stack, d *directory, given []file, b *stackBuild) {
	unknown := slices.ContainsFunc(b.warnings, func(w stack.Warning) bool { return w.Cause == stack.UnknownFile })
	if st.Key.Instance == "" || unknown || st.OpaqueRead != "" || s.External.Unknown {
		return
	}
	automatic := slices.DeleteFunc(slices.Clone(d.extra), func(f file) bool { return !tfconfig.IsAutoVarFile(path.Base(f.name)) })
	for _, f := range slices.Concat(given, automatic) {
		st.InstanceFiles = append(append(st.InstanceFiles, f.name), f.also...)
	}
}

// An inputPass holds the files that a stack reads for one choice of variable values.
type inputPass struct {
	files       *fileAccess
	speculative bool // The pass tries variable values that may never be used, so it must not cause warnings.
}

// visitInputs finds the files that a stack reads, using the variable values in the repository. If it can make a
// difference, it evaluates the stack again with externally set variables unknown, and with defaults unknown. The
// command that selects stacks may not see the variable values of the command that plans them.
func (s *scanner) visitInputs(evaluate func() scope, given *assignment) []inputPass {
	replaced := false
	visit := func(hideReplaced bool) *fileAccess {
		sc := evaluate()
		sc.run.variable = func(name string, declaration map[string]hcl.Expression) cty.Value {
			external := s.setExternally(sc.run.files, name)
			replaced = replaced || external
			if external && hideReplaced {
				return cty.DynamicVal
			}
			return given.rootValue(name, declaration)
		}
		sc.visitSites()
		return sc.run.files
	}
	given.usedDefault = false
	passes := []inputPass{{files: visit(false)}}
	if replaced {
		passes = append(passes, inputPass{files: visit(true)})
	}
	if given.usedDefault {
		given.noDefaults = true
		passes = append(passes, inputPass{files: visit(true), speculative: true})
		given.noDefaults = false
	}
	return passes
}

func (w watcher) addReads(p inputPass, b *stackBuild) {
	for in := range p.files.inputs {
		name, inside := p.files.inTree(in.Path)
		switch {
		case p.speculative && (in.unknown || in.outside):
		case in.unknown:
			b.addWarnings(stack.UnknownFile, in.Position+": cannot determine which file is read; list it under watch")
		case in.outside:
			b.addWarnings(stack.OutsideFile, in.Position+": reads a file outside the root, whose changes are not detected; move the file or assize.yaml")
		case inside:
			w.addPath(name, in.Pattern)
		}
	}
}

// watchMentions adds the paths that arguments name (docs/concepts/scan.md#indirect-reads).
func (s *scanner) watchMentions(w watcher, files *fileAccess) {
	w.st.Written = sortedSet(append(w.st.Written, files.written...))
	for _, m := range files.mentioned {
		real, via, err := s.resolveLinks(m.name)
		if err != nil || stack.IsStateFile(real) || !w.isIndirectRead(m) {
			continue
		}
		w.st.Mentioned = append(w.st.Mentioned, real)
		if m.kind != nearbySite && s.owningStack(real) != w.st.Key.Path {
			w.st.WatchPaths = append(append(w.st.WatchPaths, via...), real)
		}
	}
}

type watcher struct {
	tree *tree
	st   *stack.Stack
	seen map[[2]string]bool
}

// addPath watches a path, or a pattern below it, and the targets of the links involved.
func (w watcher) addPath(name, pattern string) {
	if w.seen[[2]string{name, pattern}] {
		return
	}
	w.seen[[2]string{name, pattern}] = true
	real, via, err := w.tree.resolveLinks(name)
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
		target, _, _ := w.tree.resolveLinks(link)
		if pattern == "" || doublestar.MatchUnvalidated(glob, link) {
			w.addPath(link, "")
		} else if _, isDir := w.tree.dirs[target]; isDir && path.Dir(pattern) != "." {
			w.addPath(link, "**/"+path.Base(pattern))
		}
	}
}

// isIndirectRead reports whether a path that an argument mentions counts as an input of the stack. A change to such a
// path affects the stack and invalidates its saved plan.
func (w watcher) isIndirectRead(m mention) bool {
	isPassed := m.kind == passedSite || m.kind == assignedSite
	return !stack.IsStateFile(m.name) && (!isPassed || !w.explainsPath(m))
}

// explainsPath reports whether a path that appears in a local value or a variable is already accounted for. That is so
// if the path leads to configuration or to a file that the stack reads. It is also so if the path has the same
// directory and extension as such a file, unless the repository assigns the path to a variable.
func (w watcher) explainsPath(m mention) bool {
	name := m.name
	for input := range w.seen {
		sibling := path.Dir(input[0]) == path.Dir(name) && path.Ext(name) != "" && path.Ext(input[0]) == path.Ext(name)
		if sibling && m.kind == passedSite || strings.HasPrefix(input[0]+"/", name+"/") {
			return true
		}
	}
	return w.tree.configured[name]
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
