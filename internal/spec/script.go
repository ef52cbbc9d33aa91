package spec

import (
	"os"
	"path"
	"path/filepath"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Size limits. A specification's source is held in memory at once.
const (
	textMax       = 64 << 20 // bytes
	filesMax      = 5000
	moduleFileMax = 64 << 10 // bytes; a module file holds only a name and a version
)

// home is the virtual directory of a specification's module, which keeps errors and results
// independent of the machine.
const home = "/specification"

// A script is a specification's source. It is read here but interpreted only in a confined process,
// because even parsing is unbounded.
type script struct {
	Name   string            // the directory's display name
	Dir    string            // the specification's directory, slash-separated and relative to the constant home
	Module string            // the CUE module path
	Files  map[string][]byte // the CUE files and those that they embed, by path relative to the constant home
	Tags   map[string]string // the values of @tag attributes, by name
}

// A reader reads the script of a specification: its own files, those of the packages of
// its module that it imports, and the files of the same packages in the directories
// above them, which belong to a package in CUE.
type reader struct {
	script
	// root is the absolute path of the CUE module, or of the specification's directory if there is no cue.mod.
	root string
	size int // the total size of the files read, in bytes
}

// readSpecification reads a specification's source and reports its external imports with their positions. It
// does not report errors in the source.
func readSpecification(r Root, imported func(string, token.Pos)) (*reader, error) {
	dir, err := filepath.Abs(r.Dir)
	if err != nil {
		return nil, problem.New(api.Internal, "%w", err)
	}
	t := &reader{script: script{Name: r.Name, Dir: home, Module: module, Files: map[string][]byte{}, Tags: r.Tags}, root: dir}
	if err := t.findModule(dir); err != nil {
		return nil, err
	}
	if rel, err := filepath.Rel(t.root, dir); err == nil {
		t.Dir = path.Join(home, filepath.ToSlash(rel))
	}
	var sources []string
	w := &walker{script: &t.script, load: t.loadDirectory, ahead: true, follow: imported}
	w.visit = func(f *ast.File) { sources = append(sources, f.Filename) }
	if err := w.walkRoot(); err != nil {
		return t, err
	}

	for _, file := range sources {
		if err := t.loadEmbedded(file); err != nil {
			return t, err
		}
	}
	return t, nil
}

// findModule finds the module that contains a directory. A directory with no module above it is its
// own module.
func (t *reader) findModule(dir string) error {
	for ; ; dir = filepath.Dir(dir) {
		data, err := readFile(filepath.Join(dir, "cue.mod", "module.cue"), moduleFileMax)
		if len(data) > moduleFileMax {
			return invalidError("%s is too large: the limit is %d KiB", filepath.Join(dir, "cue.mod", "module.cue"), moduleFileMax>>10).
				WithHint("the file needs only the module name and the language version")
		}
		if err == nil {
			if name := moduleName(data); name != "" {
				t.root, t.Module = dir, name
				t.Files[moduleFile] = data
			}
			return nil
		}
		if dir == filepath.Dir(dir) {
			return nil
		}
	}
}

// moduleName returns the module path in a module.cue, without its version.
func moduleName(data []byte) string {
	f, err := parser.ParseFile("module.cue", data)
	if err != nil {
		return ""
	}
	for _, d := range f.Decls {
		field, ok := d.(*ast.Field)
		if !ok {
			continue
		}
		if name, _, err := ast.LabelName(field.Label); err != nil || name != "module" {
			continue
		}
		if lit, ok := field.Value.(*ast.BasicLit); ok {
			name, _ := literal.Unquote(lit.Value)
			name, _, _ = strings.Cut(name, "@")
			return name
		}
	}
	return ""
}

// loadDirectory reads the CUE files of a directory of the module.
func (t *reader) loadDirectory(dir string) error {
	entries, err := os.ReadDir(t.hostPath(dir))
	if err != nil {
		return problem.New(api.NotFound, "cannot read %s: %w", t.displayPath(dir), err)
	}
	for _, e := range entries {
		if e.IsDir() || !isCUEFile(e.Name()) {
			continue
		}
		if err := t.loadFile(path.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// loadFile reads a file of the module, unless it has been read.
func (t *reader) loadFile(name string) error {
	if _, isLoaded := t.Files[name]; isLoaded {
		return nil
	}
	data, err := readFile(t.hostPath(name), textMax-t.size)
	if err != nil {
		return invalidError("cannot read %s: %v", t.displayPath(name), withoutPath(err)).WithHint("remove it, or replace it with a readable regular file")
	}
	t.Files[name] = data
	t.size += len(data)
	if t.size >= textMax || len(t.Files) > filesMax {
		return invalidError("specification %s is too large: the limits are %d files and %d MiB", t.Name, filesMax, textMax>>20).
			WithHint("move data out of the CUE package and read it with tofu.#file")
	}
	return nil
}

// hostPath returns the local path of a file in the module.
func (t *reader) hostPath(name string) string {
	return filepath.Join(t.root, filepath.FromSlash(strings.TrimPrefix(name, home)))
}

// isCUEFile reports whether CUE reads a file of this name.
func isCUEFile(name string) bool {
	return path.Ext(name) == ".cue" && !strings.HasPrefix(name, "_") && !strings.HasPrefix(name, ".")
}

// displayPath returns a file's display name, relative to the specification.
func (s *script) displayPath(file string) string {
	rel, err := filepath.Rel(s.Dir, file)
	if err != nil {
		return file
	}
	return filepath.ToSlash(rel)
}
