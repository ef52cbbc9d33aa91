package scan

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
)

// Watched holds the paths that a stack reads indirectly (docs/concepts/scan.md#indirect-reads).
// The graph watches the same ones, from the same evaluation without the plan's variables.
type Watched struct {
	Paths   []WatchedPath
	Written []string // absolute globs of the stack's outputs, with slashes
}

// A WatchedPath is a file or directory, which may not exist.
type WatchedPath struct {
	Path    string // absolute
	Pattern string // doublestar glob below Path; "" for all of it
	Source  PathSource
}

// A PathSource is the reason to watch a path.
type PathSource int

// The sources of watched paths.
const (
	FromSetting  PathSource = iota // the watch setting, or a pattern that a unit reads
	FromArgument                   // an argument of a provider or module
	FromCommand                    // a word of a command; the command may write the path instead of reading it
)

// AddGlobs adds patterns that are relative to root.
func (w *Watched) AddGlobs(root string, globs ...string) {
	for _, glob := range globs {
		name, pattern := stack.SplitGlob(glob)
		w.Paths = append(w.Paths, WatchedPath{filepath.Join(root, filepath.FromSlash(name)), pattern, FromSetting})
	}
}

// AddUnit adds the paths that the hooks, commands and inputs of a unit in root name.
func (w *Watched) AddUnit(root string, u *terragrunt.Unit) {
	for _, glob := range u.Globs {
		if !slices.ContainsFunc(u.Unknowns, func(guess terragrunt.Unknown) bool { return guess.Glob == glob }) {
			w.AddGlobs(root, glob)
		}
	}

	files := &fileAccess{tree: &tree{files: hostFS{}, verbatim: true}, run: &evaluation{}}
	files.visitUnit(u, slashPath(root))
	w.addMentions(files)
}

// addMentions adds the results of an evaluation on the host's file system.
func (w *Watched) addMentions(files *fileAccess) {
	reads := watcher{tree: files.tree, seen: map[[2]string]bool{}}
	for in := range files.inputs {
		reads.seen[[2]string{strings.TrimPrefix(in.Path, "/"), in.Pattern}] = true
	}

	for _, m := range files.mentioned {
		switch name := hostPath("/" + m.name); {
		case !reads.isIndirectRead(m):
		case m.byCommand:
			w.Paths = append(w.Paths, WatchedPath{Path: name, Source: FromCommand})
		default:
			w.Paths = append(w.Paths, WatchedPath{Path: name, Source: FromArgument})
		}
	}
	slices.SortFunc(w.Paths, func(a, b WatchedPath) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Pattern, b.Pattern), cmp.Compare(a.Source, b.Source))
	})
	w.Paths = slices.Compact(w.Paths)

	for _, glob := range files.written {
		w.Written = append(w.Written, filepath.ToSlash(hostPath(path.Join("/", glob))))
	}
}
