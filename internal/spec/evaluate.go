package spec

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/build"
	"cuelang.org/go/cue/cuecontext"
	"cuelang.org/go/cue/load"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"
	"cuelang.org/go/mod/modfile"
	cuemodule "cuelang.org/go/mod/module"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/spec/schema"
	"github.com/assize-iac/assize/internal/support/problem"
)

// addressFile and unknownFile are the in-memory files that assign each value its address, and that mark the unknown values.
const (
	addressFile = "assize.addresses.cue"
	unknownFile = "assize.unknown.cue"
)

// evaluateValue evaluates the specification with additional files in its package. A survey needs no addresses.
// Without a rewriter, the user's files stay as they are.
func (s *source) evaluateValue(tools Toolbox, isSurvey bool, files map[string][]byte, r *rewriter) (cue.Value, error) {
	packages, err := s.providerPackages(tools, schema.Package{Survey: isSurvey, Wanted: func(typ string) bool { return s.words[typ] }})
	if err != nil {
		return cue.Value{}, err
	}
	for name, data := range files {
		packages[path.Join(s.Dir, name)] = data
	}
	var rewrite func(*ast.File) error
	if r != nil {
		rewrite = r.rewriteFile
	}
	instance := s.loadInstance(packages, rewrite)
	if instance.Err != nil {
		return cue.Value{}, s.convertError(instance.Err)
	}
	return cuecontext.New().BuildInstance(instance), nil
}

// loadInstance loads the specification with additional in-memory packages; rewrite, if not nil, changes
// each of the user's files before it is evaluated. It touches no disk.
func (s *source) loadInstance(packages map[string][]byte, rewrite func(*ast.File) error) *build.Instance {
	overlay := map[string]load.Source{}
	for _, all := range []map[string][]byte{{moduleFile: []byte(moduleText)}, s.Files, packages} {
		for name, data := range all {
			overlay[loaderPath(name)] = load.FromBytes(data)
		}
	}
	return load.Instances([]string{"."}, &load.Config{Dir: loaderPath(s.Dir), Package: Package, Overlay: overlay, Registry: noRegistry{}, Env: []string{},
		Tags: s.tagAssignments(),
		ParseFile: func(name string, src any, c parser.Config) (*ast.File, error) {
			f, err := parser.ParseFile(virtualPath(name), src, c)
			if err == nil {
				s.qualifyImports(f)
			}
			if err != nil || rewrite == nil || s.isGenerated(name) {
				return f, err
			}
			return f, rewrite(f)
		}})[0]
}

// loaderPath converts a path below home for CUE's loader, which needs a drive on Windows.
func loaderPath(name string) string {
	if runtime.GOOS == "windows" {
		return "C:" + filepath.FromSlash(name)
	}
	return name
}

// virtualPath reverses loaderPath.
func virtualPath(name string) string { return filepath.ToSlash(name[len(filepath.VolumeName(name)):]) }

// moduleText is the default module file for a specification that has none.
const moduleText = "module: \"" + module + "@v0\"\nlanguage: version: \"v0.17.0\"\n"

// modules is a CUE module's metadata directory, which holds no user code, and moduleFile is the module
// file in it.
const (
	modules    = home + "/cue.mod"
	moduleFile = modules + "/module.cue"
)

// packageFile returns the path at which CUE looks for a provider's package.
func packageFile(source string) string { return path.Join(modules, "gen", source, "provider.cue") }

// isGenerated reports whether a file is generated rather than the user's.
func (s *source) isGenerated(name string) bool {
	name = virtualPath(name)
	return strings.HasPrefix(name, modules+"/") || path.Base(name) == addressFile || path.Base(name) == unknownFile
}

