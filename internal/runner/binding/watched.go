package binding

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file records the files in a stack's watched paths, which are the paths that its
// settings, commands and resources mention. Unlike the argument of a file function, a watched
// path may also hold the outputs of an apply (docs/concepts/warrant.md#watched-paths).

// A FirstApply records when the first apply of an Assize command began. All the stacks of the command share one FirstApply.
type FirstApply struct{ at atomic.Pointer[time.Time] }

// fileClockLag is how far a file's modification time, which the kernel takes from a coarse
// clock, may be behind the real time.
const fileClockLag = 10 * time.Millisecond

// Begin records the current time as the start of the first apply, unless a start is already recorded.
func (f *FirstApply) Begin() {
	if f != nil {
		f.at.CompareAndSwap(nil, new(time.Now().Add(-fileClockLag)))
	}
}

// mayHaveWritten reports whether a file was modified after the command's first apply began.
func (f *FirstApply) mayHaveWritten(file string) bool {
	return f != nil && f.at.Load() != nil && disk.ModifiedSince(file, *f.at.Load())
}

// A tracking says whether Git tracks a file.
type tracking int

const (
	outsideGit tracking = iota
	gitUntracked
	gitTracked
)

// A listing caches the files below each directory, and whether Git tracks them. It omits the files that Git ignores.
type listing map[string]map[string]tracking

// filesBelow returns the files below dir, by slash-separated relative name. It follows links
// to directories, as providers do.
func (l listing) filesBelow(dir string) (map[string]tracking, error) {
	dir = disk.RealPath(dir)
	if files, listed := l[dir]; listed || !disk.IsDirectory(dir) {
		return files, nil
	}
	l[dir] = nil // marks dir as visited, so that a cycle of symbolic links ends

	files, err := listSources(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if inner := filepath.Join(dir, name); disk.IsDirectory(inner) && disk.IsInside(disk.GitTop(dir), disk.RealPath(inner)) {
			below, err := l.filesBelow(inner)
			if err != nil {
				return nil, err
			}
			for rest, state := range below {
				files[path.Join(name, rest)] = state
			}
		}
	}
	l[dir] = files
	return files, nil
}

func listSources(dir string) (files map[string]tracking, err error) {
	files = map[string]tracking{}
	tagged, inGit := disk.GitFiles(dir, "-t", "--cached", "--others", "--exclude-standard")
	for _, entry := range tagged {
		switch tag, name, _ := strings.Cut(entry, " "); {
		case disk.IsWorkingFile(dir, name):
		case tag == "?":
			files[name] = gitUntracked
		default:
			files[name] = gitTracked
		}
	}
	if inGit {
		return files, nil
	}

	names, err := globFiles(dir, "**")
	for _, name := range names {
		files[name] = outsideGit
	}
	return files, err
}

// match returns the file at name, or the files below it that match a pattern, by absolute path.
func (l listing) match(name, pattern string) (map[string]tracking, error) {
	found := map[string]tracking{}
	if pattern == "" {
		files, err := l.filesBelow(filepath.Dir(name))
		if state, listed := files[filepath.Base(name)]; listed {
			found[name] = state
		}
		return found, err
	}

	files, err := l.filesBelow(name)
	for rest, state := range files {
		if doublestar.MatchUnvalidated(pattern, rest) || doublestar.MatchUnvalidated(pattern+"/**", rest) {
			found[filepath.Join(name, rest)] = state
		}
	}
	return found, err
}

// bindWatched adds a new plan's watched paths, and the digests of their files, to its binding.
func (bd *Binder) bindWatched(p *Result, watched scan.Watched, started time.Time) error {
	b := &p.Binding
	paths := bd.watchedPaths(&watched)
	if len(paths) == 0 {
		return nil
	}
	b.Written = bd.findWritten(paths, watched.Written, p.Plan.Raw)
	if !bd.Opened.IsZero() { // files that hooks wrote before the plan also count as written by this command
		started = bd.Opened
	}

	files := listing{}
	reads := map[api.FileRead]bool{}
	for _, w := range paths {
		some, err := bd.watchedReads(files, w, b.Written, started)
		if err != nil {
			return err
		}
		for _, read := range some {
			reads[read] = true
		}
	}
	for _, read := range b.Reads {
		delete(reads, read)
	}
	b.Watched = sortedReads(reads)
	b.Inputs = map[string]string{}
	return bd.hashWatched(*b, b.Inputs, nil)
}

// watchedPaths adds the paths of the Terragrunt unit and of the watch setting to w, and
// returns the paths that lie in the checkout. Each directory in the result has a pattern.
func (bd *Binder) watchedPaths(w *scan.Watched) (paths []scan.WatchedPath) {
	bd.sources.Unit.AddWatched(w)
	w.AddGlobs(disk.RealPath(bd.work.Root), bd.work.Settings.Watch...)

	top := disk.RealPath(bd.work.CheckoutRoot())
	for _, p := range w.Paths {
		for _, p.Path = range bd.sources.Unit.OriginalPaths(p.Path) {
			rel, _ := filepath.Rel(top, p.Path)
			switch {
			case !filepath.IsLocal(rel) || slices.ContainsFunc(strings.Split(filepath.ToSlash(rel), "/"), disk.IsWorkingDir):
			case p.Source != scan.FromSetting && p.Path != disk.RealPath(bd.work.Own()) && disk.IsInside(p.Path, disk.RealPath(bd.work.Own())):
				// A directory above the stack that the configuration only mentions is assumed to be a command's working
				// directory, so its files are not watched.
			case p.Pattern != "" || disk.IsDirectory(p.Path):
				paths = append(paths, scan.WatchedPath{Path: p.Path, Pattern: cmp.Or(p.Pattern, "**"), Source: p.Source})
			case disk.Exists(p.Path):
				paths = append(paths, p)
			case p.Source == scan.FromSetting: // the missing path may become a file or a directory
				paths = append(paths, scan.WatchedPath{Path: filepath.Dir(p.Path), Pattern: settings.QuoteGlob(filepath.Base(p.Path)), Source: p.Source})
			}
		}
	}
	return paths
}

