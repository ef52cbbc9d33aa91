package repo

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An unreadableDirectory has errors, or calls a module that has. Its inputs are estimated
// from its text, and the estimate errs towards too many (docs/reference/pull-requests.md#broken-directories).
type unreadableDirectory struct {
	problems    []*problem.Error
	paths       []string        // the paths that the directory or its modules name
	modules     []string        // the paths that are a module's source
	words       map[string]bool // the words in the files of the directory and its modules
	readsStates bool
	unknown     bool // a file that the directory includes cannot be read
}

// IncludeUnreadable adds a placeholder stack to the graph for each directory that could not be read, so that a change
// can affect it and other stacks keep their order. If base has stacks in such a directory, they serve as the
// placeholders.
func (r *Repository) IncludeUnreadable(base *Repository) error {
	if len(r.Scan.Faults) == 0 {
		return nil
	}
	files, err := scan.Checkout(r.Config.Root)
	if err != nil {
		return err
	}
	r.unreadable = map[string]*unreadableDirectory{}
	for _, dir := range slices.Sorted(maps.Keys(r.Scan.Faults)) {
		isModule := slices.ContainsFunc(r.Scan.Modules, func(m stack.Module) bool { return m.Path == dir })
		isStack := len(r.Graph.In(dir)) > 0
		if !isStack && isModule && !slices.Contains(r.Scan.Broken, dir) && r.isCalled(dir) {
			continue // the stacks that call this module already report its errors
		}
		r.unreadable[dir] = &unreadableDirectory{problems: r.Scan.Faults[dir], words: map[string]bool{}}
		r.unreadable[dir].readDirectory(r.Config, files, dir)
		if !isStack {
			r.standIns = append(r.standIns, r.standInsFor(base, files, dir)...)
		}
	}
	r.Scan.Stacks = append(r.Scan.Stacks, r.standIns...)
	for i, s := range r.Scan.Stacks {
		if u := r.unreadable[s.Key.Path]; u != nil {
			r.Scan.Stacks[i].WatchPaths = sortedSet(slices.Concat(s.WatchPaths, u.paths))
		}
	}
	r.markPossibleModules()
	for i, note := range r.Scan.Notes {
		if note.Cause == stack.Unreadable {
			r.Scan.Notes[i].Text = note.Dir + " has errors; a change that may affect it fails"
		}
	}
	r.Graph, err = stack.Build(r.Scan.Scanned)
	return err
}

// isCalled reports whether a stack calls the module directory, as shown by the module's errors being among that stack's
// errors.
func (r *Repository) isCalled(module string) bool {
	return slices.ContainsFunc(r.Scan.Stacks, func(s stack.Stack) bool {
		return slices.ContainsFunc(r.Scan.Faults[s.Key.Path], func(p *problem.Error) bool { return slices.Contains(r.Scan.Faults[module], p) })
	})
}

// standInsFor returns a directory's stacks as base has them, or as far as they can be read.
func (r *Repository) standInsFor(base *Repository, files fs.FS, dir string) (stacks []stack.Stack) {
	for _, k := range base.Graph.In(dir) {
		s, _ := base.Graph.Stack(k)
		stacks = append(stacks, s)
	}
	if len(stacks) == 0 {
		o := r.Config.atBase()
		o.Repo, o.Instances = r.Scan.Repo, r.Config.instanceSettings
		// after an error, a stack with only the directory's path is used below
		stacks, _, _ = scan.StacksIn(files, o, []string{dir})
	}
	if len(stacks) == 0 {
		return []stack.Stack{{Key: stack.Key{Path: dir}}}
	}
	return stacks
}

// markPossibleModules marks a directory as unreadable if a directory with errors appears to call it as a module.
// Otherwise the module would be planned as a stack, only because the call cannot be parsed.
func (r *Repository) markPossibleModules() {
	for _, caller := range slices.Sorted(maps.Keys(r.unreadable)) {
		for _, dir := range r.unreadable[caller].modules {
			included := slices.ContainsFunc(r.Config.Settings.Stacks.Include, func(glob string) bool { return doublestar.MatchUnvalidated(glob, dir) })
			if r.unreadable[dir] == nil && len(r.Graph.In(dir)) > 0 && !included {
				r.unreadable[dir] = &unreadableDirectory{problems: r.unreadable[caller].problems}
			}
		}
	}
}