// providerPackages returns the packages of the imported providers, keyed by file path. as selects how much
// of each to generate.
func (s *source) providerPackages(tools Toolbox, as schema.Package) (map[string][]byte, error) {
	files := map[string][]byte{}
	for source := range s.imports {
		as.Name, as.Source = PackageName(source), source
		if source == Functions {
			functions := tools.Functions
			if as.Wanted != nil {
				functions = s.usedFunctions(functions)
			}
			files[packageFile(source)] = []byte(schema.Functions(as, functions))
			continue
		}
		p := tools.Providers[source]
		if p == nil {
			return nil, s.unknownImport(source)
		}
		files[packageFile(source)] = []byte(p.Generate(as))
	}
	return files, nil
}

// Packages returns, by file, the complete packages of the imported providers and their module, as
// CUE and its language server need them (docs/reference/spec.md#commands). It evaluates nothing.
func Packages(root Root, tools Toolbox) (map[string][]byte, error) {
	s := &source{imports: map[string]token.Pos{}}
	r, err := readSpecification(root, func(full string, at token.Pos) { s.imports[full] = at })
	if err != nil {
		return nil, err
	}
	s.script = r.script
	files, err := s.providerPackages(tools, schema.Package{Plain: true})
	if err == nil && s.Files[moduleFile] == nil {
		files[moduleFile] = []byte(moduleText)
	}
	byPath := map[string][]byte{}
	for name, data := range files {
		byPath[r.hostPath(name)] = data
	}
	return byPath, err
}

// usedFunctions returns the tool's functions that the specification names as #name.
func (s *source) usedFunctions(all map[string]*schema.Function) map[string]*schema.Function {
	used := map[string]*schema.Function{}
	for name, f := range all {
		if s.words["#"+name] {
			used[name] = f
		}
	}
	return used
}

// unknownImport returns the error for an import that matches no provider schema.
func (s *source) unknownImport(source string) error {
	p := invalidError("%s", withPositions(fmt.Sprintf("import failed: provider %q not found", source), []string{s.formatPosition(s.imports[source])}))
	if strings.Count(source, "/") != 2 {
		return p.WithHint("%s", s.importsHint())
	}
	return p.WithHint("run: assize spec init")
}

// PackageName returns a provider's package name: the last element of its address, as a CUE identifier.
func PackageName(source string) string {
	name := strings.ReplaceAll(path.Base(source), "-", "_")
	if token.Lookup(name).IsKeyword() {
		return name + "_"
	}
	return name
}

// qualifyImports adds the package name to the import of a provider whose own name is a keyword.
func (s *source) qualifyImports(f *ast.File) {
	for spec := range f.ImportSpecs() {
		source, _ := strconv.Unquote(spec.Path.Value) // the loader reports an invalid one
		if _, isProvider := s.imports[source]; isProvider && token.Lookup(path.Base(source)).IsKeyword() {
			spec.Path.Value = strconv.Quote(source + ":" + PackageName(source))
		}
	}
}

// noRegistry has no modules: a specification is evaluated without a network.
type noRegistry struct{}

func (noRegistry) ModFile(_ context.Context, m cuemodule.Version) (*modfile.File, error) {
	return nil, noModule(m)
}

func (noRegistry) Fetch(_ context.Context, m cuemodule.Version) (cuemodule.SourceLoc, error) {
	return cuemodule.SourceLoc{}, noModule(m)
}

func (noRegistry) ModuleVersions(context.Context, string) ([]string, error) { return nil, nil }

func noModule(m cuemodule.Version) error {
	return problem.New(api.Invalid, "module %v is not available: a specification can import only providers, the CUE standard library and packages of its own module", m)
}

// fieldNames returns the names of the fields of a struct that are set, in the order of the
// text.
func fieldNames(v cue.Value) []string {
	var names []string
	it, err := v.Fields()
	for err == nil && it.Next() {
		if it.Selector().LabelType() == cue.StringLabel { // a list that fails has elements as its fields
			names = append(names, it.Selector().Unquoted())
		}
	}
	return slices.Clip(names)
}

// definitionText returns the string in a value's definition, such as #kind, or "".
func definitionText(v cue.Value, name string) string {
	t, _ := definition(choose(v).Value, name).String()
	return t
}
