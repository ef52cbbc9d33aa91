// Package specscan statically scans a CUE specification for its backend, remote state
// references and imported packages. It resolves constants within fixed limits, without
// providers or the CUE evaluator (docs/concepts/scan.md).
//
// Unification never changes a concrete value: if one conjunct sets a field to "s3", the result is "s3" or an error. The values
// that the scan finds are therefore correct, but the scan may miss some values.
package specscan

import (
	"path"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Name is the CUE package name of a specification.
const Name = "estate"

// ownModule is the CUE module path of a specification without a cue.mod (docs/reference/spec.md#files-and-imports).
const ownModule = "estate.local"

// toolFunctions is the import path of the tool's own functions (docs/reference/spec.md#unknown-values-and-functions).
const toolFunctions = "terraform.io/builtin/functions"

// Root is the path from the tool's working directory to the specification, and the value of #root
// in the tool's functions (docs/reference/spec.md#working-directory).
const Root = "../.."

// Files is the tree that contains a specification. Paths are relative to its root, with slashes.
type Files interface {
	List(dir string) []string               // the names of a directory's files; none if the directory does not exist
	Read(name string) ([]byte, error)       // the bytes of a file
	Real(dir string) (real string, ok bool) // a directory's path with links resolved; false if it is outside the tree
}

// A Specification is the result of statically analysing a specification's source.
type Specification struct {
	State    Location  // where the specification keeps its own state
	Reads    []Read    // the data sources that read the states of other stacks
	Vague    []string  // file:line:column of the code that may read a state that the scan cannot identify
	Packages []Package // the specification's own package, followed by the local packages that it imports
	Imports  []string  // the sorted imports from outside its module: providers and CUE's standard library
	Modules  []string  // the directories searched for a cue.mod, nearest first, up to the first that has one
}

// A Location holds the backend settings that locate a state, as far as the scan can determine them.
type Location struct {
	Kind   Value            // the backend's type, such as s3 or local
	Values map[string]Value // by attribute name; an attribute of the workspaces block is named like workspaces.name
	Open   bool             // there may be attributes that are not in Values
}

// A Value is the value of an attribute that is set. Text is valid only if Known is true.
type Value struct {
	Text  string
	Known bool
}

// A Read is a data source that reads the state of another stack.
type Read struct {
	Kind string // terraform_remote_state or tfe_outputs
	Path string // the data source's path in the CUE value
	At   string // file:line:column

	// Config locates the state that is read. For tfe_outputs, it holds the organization and hostname from the
	// data source or its provider.
	Config    Location
	Workspace *Value // nil if the data source sets no workspace
}

// A Package is one of a specification's CUE packages.
type Package struct {
	Dir  string
	Name string
	Uses []Use
}

// A Use is an import of one package by another.
type Use struct {
	Dir  string // the directory of the imported package
	Path string // the import path, as it is written
}

// kinds are the types of data sources that read states.
var kinds = []string{"terraform_remote_state", "tfe_outputs"}

// Parse reads the specification in dir. It returns an error with a position if a file cannot be
// read or parsed.
func Parse(files Files, dir string) (*Specification, error) {
	r := &reader{files: files, imported: map[string]bool{}, packages: map[string]*pkg{}, indexes: map[ast.Node]*index{}, covered: map[ast.Node]bool{}, gaps: map[ast.Node]bool{}, steps: stepsMax}
	s := &Specification{Modules: r.findModule(dir)}
	own, err := r.loadPackage(dir, Name)
	if err != nil {
		return nil, err
	}
	for _, p := range r.order {
		s.Packages = append(s.Packages, Package{p.dir, p.name, p.uses})
	}
	s.Imports = sortedKeys(r.imported)
	s.State = r.stateLocation(own.node)
	s.Reads, s.Vague = r.findReads(own.node)
	return s, nil
}

// A reader holds the state of the scan of one specification.
type reader struct {
	files    Files
	root     string // the root directory of the CUE module
	module   string // the CUE module's import path
	packages map[string]*pkg
	order    []*pkg
	imported map[string]bool // imports from outside the module
	indexes  map[ast.Node]*index
	steps    int // the remaining budget of steps; see [stepsMax]

	unseen  []string // the positions of code that uses an imported package which the scan cannot read
	items   []item
	gaps    map[ast.Node]bool // the syntax nodes that the search for state reads could not analyse
	covered map[ast.Node]bool // the mentions of a data source that were recorded as state reads, and the loops that were expanded
}

// stepsMax limits the work on one specification to a few hundred milliseconds.
const stepsMax = 200_000

// takeStep consumes one step of the budget and returns false if none is left.
func (r *reader) takeStep() bool {
	r.steps--
	return r.steps > 0
}

// A pkg is a CUE package.
type pkg struct {
	dir, name string
	files     []*source
	node      *node // the package's value
	uses      []Use
}

// A source is one parsed CUE file of a package.
type source struct {
	name string
	file *ast.File
	pkg  *pkg
	when bool // the file has an @if attribute, whose condition the scan cannot evaluate
	env  *env
}

// findModule finds the CUE module that contains a directory, and returns the directories in which it has looked.
func (r *reader) findModule(dir string) (looked []string) {
	r.root, r.module = dir, ownModule
	for at := dir; ; at = path.Dir(at) {
		looked = append(looked, at)
		if name := path.Join(at, "cue.mod", "module.cue"); slices.Contains(r.files.List(path.Dir(name)), "module.cue") {
			if module := r.moduleName(name); module != "" {
				r.root, r.module = at, module
			}
			return looked
		}
		if at == "." || at == "/" {
			return looked
		}
	}
}

// moduleName returns the path in a module.cue without its version, or "".
func (r *reader) moduleName(name string) string {
	parsed, err := r.parseFile(name)
	if err != nil { // CUE reports the error when it evaluates the specification
		return ""
	}
	f := &source{name: name, file: parsed, pkg: &pkg{node: &node{r: r}}}
	f.pkg.node.parts = []part{{source: f}}
	if r.resolveImports(f) != nil {
		return ""
	}
	text, _ := f.pkg.node.childNode("module").textValue()
	text, _, _ = strings.Cut(text, "@")
	return text
}

// loadPackage reads a package and its imports. For the specification's own package, it also reads the package's files in the
// parent directories within the module, as CUE does.
func (r *reader) loadPackage(dir, name string) (*pkg, error) {
	if p := r.packages[dir+":"+name]; p != nil {
		return p, nil
	}
	p := &pkg{dir: dir, name: name}
	p.node = &node{r: r}
	r.packages[dir+":"+name] = p
	r.order = append(r.order, p)
	if err := r.loadFiles(p, dir); err != nil {
		return nil, err
	}
	for above := dir; name == Name && len(r.order) == 1 && above != r.root; {
		above = path.Dir(above)
		n := len(p.files)
		if err := r.loadFiles(p, above); err != nil {
			return nil, err
		}
		if len(p.files) > n {
			p.uses = append(p.uses, Use{above, name})
		}
	}
	for _, f := range p.files {
		if err := r.resolveImports(f); err != nil {
			return nil, err
		}
		p.node.parts = append(p.node.parts, part{source: f})
	}
	return p, nil
}

// loadFiles parses the files of a package in one directory.
func (r *reader) loadFiles(p *pkg, dir string) error {
	for _, base := range r.files.List(dir) {
		if path.Ext(base) != ".cue" || strings.HasPrefix(base, "_") || strings.HasPrefix(base, ".") ||
			strings.HasSuffix(base, "_tool.cue") || strings.HasSuffix(base, "_test.cue") {
			continue
		}
		f, err := r.parseFile(path.Join(dir, base))
		if err != nil {
			return err
		}
		name := f.PackageName()
		if p.name == "" && name != "" {
			p.name = name
		}
		if name != p.name || hasFileAttribute(f, "ignore") {
			continue
		}
		p.files = append(p.files, &source{name: path.Join(dir, base), file: f, pkg: p, when: hasFileAttribute(f, "if")})
	}
	return nil
}

func (r *reader) parseFile(name string) (*ast.File, error) {
	data, err := r.files.Read(name)
	if err != nil {
		return nil, err
	}
	if tooDeep(data) {
		return nil, problem.New(api.Invalid, "%s: nested too deep", displayPath(name))
	}
	f, err := parser.ParseFile(displayPath(name), data)
	if err != nil {
		return nil, cueError(name, err)
	}
	return f, nil
}

// hasFileAttribute reports whether a file has an attribute before its package clause.
func hasFileAttribute(f *ast.File, name string) bool {
	return slices.ContainsFunc(f.Preamble(), func(d ast.Decl) bool {
		a, ok := d.(*ast.Attribute)
		return ok && strings.HasPrefix(a.Text, "@"+name+"(")
	})
}

// resolveImports resolves a file's import names.
func (r *reader) resolveImports(f *source) error {
	f.env = &env{node: f.pkg.node, index: r.indexOf(f.file, f.file.Decls), names: map[string]*node{}, source: f}
	f.env.declareNames()
	for spec := range f.file.ImportSpecs() {
		text, err := literal.Unquote(spec.Path.Value)
		if err != nil {
			return cueError(f.name, err)
		}
		full, name, _ := strings.Cut(text, ":")
		full, _, _ = strings.Cut(full, "@")
		rel, own := strings.CutPrefix(full+"/", r.module+"/")
		stands := &node{r: r}
		if !own {
			stands.parts = []part{{foreign: &foreign{source: full}}}
			r.imported[full] = true
		} else if real, ok := r.files.Real(path.Join(r.root, rel)); ok {
			p, err := r.loadPackage(real, name)
			if err != nil {
				return err
			}
			f.pkg.uses = append(f.pkg.uses, Use{p.dir, text})
			stands = p.node
			name = p.name
		}
		if name == "" {
			name = strings.ReplaceAll(path.Base(full), "-", "_")
		}
		if spec.Name != nil {
			name = spec.Name.Name
		}
		f.env.names[name] = stands
		if first, _, _ := strings.Cut(full, "/"); !own && full != toolFunctions && strings.Contains(first, ".") {
			r.noteUnseen(f.file, spec)
		}
	}
	return nil
}

// noteUnseen records where a file uses an imported package that the scan cannot read, because the package belongs neither to
// the module nor to a provider. An example is a package of a module whose root is outside the tree.
func (r *reader) noteUnseen(f *ast.File, of *ast.ImportSpec) {
	ast.Walk(f, func(n ast.Node) bool {
		if x, ok := n.(*ast.SelectorExpr); ok {
			from, isName := x.X.(*ast.Ident)
			if key, _ := keyOf(x.Sel); isName && from.Node == of && key != "#Provider" {
				r.unseen = append(r.unseen, formatPosition(x.Pos()))
			}
		}
		return true
	}, nil)
}

// formatPosition formats a position for display.
func formatPosition(p token.Pos) string { return p.Position().String() }
