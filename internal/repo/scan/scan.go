// Package scan statically finds the stacks of a checkout and the modules, states
// and files that they use (docs/concepts/scan.md). It starts no processes.
package scan

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Rules select which directories are stacks, as assize.yaml does. Globs match directories, relative
// to the root.
type Rules struct {
	Discover []string // where to look for stacks; empty means everywhere
	Include  []string // paths that are stacks, whatever they hold
	Exclude  []string // directories that are never stacks; takes precedence over Discover and Include
	Modules  []string // directories that are modules and not stacks, even if they have a backend

	Terragrunt bool   // Terragrunt units are stacks
	Prefix     string // the root's path in its Git checkout, for Terragrunt's get_repo_root
	Destroying bool   // evaluate the units' exclude blocks for destroy, instead of for plan and apply
}

// Options configure a scan.
type Options struct {
	Rules
	Repo string // owner/repo; "" is unknown
	Tool string // the default tool for reading a directory; "" is tofu

	// Instances returns a directory's stacks, at least one, and warnings. It is called
	// concurrently. Nil means one stack per directory.
	Instances func(dir string) (all []settings.Effective, warnings []string, err error)

	External External
	Machine  *Machine // nil unless the tool will run here

	Cache *Cache // results of earlier scans; may be nil

	backends map[stack.Key]statemove.Backend // collected for [BackendsIn]
}

// A Result is the outcome of a scan. It is complete only if Problems is empty: a directory that
// cannot be read may be a stack, and may lead to others.
type Result struct {
	stack.Scanned
	Broken     []string // directories that are or may be stacks and could not be read, sorted
	Called     []string // directories that would be stacks if no stack called them as modules, sorted
	Stateless  []string // root modules that are not stacks, because they have neither backend nor lock file; sorted
	Foreign    []string // skipped directories that another assize.yaml governs
	Linked     []string // directories with a file of a stack that is a link, sorted
	Terragrunt []string // directories of Terragrunt units while those are not enabled, sorted
	Units      Units
	Workspaces []Workspace      // the HCP Terraform workspaces that the repository creates
	Problems   []*problem.Error // with file, line and column if known; sorted

	// Faults are the Problems by directory, including those of a stack's modules. Problems
	// of the whole tree have no entry.
	Faults           map[string][]*problem.Error
	StatelessCallers map[string][]string // the directories of Stateless that use a local module, by its directory
}

// Checkout returns the file tree below root. No path in it can escape root.
func Checkout(root string) (fs.FS, error) {
	dir, err := os.OpenRoot(root)
	if err != nil {
		return nil, problem.New(api.Invalid, "%s cannot be opened: %w", quotePath(root), err)
	}
	// package os documents that the file system of a Root has all of rootFS's methods
	return checkout{dir.FS().(rootFS), dir}, nil
}

// A checkout is a file system on disk that can also hold a directory open, so that the files in the directory are found
// without resolving every parent again.
type checkout struct {
	rootFS
	root *os.Root
}

// rootFS is the interface that the result of [os.Root.FS] implements.
type rootFS interface {
	fs.ReadDirFS
	fs.ReadFileFS
	fs.StatFS
	fs.ReadLinkFS
}

// ReadDir lists a directory without os.Root, which would stat each entry. This is safe: if the directory is replaced by
// a symbolic link meanwhile, the listing can reveal names outside the root, but those files still cannot be opened.
func (c checkout) ReadDir(name string) ([]fs.DirEntry, error) {
	if !fs.ValidPath(name) {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrInvalid}
	}
	return os.ReadDir(filepath.Join(c.root.Name(), filepath.FromSlash(name)))
}

func (c checkout) openDir(name string) (*os.Root, error) {
	return c.root.OpenRoot(filepath.FromSlash(name))
}

// Scan reads a tree. It returns an error only for the tree itself; errors in a stack are in the
// result, with the valid stacks (docs/concepts/scan.md#parsing-and-errors).
func Scan(files fs.FS, o Options) (Result, error) {
	s, err := newScanner(files, o, nil)
	if err != nil {
		return Result{}, err
	}
	s.loadUnits(nil)
	s.readAll()
	s.chooseStacks()
	s.checkPatterns()
	return s.buildResult(), nil
}

// newScanner walks the tree, or the directories in only if that is not nil.
func newScanner(files fs.FS, o Options, only map[string]bool) (*scanner, error) {
	if o.Tool == "" {
		o.Tool = "tofu"
	}
	for i, patterns := range []*[]string{&o.Discover, &o.Include, &o.Exclude, &o.Modules} {
		cleaned := make([]string, 0, len(*patterns))
		for _, p := range *patterns {
			if !doublestar.ValidatePattern(p) {
				name := []string{"discover", "include", "exclude", "modules.paths"}[i]
				return nil, problem.New(api.Invalid, "%s: invalid pattern %q", name, p)
			}
			cleaned = append(cleaned, cleanPath(p))
		}
		*patterns = cleaned
	}
	t, err := walkTree(files, o.Rules, only)
	if err != nil {
		return nil, err
	}
	return &scanner{Options: o, tree: t, read: map[reading]*directory{}, called: map[string][]string{}}, nil
}