var (
	relativePath = lazy.Regexp(`(source"?\s*[=:]\s*"|[^\w.])(\.\.?/[^\s"',)\]]*)`)
	readKeyword  = lazy.Regexp(`terraform_remote_state|tfe_outputs|"dependenc|(?m)^(depends_on|[ \t]*dependenc)`)
	pathWord     = lazy.Regexp(`[\pL\pN]+`)
)

// readDirectory collects the paths and words of a stack's directory, and of the directories that it names.
func (u *unreadableDirectory) readDirectory(c Config, files fs.FS, stackDir string) {
	for queue := []string{stackDir}; len(queue) > 0; queue = queue[1:] {
		entries, _ := fs.ReadDir(files, queue[0]) // Most queued paths are not directories, so an error from ReadDir is expected.
		for _, e := range entries {
			if e.IsDir() || !c.definesStack(e.Name()) {
				continue
			}
			text, err := scan.ReadFile(files, path.Join(queue[0], e.Name()))
			if err != nil {
				u.paths = append(u.paths, ".") // an unreadable file could name any path, so watch the whole repository
			}
			u.addWords(string(text))
			for _, match := range relativePath().FindAllStringSubmatch(string(text), -1) {
				name := resolveMention(c, queue[0], match[2])
				isSource := strings.HasPrefix(match[1], "source")
				if isSource && name != "" && name != stackDir && !slices.Contains(u.modules, name) {
					u.modules, queue = append(u.modules, name), append(queue, name)
				}
				u.paths = append(u.paths, name)
				if !isSource { // file() and the like resolve in the stack's directory
					u.paths = append(u.paths, resolveMention(c, stackDir, match[2]))
				}
			}
		}
	}
	if slices.Contains(u.paths, ".") {
		top, _ := fs.Glob(files, "*") // the pattern is valid
		u.paths = append(u.paths, top...)
	}
	u.paths = slices.DeleteFunc(sortedSet(u.paths), func(name string) bool { return name == "" || name == "." })
}

func (u *unreadableDirectory) addWords(text string) {
	for _, word := range pathWord().FindAllString(text, -1) {
		u.words[word] = true
	}
	u.readsStates = u.readsStates || readKeyword().MatchString(text)
}

// resolveMention returns the file or directory that a relative path in dir can mean, or ""
// if it is outside the repository. A computed path means all below its constant directory.
func resolveMention(c Config, dir, mention string) string {
	if i := strings.IndexAny(mention, "$%*?[{"); i >= 0 {
		mention = path.Dir(mention[:i])
	}
	name := path.Join(dir, mention)
	if !fs.ValidPath(name) {
		return ""
	}
	if target, err := c.RelativeDir(filepath.Join(c.Root, name)); err == nil {
		return target
	}
	return name
}

// Unreadable reports whether the stacks of a directory cannot be planned, and why.
func (r *Repository) Unreadable(dir string) (problems []*problem.Error, unreadable bool) {
	if u := r.unreadable[dir]; u != nil {
		return u.problems, true
	}
	return nil, false
}

// StandIns returns the stacks that [Repository.IncludeUnreadable] added.
func (r *Repository) StandIns() []stack.Stack { return r.standIns }

// MayRead reports whether an unreadable directory may depend on a stack: it has a state
// read or depends_on, and its text has the name of that stack's directory or state.
func (r *Repository) MayRead(dir string, s stack.Stack) bool {
	u := r.unreadable[dir]
	return u != nil && dir != s.Key.Path && u.mayRead(s)
}

func (u *unreadableDirectory) mayRead(s stack.Stack) bool {
	state := strings.TrimSuffix(strings.TrimSuffix(s.State.ID, ".tfstate"), "/terraform")
	return u.unknown || u.readsStates && (s.Key.Path == "." || u.mentions(path.Base(s.Key.Path)) || u.mentions(path.Base(state)))
}

// mentions reports whether the directory's text has every word of a name.
func (u *unreadableDirectory) mentions(name string) bool {
	words := pathWord().FindAllString(name, -1)
	return len(words) > 0 && !slices.ContainsFunc(words, func(word string) bool { return !u.words[word] })
}

// TreeProblems returns the problems of the scan that belong to no directory, and so can hide any stack.
func (r *Repository) TreeProblems() []*problem.Error {
	owned := map[string]bool{}
	for _, problems := range r.Scan.Faults {
		for _, p := range problems {
			owned[p.Message] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(r.Scan.Problems), func(p *problem.Error) bool { return owned[p.Message] })
}

// Diagnose returns problems of the scan with their source lines.
func (r *Repository) Diagnose(problems []*problem.Error) []api.Diagnostic {
	return scan.Diagnostics(os.DirFS(r.Config.Root), problems)
}
