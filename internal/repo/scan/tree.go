package scan

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// fileSizeMax limits the size of a file that is read. A stack's source files are far smaller.
const fileSizeMax = 16 << 20

// linksMax bounds a chain of links, as file systems do.
const linksMax = 40

// A tree is the result of walking a checkout. Paths are slash-separated and relative to the root,
// which is ".".
type tree struct {
	files      fs.FS
	verbatim   bool                   // keep expressions as they are written in the source
	dirs       map[string][]string    // every directory that was walked: the names in it that matter, sorted
	odd        map[string]fs.FileMode // entries that are neither directories nor regular files: links, pipes
	links      []string               // those of odd that are links, sorted
	warnings   []stack.Warning
	terragrunt []string // directories with a Terragrunt configuration
	stackFiles []string // directories with a terragrunt.stack.hcl
	problems   []*problem.Error
	foreign    []string // directories with an assize.yaml of their own

	entries map[string][]fs.DirEntry // the entries of each walked directory; set only if Terragrunt units are enabled

	configured map[string]bool // directories with configuration in them or below
	versioned  map[string]bool // directories with an entry that is, or may hold, a version file
}

// walkTree lists the directories of files that may hold configuration. It follows no link: a target
// inside the tree is walked at its real path, so each directory has one path
// (docs/concepts/scan.md#stack-discovery). Unless only is nil, it enters no other directories.
func walkTree(files fs.FS, rules Rules, only map[string]bool) (*tree, error) {
	t := &tree{files: files, dirs: map[string][]string{}, odd: map[string]fs.FileMode{}, configured: map[string]bool{}, versioned: map[string]bool{}}
	t.entries = map[string][]fs.DirEntry{}
	for level := []string{"."}; len(level) > 0; {
		seen, errs := make([][]fs.DirEntry, len(level)), make([]error, len(level))
		runParallel(len(level), func(i int) { seen[i], errs[i] = fs.ReadDir(files, level[i]) })
		var next []string
		for i, dir := range level {
			if errs[i] != nil {
				return nil, problem.New(api.Invalid, "%s cannot be listed: %w", quotePath(dir), errs[i])
			}
			next = append(next, t.visitDirectory(dir, seen[i], rules)...)
		}
		level = slices.DeleteFunc(next, func(dir string) bool { return only != nil && !only[dir] })
	}
	slices.Sort(t.links)
	slices.Sort(t.foreign)
	for _, name := range t.links {
		if _, _, err := t.resolveLinks(name); !isStackFile(path.Base(name)) && errors.Is(err, errOutside) {
			t.addWarning(stack.OutsideFile, path.Dir(name), err.Error()+"; it is not followed")
		}
	}
	t.markConfiguredDirs()
	return t, nil
}

func (t *tree) addWarning(cause stack.Cause, dir, text string) {
	t.warnings = append(t.warnings, stack.Warning{Cause: cause, Dir: dir, Text: text})
}

// IsTerragrunt reports whether a file defines a Terragrunt unit or stack.
func IsTerragrunt(name string) bool {
	base := path.Base(name)
	return base == terragrunt.ConfigName || base == terragrunt.JSONConfigName || base == terragrunt.StackName
}

// ReadFile reads a file of a tree, following links that stay inside it.
func ReadFile(files fs.FS, name string) ([]byte, error) {
	data, _, err := (&tree{files: files}).readFile(name)
	return data, err
}

// visitDirectory records a directory's entries and returns the directories to visit next.
func (t *tree) visitDirectory(dir string, entries []fs.DirEntry, rules Rules) (next []string) {
	if dir != "." && slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == rootName }) {
		t.addWarning(stack.NestedRoot, dir, quotePath(path.Join(dir, rootName))+" defines a separate root, which is not scanned; select it with -C")
		t.foreign = append(t.foreign, dir)
		return nil
	}
	names := []string{}
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		if !e.IsDir() && !e.Type().IsRegular() {
			t.odd[name] = e.Type()
		}
		if versionEntries()[strings.ToLower(e.Name())] { // the file system may ignore case
			t.versioned[dir] = true
		}
		if e.Type()&fs.ModeSymlink != 0 {
			t.links = append(t.links, name)
		}
		switch {
		case e.IsDir() && !utf8.ValidString(e.Name()): // Go cannot open a directory with such a name through an os.Root
			if rules.entersDirectory(name) && !matchesAnyGlob(rules.Exclude, name) {
				t.problems = append(t.problems, problem.New(api.Invalid, "cannot scan %s: its name is not valid UTF-8", quotePath(name)).
					WithHint("rename the directory, or exclude it with stacks.exclude"))
			}
		case e.IsDir():
			if rules.entersDirectory(name) {
				next = append(next, name)
			}
		case IsTerragrunt(name):
			t.noteTerragrunt(name, rules)
		case isStackFile(e.Name()):
			names = append(names, e.Name())
		}
	}
	t.dirs[dir] = names
	if rules.Terragrunt {
		t.entries[dir] = entries
	}
	return next
}

