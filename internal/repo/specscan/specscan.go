// Package specscan statically scans a CUE specification for its backend, remote state
// references and imported packages. It resolves constants within fixed limits, without
// providers or the CUE evaluator (docs/concepts/scan.md).
//
// Unification never changes a concrete value: if one conjunct sets a field to "s3", the
// result is "s3" or an error. Values that the scan finds are therefore correct, but it
// may miss some.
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

// ownModule is the module of a specification without a cue.mod (docs/reference/spec.md#files-and-imports).
const ownModule = "estate.local"

// toolFunctions is the import path of the tool's own functions (docs/reference/spec.md#unknown-values-and-functions).
const toolFunctions = "terraform.io/builtin/functions"

// Root is the path from the tool's working directory to the specification, and the value of #root
// in the tool's functions (docs/reference/spec.md#working-directory).
const Root = "../.."

// Files is the tree that contains a specification. Paths are relative to its root, with slashes.
type Files interface {
	List(dir string) []string               // file names in a directory; none if it does not exist
	Read(name string) ([]byte, error)       // the bytes of a file
	Real(dir string) (real string, ok bool) // a directory's path with links resolved; false if that is outside the tree
}

// A Specification is the result of statically analysing a specification's source.
type Specification struct {
	State    Location  // of its own
	Reads    []Read    // of other states
	Vague    []string  // file:line:column of possible reads of unknown states
	Packages []Package // its packages, its own first
	Imports  []string  // imports from outside its module: providers and CUE's standard library; sorted
	Modules  []string  // directories that would be its module if they held a cue.mod, and the one that is; nearest first
}

// Location holds the known attributes of a state's location.
type Location struct {
	Kind   Value            // s3, local, ...
	Values map[string]Value // by attribute; those of workspaces as workspaces.name
	Open   bool             // there may be attributes that are not in Values
}

// A Value is a string that is set. Its content is determined only if Known is true.
type Value struct {
	Text  string
	Known bool
}

// A Read is a data source that reads the state of another stack.
type Read struct {
	Kind string // terraform_remote_state or tfe_outputs
	Path string // in CUE
	At   string // file:line:column

	// Config locates the state. For tfe_outputs it holds organization and hostname, from the data
	// source or its provider.
	Config    Location
	Workspace *Value // nil if not set
}

// A Package is one of a specification's CUE packages.
type Package struct {
	Dir  string
	Name string
	Uses []Use
}

// A Use is an import of one package by another.
type Use struct {
	Dir  string // of the package
	Path string // as it is written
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

// A reader reads one specification.
type reader struct {
	files    Files
	root     string // of the module
	module   string // its path
	packages map[string]*pkg
	order    []*pkg
	imported map[string]bool // imports from outside the module
	indexes  map[ast.Node]*index
	steps    int // that are left

	unseen  []string // positions that use unknown imports
	items   []item
	gaps    map[ast.Node]bool // nodes that the survey could not analyse
	covered map[ast.Node]bool // mentions that became reads, and loops that were expanded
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

// A source is a file.
type source struct {
	name string
	file *ast.File
	pkg  *pkg
	when bool // included conditionally by an attribute that cannot be evaluated here
	env  *env
}

// findModule finds the module that contains the directory.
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
	if err != nil { // CUE's to report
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

// loadPackage reads a package and its imports. For the requested package, CUE also includes its files in
// parent directories of the module.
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

// noteUnseen records a file's uses of a package that is neither in the module nor a provider's,
// such as one from a module rooted outside the tree.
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
