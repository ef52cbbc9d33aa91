package spec

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"
)

// Functions is the import path of the tool's own functions. It parallels the source address of the
// built-in provider, terraform.io/builtin/terraform.
const Functions = "terraform.io/builtin/functions"

// module is the module of a specification that has no cue.mod of its own.
const module = "estate.local"

// A source holds the CUE files of a specification, and the facts found by parsing them.
type source struct {
	script
	// imports holds the position of each import of a package from outside the specification's source.
	imports map[string]token.Pos
	words   map[string]bool // every identifier and every string in the text
	// heavy holds the positions of the constructs that may be expensive to evaluate.
	heavy []token.Pos
	// tops holds the positions of the top-level fields of the specification's own package, by name.
	tops map[string]token.Pos
	definitions
	constructs constructs

	// The following fields are set by the survey, the first evaluation, which discovers the resources.
	found     *surveyResult
	unknowns  *unknowns
	addresses []byte // the text of the address file
}

// parseScript parses the CUE files of a specification, and returns the error of the first invalid file.
func parseScript(t script) (*source, error) {
	s := &source{script: t, imports: map[string]token.Pos{}, words: map[string]bool{}, tops: map[string]token.Pos{}, definitions: definitions{taken: map[string]bool{}}}
	s.constructs = constructs{bindings: map[string][]ast.Expr{}, selectedFrom: map[string][]string{}}
	w := &walker{script: &s.script, load: func(string) error { return nil }, visit: s.noteFile,
		follow: func(full string, at token.Pos) { s.imports[full] = at }}
	if err := w.walkRoot(); err != nil {
		return nil, s.convertError(err).WithHint("CUE writes fields as name: value and combines structs with &, as in web: $random.#Resource.random_pet & {length: 2}")
	}
	if w.own == 0 {
		return nil, invalidError("%s has no CUE files in package %s", s.Name, Package).
			WithHint("start each specification file with: package %s", Package)
	}
	return s, nil
}

// noteFile records a file's names and contents.
func (s *source) noteFile(f *ast.File) {
	ast.Walk(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			s.words[n.Name] = true
		case *ast.BasicLit:
			if text, err := literal.Unquote(n.Value); err == nil && n.Kind == token.STRING {
				s.words[text] = true
			}
		}
		return true
	}, nil)
	if path.Dir(f.Filename) == s.Dir {
		for _, d := range f.Decls {
			if field, is := d.(*ast.Field); is {
				name, _, _ := ast.LabelName(labelOf(field))
				s.tops[name] = field.Pos()
			}
		}
	}
	s.definitions.noteFile(f)
	s.constructs.noteFile(f)
	s.heavy = append(s.heavy, expensivePositions(f)...)
}

// A walker visits the CUE packages of a specification: first its own package, then the imported ones.
type walker struct {
	*script
	// load adds the CUE files of a directory to the specification's collected source, script.Files.
	load   func(dir string) error
	visit  func(*ast.File)         // called for each file of a package; may be nil
	follow func(string, token.Pos) // called for each external import
	// ahead makes the walker parse only the imports of each file, and ignore syntax errors.
	ahead bool
	seen  map[string]bool
	own   int // the number of files visited in the specification's own package
}

func (w *walker) walkRoot() error {
	w.seen = map[string]bool{}
	return w.walkPackage(w.Dir, Package)
}

// walkPackage visits the files of one package: those in dir, and those with the same package name in the directories
// above dir.
func (w *walker) walkPackage(dir, name string) error {
	if w.seen[dir+":"+name] {
		return nil
	}
	w.seen[dir+":"+name] = true
	for at := dir; ; at = path.Dir(at) {
		if err := w.load(at); err != nil {
			return err
		}
		for _, file := range w.filesIn(at) {
			if err := w.walkFile(file, name, at != dir); err != nil {
				return err
			}
		}
		if at == home {
			return nil
		}
	}
}

// filesIn returns the files in a directory.
func (s *script) filesIn(dir string) []string {
	return slices.Sorted(func(yield func(string) bool) {
		for name := range maps.Keys(s.Files) {
			if path.Dir(name) == dir && isCUEFile(path.Base(name)) && !yield(name) {
				return
			}
		}
	})
}

// walkFile visits the file name if it belongs to the package pkg. If the file is in a directory above the package's
// own, walkFile also skips it if its package clause cannot be parsed.
func (w *walker) walkFile(name, pkg string, above bool) error {
	f, _ := parser.ParseFile(name, w.Files[name], parser.ImportsOnly) // the full parse below reports syntax errors
	if above && (f == nil || f.PackageName() != pkg) {
		return nil
	}
	if !w.ahead {
		var err error
		if f, err = parser.ParseFile(name, w.Files[name]); err != nil {
			return err
		}
	}
	if f == nil || f.PackageName() != pkg {
		return nil
	}
	if w.visit != nil {
		w.visit(f)
	}
	if path.Dir(name) == w.Dir && pkg == Package {
		w.own++
	}
	return w.walkImports(f)
}

// walkImports visits a file's imports.
func (w *walker) walkImports(f *ast.File) error {
	for spec := range f.ImportSpecs() {
		text, err := literal.Unquote(spec.Path.Value)
		if err != nil {
			return err
		}
		full, name, _ := strings.Cut(text, ":")
		full, _, _ = strings.Cut(full, "@")
		name = cmp.Or(name, path.Base(full))
		rel, own := strings.CutPrefix(full+"/", w.Module+"/")
		if first, _, _ := strings.Cut(full, "/"); !own && !strings.Contains(first, ".") {
			continue // a package of CUE's standard library
		}
		if !own {
			w.follow(full, spec.Pos())
			continue
		}
		dir := path.Join(home, rel)
		err = w.walkPackage(dir, name)
		if errors.Is(err, fs.ErrNotExist) {
			return invalidError("%s", withPositions(fmt.Sprintf("import failed: directory %s not found for %q", w.displayPath(dir), text), []string{w.displayPosition(spec.Pos())})).
				WithHint("the root of module %s is %s; correct the import path or create the directory", w.Module, w.displayPath(home))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
