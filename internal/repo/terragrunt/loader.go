package terragrunt

import (
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	// MachinePath stands for a directory name that differs between machines.
	MachinePath = "\x01"
	// VirtualCheckout is the absolute path of the Git checkout unless [Options.Root] is set.
	VirtualCheckout = "/" + MachinePath + "/" + MachinePath + "root"

	fileSizeMax = 16 << 20
)

// A Loader reads the units of one file system, and reads each file once. It is safe for
// concurrent use.
type Loader struct {
	files    fs.FS
	options  Options
	root     string // the absolute path of the file system's root
	checkout string // the absolute path of the Git checkout

	listings, contents, parsed, stackFiles, globs, selections sync.Map // by path
}

// NewLoader returns a loader for a file system that does not change while it is used.
func NewLoader(files fs.FS, o Options) *Loader {
	l := &Loader{files: files, options: o, root: path.Join(VirtualCheckout, o.Prefix)}
	if o.Root != "" {
		l.root = path.Join("/", filepath.ToSlash(o.Root))
	}
	l.checkout = l.root
	if prefix := path.Clean(o.Prefix); prefix != "." {
		l.checkout = path.Join("/", strings.TrimSuffix(l.root, prefix))
	}
	return l
}

// Root returns the absolute path that evaluations give to the root of the file system.
func (l *Loader) Root() string { return l.root }

// Load reads the unit in dir. env holds variables that are known to be set, whatever [Options.Env] says. If there are
// problems, the unit holds as much as could be read. The unit is nil only if dir has no unit.
func (l *Loader) Load(dir string, env map[string]string) (*Unit, []*problem.Error) {
	e := l.evaluateUnit(dir, env)
	if e == nil {
		return nil, []*problem.Error{problem.New(api.NotFound, "%s is not a Terragrunt unit", quotePath(dir)).WithHint("list the stacks with assize stacks")}
	}
	for _, list := range []*[]string{&e.unit.Files, &e.unit.Globs, &e.unit.Absent} {
		*list = sortedSet(*list)
	}
	return e.unit, e.problems
}

// evaluateUnit returns nil if dir has no unit.
func (l *Loader) evaluateUnit(dir string, env map[string]string) *evaluation {
	generated, found := l.locateUnit(dir)
	if !found {
		return nil
	}
	e := &evaluation{Loader: l, unit: &Unit{Dir: dir}, env: env}
	if generated != nil {
		e.enterGenerated(generated)
	}
	e.describeUnit(generated)
	return e
}

// HasUnit reports whether dir has a Terragrunt configuration, or a stack file generates a unit in dir.
func (l *Loader) HasUnit(dir string) bool {
	_, found := l.locateUnit(dir)
	return found
}

// locateUnit reports whether dir has a unit, and returns the block that generates it, if any.
func (l *Loader) locateUnit(dir string) (generated *mount, found bool) {
	if !fs.ValidPath(dir) {
		return nil, false
	}
	for _, above := range slices.Backward(parentDirs(dir)) {
		if IsGenerated(above) || l.statPath(path.Join(above, StackName)) == missing {
			continue
		}
		if m := l.StackFile(above).mounts[dir]; m != nil {
			return m, true
		}
	}
	// A configuration in a generated directory is not a unit by itself, because Terragrunt leaves the copies of removed
	// unit blocks behind.
	hasConfig := l.statPath(path.Join(dir, ConfigName)) != missing || l.statPath(path.Join(dir, JSONConfigName)) != missing
	return nil, hasConfig && !IsGenerated(dir)
}

// IsGenerated reports whether a path is in a directory that only Terragrunt writes.
func IsGenerated(name string) bool {
	name = "/" + name + "/"
	return strings.Contains(name, "/"+StackDir+"/") || strings.Contains(name, "/"+CacheDir+"/")
}

// parentDirs returns the directories above dir, nearest first.
func parentDirs(dir string) (all []string) {
	for dir != "." {
		dir = path.Dir(dir)
		all = append(all, dir)
	}
	return all
}

// memoize returns the value that compute gave for key, and calls it only the first time.
func memoize[T any](cache *sync.Map, key string, compute func() T) T {
	entry, ok := cache.Load(key)
	if !ok {
		entry, _ = cache.LoadOrStore(key, sync.OnceValue(compute))
	}
	return entry.(func() T)()
}

type fileKind int

const (
	missing fileKind = iota
	regular
	directory
	irregular // a pipe, or a link that dangles or leaves the root
)

// statPath returns the kind of file at a path. It uses cached directory listings, because most lookups are for absent
// files in the same few directories.
func (l *Loader) statPath(name string) fileKind {
	if name == "." {
		return directory
	}
	dir := path.Dir(name)
	entries := memoize(&l.listings, dir, func() []fs.DirEntry {
		entries, _ := fs.ReadDir(l.files, dir) // an unreadable directory has no files to offer
		return entries
	})
	i, found := slices.BinarySearchFunc(entries, path.Base(name), func(e fs.DirEntry, name string) int { return strings.Compare(e.Name(), name) })
	if !found {
		return missing
	}
	mode := entries[i].Type()
	if mode&fs.ModeSymlink != 0 {
		if info, err := fs.Stat(l.files, name); err == nil {
			mode = info.Mode()
		}
	}
	switch {
	case mode.IsDir():
		return directory
	case mode.IsRegular():
		return regular
	}
	return irregular
}

type content struct {
	text string
	err  error
}

func (l *Loader) readFile(name string) (string, error) {
	c := memoize(&l.contents, name, func() content {
		data, err := l.readUncached(name)
		return content{string(data), err}
	})
	return c.text, c.err
}

func (l *Loader) readUncached(name string) ([]byte, error) {
	if l.statPath(name) != regular {
		return nil, fmt.Errorf("%s is not a regular file in the repository", quotePath(name))
	}
	f, err := l.files.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, fileSizeMax+1))
	if len(data) > fileSizeMax {
		return nil, fmt.Errorf("%s is larger than %d MiB", quotePath(name), fileSizeMax>>20)
	}
	return data, err
}

// Problem returns an error at a position, in the form that diagnostics are made from.
func Problem(at hcl.Range, summary, hint string) *problem.Error {
	cause := &hcl.Diagnostic{Severity: hcl.DiagError, Summary: summary, Detail: hint, Subject: &at}
	return &problem.Error{Code: api.Invalid, Message: formatPosition(at) + ": " + summary, Hint: hint, Cause: cause}
}

func formatPosition(at hcl.Range) string {
	return quotePath(at.Filename) + ":" + strconv.Itoa(at.Start.Line)
}

func startOf(name string) hcl.Range {
	return hcl.Range{Filename: name, Start: hcl.InitialPos, End: hcl.InitialPos}
}

// quotePath quotes a path that has unusual characters.
func quotePath(name string) string {
	if q := strconv.Quote(name); q != `"`+name+`"` {
		return q
	}
	return name
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