func (t *tree) noteTerragrunt(name string, rules Rules) {
	dir := path.Dir(name)
	if path.Base(name) == terragrunt.StackName {
		t.stackFiles = append(t.stackFiles, dir)
	} else {
		t.terragrunt = append(t.terragrunt, dir)
	}
	if !rules.Terragrunt && !matchesAnyGlob(rules.Exclude, dir) {
		t.addWarning(stack.Terragrunt, dir, quotePath(name)+": Terragrunt units are not enabled; "+stack.EnableUnits)
	}
}

// entersDirectory reports whether the walk goes into dir. Hidden directories and those
// of other package managers hold copies, unless a pattern names them.
func (r Rules) entersDirectory(dir string) bool {
	name := path.Base(dir)
	if name == ".git" || name == ".terraform" || name == "cue.mod" {
		return false
	}
	if name != "node_modules" && !strings.HasPrefix(name, ".") {
		return true
	}
	depth := strings.Count(dir, "/")
	for _, pattern := range slices.Concat(r.Discover, r.Include, r.Modules) {
		segments := strings.Split(cleanPath(pattern), "/")
		if depth < len(segments) && strings.Join(segments[:depth+1], "/") == dir {
			return true
		}
	}
	return false
}

// Matters reports whether the scan would read the file of that path, were it in
// a stack or a module.
func Matters(name string) bool { return isStackFile(path.Base(name)) }

// isStackFile reports whether a file of that name is part of a stack.
func isStackFile(name string) bool {
	return tfconfig.IsConfiguration(name) || isVariables(name) || name == tfconfig.LockFileName || name == settingsName || path.Ext(name) == ".cue"
}

const (
	rootName     = "assize.yaml"
	settingsName = ".assize.yaml"
)

// IsConfigurationOrVariables reports whether the tool itself reads a file as code or as values.
func IsConfigurationOrVariables(name string) bool {
	return tfconfig.HasExtension(name) || isVariables(name)
}

func isVariables(name string) bool {
	return strings.HasSuffix(name, ".tfvars") || strings.HasSuffix(name, ".tfvars.json") || strings.HasSuffix(name, ".tfbackend")
}

// errOutside is the cause of every refusal to leave the repository.
var errOutside = errors.New("outside the repository")

// resolveLinks returns the path of name with every link in it followed, and the intermediate paths,
// which differ when a link is changed. A link that leaves the repository, or is absolute, is
// rejected, because its target is machine-specific and unreviewed
// (docs/concepts/scan.md#stack-discovery).
func (t *tree) resolveLinks(name string) (real string, via []string, err error) {
	if t.isLinkFree(name) {
		return name, nil, nil
	}
	rest, done := strings.Split(path.Clean(name), "/"), "."
	for len(rest) > 0 {
		if rest[0] == ".." {
			return "", nil, outsideError(name)
		}
		at := path.Join(done, rest[0])
		if _, walked := t.dirs[done]; walked && t.odd[at]&fs.ModeSymlink == 0 {
			done, rest = at, rest[1:]
			continue
		}
		target, err := fs.ReadLink(t.files, at)
		if err != nil { // the path is not a link, or is missing, which a later open will report
			done, rest = at, rest[1:]
			continue
		}
		via = append(via, path.Join(append([]string{done}, rest...)...))
		if len(via) > linksMax {
			return "", nil, problem.New(api.Invalid, "%s is a symbolic link loop", quotePath(name))
		}
		if target = slashPath(target); path.IsAbs(target) || escapesRoot(path.Join(done, target)) {
			return "", nil, problem.New(api.Invalid, "%s links outside the repository%w", quotePath(at), silent{errOutside}).
				WithHint("move the target into the repository, or remove the link")
		}
		rest, done = append(strings.Split(path.Join(done, target), "/"), rest[1:]...), "."
	}
	return done, via, nil
}