// A scanner holds one scan. It reads everything first, then decides which
// directories are stacks, then builds them.
type scanner struct {
	Options
	*tree
	unitScan
	read      map[reading]*directory
	called    map[string][]string // callers of each local module, sorted
	stacks    []string            // directories, sorted
	demoted   []string            // directories that would be stacks if they were not called as modules
	stateless []string            // directories that hold resources, but are neither stacks nor modules
	broken    []string
	configs   sync.Map // files of backend_config, by path
	others    sync.Map // directories parsed for a tool (OpenTofu or Terraform) other than the default one
	values    sync.Map // var files read so far, by path
	versions  sync.Map // version files by parent directory
	hookOnce  sync.Once
	hookFiles []string

	selectOnce  sync.Once
	hookSelects bool // the pre-plan hook may select a workspace
}

// A reading identifies a directory and the tool for which it is parsed.
type reading struct{ dir, tool string }

// readAll reads every directory that may be a stack or holds a module, and the modules that those
// call, transitively.
func (s *scanner) readAll() {
	next := s.unitModules()
	for dir, names := range s.dirs {
		if len(names) > 0 && !s.isExcluded(dir) && (s.isDiscovered(dir) || matchesAnyGlob(s.Include, dir) || matchesAnyGlob(s.Modules, dir)) {
			next = append(next, dir)
		}
	}
	for next = sortedSet(next); len(next) > 0; {
		fresh := make([]*directory, len(next))
		runParallel(len(next), func(i int) {
			fresh[i] = s.readDirectory(next[i], s.Tool, s.Cache)
			s.resolveCalls(fresh[i])
		})
		for _, d := range fresh {
			s.read[reading{d.path, s.Tool}] = d
		}
		next = nil
		for _, d := range fresh {
			for _, callee := range d.calledModules() {
				s.called[callee] = append(s.called[callee], d.path)
				if s.read[reading{callee, s.Tool}] == nil {
					next = append(next, callee)
				}
			}
		}
		slices.Sort(next)
		next = slices.Compact(next)
	}
	for callee := range s.called {
		slices.Sort(s.called[callee])
	}
}

func (s *scanner) isExcluded(dir string) bool { return matchesAnyGlob(s.Exclude, dir) }

func (s *scanner) isDiscovered(dir string) bool {
	return (len(s.Discover) == 0 || matchesAnyGlob(s.Discover, dir)) && !matchesAnyGlob(s.Modules, dir)
}

func matchesAnyGlob(patterns []string, dir string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return doublestar.MatchUnvalidated(p, dir) })
}

// buildResult builds every stack and module, and puts everything in order.
func (s *scanner) buildResult() Result {
	built := make([]stackBuild, len(s.stacks))
	runParallel(len(s.stacks), func(i int) { built[i] = s.buildStacks(s.stacks[i]) })

	r := Result{Scanned: stack.Scanned{Repo: s.Repo, Notes: s.warnings}, Broken: s.broken, Called: s.demoted, Foreign: s.foreign, Problems: s.problems}
	modules, packages := map[string]bool{}, map[string][]stack.Call{}
	for i, b := range built {
		for _, w := range b.warnings {
			w.Dir = s.stacks[i]
			r.Notes = append(r.Notes, w)
		}
		r.Problems = append(append(r.Problems, b.problems...), b.elsewhere...)
		if len(b.problems) > 0 {
			r.Broken = append(r.Broken, s.stacks[i])
			continue
		}
		r.Stacks = append(r.Stacks, b.stacks...)
		for dir := range b.modules {
			modules[dir] = true
		}
		for dir, uses := range b.packages {
			modules[dir] = true
			for _, call := range uses {
				if !slices.Contains(packages[dir], call) {
					packages[dir] = append(packages[dir], call)
				}
			}
		}
	}
	for at, d := range s.read {
		_, isStack := slices.BinarySearch(s.stacks, at.dir)
		if matchesAnyGlob(s.Modules, at.dir) && len(d.files) > 0 && !isStack {
			modules[at.dir] = true
		}
		r.Problems = append(r.Problems, d.problems...)
		if isStack || modules[at.dir] { // warnings about directories that are neither stacks nor modules are irrelevant
			r.Notes = append(r.Notes, d.warnings...)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(modules)) {
		m := s.buildModule(dir)
		m.Calls = slices.Concat(m.Calls, packages[dir])
		r.Modules = append(r.Modules, m)
	}
	for dir, problems := range s.stackFault {
		r.Broken, r.Problems = append(r.Broken, dir), append(r.Problems, problems...)
	}
	r.Faults = s.collectFaults(built)
	s.assignWorkspaces(built, &r)
	r.Notes = append(r.Notes, s.unownedStateWarnings(built, r)...)
	r.Broken = sortedSet(r.Broken)
	// a directory that is called through a variable source is a module after all
	s.stateless = slices.DeleteFunc(s.stateless, func(dir string) bool { return modules[dir] })
	r.Stateless = s.stateless
	r.StatelessCallers = s.statelessCallers()
	r.Units, r.Linked, r.Excluded = s.summary, s.linkedDirectories(), s.excludedUnits()
	if !s.Rules.Terragrunt {
		r.Terragrunt = sortedSet(slices.Concat(s.terragrunt, s.stackFiles))
	}
	r.Problems = distinctProblems(r.Problems)
	return r
}

// runParallel calls do for every index, on all cores.
func runParallel(n int, do func(i int)) {
	var group sync.WaitGroup
	var next atomic.Int64
	for range min(n, runtime.GOMAXPROCS(0)) {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				do(i)
			}
		})
	}
	group.Wait()
}