// findWritten returns globs, relative to the stack, of the files in the watched paths that any stack's apply may write.
func (bd *Binder) findWritten(paths []scan.WatchedPath, own []string, document []byte) (globs []string) {
	all := slices.Concat(own, bd.writtenByStacks())
	for file := range bd.findOutputFiles(document, nil) {
		all = append(all, quotePath(file))
	}

	watched := map[string]bool{}
	for _, p := range paths {
		watched[disk.RealPath(p.Path)] = true
	}
	for _, glob := range all {
		name, pattern := stack.SplitGlob(glob)
		name = filepath.FromSlash(name)
		overlaps := pattern != "" && slices.ContainsFunc(paths, func(p scan.WatchedPath) bool { return disk.IsInside(name, p.Path) })
		for dir := name; !overlaps && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			overlaps = watched[dir]
		}
		if overlaps {
			globs = append(globs, path.Join(quotePath(bd.portablePath(name)), pattern))
		}
	}
	slices.Sort(globs)
	return slices.Compact(globs)
}

// writtenByStacks returns [Binder.Written] as absolute globs.
func (bd *Binder) writtenByStacks() (globs []string) {
	if bd.Written == nil {
		return nil
	}
	root := quotePath(disk.RealPath(bd.work.Root))
	for _, glob := range bd.Written() {
		globs = append(globs, path.Join(root, glob))
	}
	return globs
}

func quotePath(name string) string { return settings.QuoteGlob(filepath.ToSlash(name)) }

// watchedReads returns the entries that a binding stores for a watched path. A stored pattern
// would also match new files, so a directory that receives output files is stored file by file.
func (bd *Binder) watchedReads(l listing, w scan.WatchedPath, written []string, started time.Time) (reads []api.FileRead, err error) {
	files, err := l.match(w.Path, w.Pattern)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(files, bd.unboundFilter(written))

	// An untracked file in the stack's own directory may be a report that a user has saved, and not an input.
	holdsStack := w.Pattern == "**" && disk.IsInside(w.Path, disk.RealPath(bd.work.Own()))
	byFile := w.Pattern == "" || holdsStack
	hasSource := false
	for file, state := range files {
		mayBeCommandOutput := w.Source == scan.FromCommand && (w.Pattern == "" || holdsStack)
		mayBeReport := holdsStack && state == gitUntracked
		guessed := mayBeCommandOutput || mayBeReport
		if state != gitTracked && (guessed || disk.ModifiedSince(file, started)) {
			byFile = true
			continue
		}
		hasSource = hasSource || state != gitUntracked || w.Source != scan.FromCommand
		reads = append(reads, api.FileRead{Path: bd.portablePath(file)})
	}

	switch {
	case !hasSource && w.Source != scan.FromSetting:
		return nil, nil
	case byFile:
		return reads, nil
	}
	return []api.FileRead{{Path: bd.portablePath(w.Path), Pattern: w.Pattern}}, nil
}

// unboundFilter returns a test for the files that a watched path leaves out: the outputs of
// applies, and the stack's configuration and variable files, which have their own digests. A
// file that Git tracks is an output only if written names it without a wildcard.
func (bd *Binder) unboundFilter(written []string) func(file string, state tracking) bool {
	dir := disk.RealPath(bd.work.Own())
	data := disk.RealPath(bd.work.Session().DataDir()) + string(filepath.Separator)
	return func(file string, state tracking) bool {
		if name := filepath.Base(file); filepath.Dir(file) == dir && (tfconfig.IsConfiguration(name) || tfconfig.IsAutoVarFile(name)) {
			return true
		}
		if state != gitTracked && (filepath.Ext(file) == ".log" || strings.HasPrefix(file, data)) {
			return true
		}

		real := filepath.ToSlash(disk.RealPath(file))
		return slices.ContainsFunc(written, func(glob string) bool {
			glob = path.Join(quotePath(dir), glob)
			return glob == quotePath(real) || (state != gitTracked && doublestar.MatchUnvalidated(glob, real))
		})
	}
}

// hashWatched adds to digests the files that b's watched paths match now. An untracked file that an earlier
// apply of the same command may have written keeps its digest from the plan, or is skipped if it is new.
func (bd *Binder) hashWatched(b api.Binding, digests map[string]string, applies *FirstApply) error {
	l := listing{}
	isUnbound := bd.unboundFilter(b.Written)
	for _, read := range b.Watched {
		files, err := l.match(bd.inputPath(read.Path), read.Pattern)
		if err != nil {
			return err
		}
		for file, state := range files {
			name := strings.ToValidUTF8(bd.portablePath(file), "?")
			planned, existed := b.Inputs[name]
			isSource := state == gitTracked || (state == outsideGit && existed)
			switch {
			case digests[name] != "" || (!existed && isUnbound(file, state)):
			case isSource || !applies.mayHaveWritten(file):
				err = addDigest(digests, name, file, b.Salt)
			case existed:
				digests[name] = planned
			}
			if err != nil {
				return err
			}
		}
		if len(digests) > maxInputFiles {
			return tooManyFiles(read.Path)
		}
	}
	return nil
}