// isLinkFree reports whether the walk has shown that neither name nor any of its parents is a link.
func (t *tree) isLinkFree(name string) bool {
	if _, walked := t.dirs[name]; walked {
		return true
	}
	i := strings.LastIndexByte(name, '/')
	if i < 0 || strings.HasPrefix(name[i:], "/.") && strings.Trim(name[i:], "/.") == "" {
		return false
	}
	_, walked := t.dirs[name[:i]]
	return walked && i+1 < len(name) && t.odd[name]&fs.ModeSymlink == 0
}

func outsideError(name string) error {
	return problem.New(api.Invalid, "%s is outside the repository%w", quotePath(name), silent{errOutside})
}

// silent wraps a cause to keep it out of the error message.
type silent struct{ error }

func (silent) Error() string { return "" }

func (s silent) Unwrap() error { return s.error }

func escapesRoot(name string) bool { return name == ".." || strings.HasPrefix(name, "../") }

// A file is a file that was read, with its content digest.
type file struct {
	name string   // relative to the root
	also []string // the file's other paths, through symbolic links
	sum  [32]byte
}

// readFile returns the bytes of a file.
func (t *tree) readFile(name string) ([]byte, file, error) { return t.readFrom(openDir{}, name) }

// An openDir is a directory that is held open to read its files faster. root is nil if no directory is open.
type openDir struct {
	dir  string
	root *os.Root
}

// openDirectory opens a directory to speed up reading many files. If that fails, they are still read.
func (t *tree) openDirectory(dir string) openDir {
	if c, ok := t.files.(checkout); ok {
		if root, err := c.openDir(dir); err == nil {
			return openDir{dir, root}
		}
	}
	return openDir{}
}

func (s openDir) close() {
	if s.root != nil {
		s.root.Close()
	}
}

// openFile opens a file, whose path has no links in it.
func (s openDir) openFile(files fs.FS, real string) (fs.File, error) {
	if s.root != nil && path.Dir(real) == s.dir {
		// Passing O_NONBLOCK saves the four system calls with which Go would otherwise set and clear that flag.
		return s.root.OpenFile(path.Base(real), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	}
	return files.Open(real)
}

var readBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// readFrom is like readFile, relative to an open directory.
func (t *tree) readFrom(from openDir, name string) ([]byte, file, error) {
	real, via, err := t.resolveLinks(name)
	if err != nil {
		return nil, file{}, err
	}
	if err := t.checkFile(name, real); err != nil {
		return nil, file{}, err
	}
	f, err := from.openFile(t.files, real)
	if err != nil {
		return nil, file{}, readError(name, err)
	}
	defer f.Close()
	data := readBuffers.Get().(*bytes.Buffer)
	defer readBuffers.Put(data)
	data.Reset()
	_, err = data.ReadFrom(io.LimitReader(f, fileSizeMax+1))
	switch {
	case err != nil:
		return nil, file{}, readError(name, err)
	case data.Len() > fileSizeMax:
		return nil, file{}, problem.New(api.TooLarge, "%s is larger than %d MiB", quotePath(name), fileSizeMax>>20)
	}
	if len(via) > 0 {
		via = append(via, real)
	}
	return bytes.Clone(data.Bytes()), file{name, via, sha256.Sum256(data.Bytes())}, nil
}

// checkFile rejects files that are unsafe to open, such as pipes.
func (t *tree) checkFile(name, real string) error {
	mode, odd := t.odd[real]
	if _, walked := t.dirs[path.Dir(real)]; !walked {
		info, err := fs.Stat(t.files, real)
		if err != nil {
			return readError(name, err)
		}
		mode, odd = info.Mode(), !info.Mode().IsRegular()
	}
	if _, dir := t.dirs[real]; dir || odd {
		return problem.New(api.Invalid, "%s is not a regular file (%s)", quotePath(name), mode.Type())
	}
	return nil
}

func readError(name string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return problem.New(api.NotFound, "%s does not exist%w", quotePath(name), silent{fs.ErrNotExist})
	}
	return problem.New(api.Invalid, "%s cannot be read: %w", quotePath(name), err)
}

// quotePath formats a path for a message, quoting it if it has unusual characters.
func quotePath(name string) string {
	if q := strconv.Quote(name); q != `"`+name+`"` {
		return q
	}
	return name
}

// cleanPath returns a path or pattern as the scan compares it.
func cleanPath(name string) string { return path.Clean(strings.TrimPrefix(name, "./")) }
