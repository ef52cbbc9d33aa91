package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const hostedPackage = "internal/rollout/hosted"

// Only package hosted may write the fields of a rollout and of its stacks. Other packages construct them, read them,
// and report events to their methods.
func TestHostedOwnsTheRollout(t *testing.T) {
	checker := newSourceChecker(t)
	graph := readImportGraph(t)
	checked := 0
	for pkg := range packageImports(t) {
		if !slices.Contains(listDependencies(graph, strings.TrimPrefix(pkg, "internal/")), "rollout/hosted") {
			continue
		}
		checked++
		files := parseFiles(t, checker.fset, filepath.Join("..", "..", pkg))
		for _, field := range checker.listRolloutWrites(files) {
			t.Errorf("%s: only package hosted may write %s; give it a method that is named after the event", checker.fset.Position(field.Pos()), field.Name)
		}
	}
	if checked == 0 {
		t.Error("no package imports " + hostedPackage)
	}
}

func TestRolloutWritesAreFound(t *testing.T) {
	checker := newSourceChecker(t)
	for _, test := range []struct{ statement, written string }{
		{statement: `r.Stale = true`, written: "Stale"},
		{statement: `r.Members[0].Plans++`, written: "Plans"},
		{statement: `r.Member("app").Status = "failed"`, written: "Status"},
		{statement: `for _, m := range slices.Clone(r.Members) { m.Ties.Dependents = nil }`, written: "Ties"},
		{statement: `delete(r.Lowered, "app")`, written: "Lowered"},
		{statement: `_ = &r.Rules.Root`, written: "Rules"},
		{statement: `*r.Member("app") = hosted.Member{}`, written: "Member"},
		{statement: `r.Fail("reason")`},
		{statement: `doc := r.Document(); doc.Status = "failed"`},
	} {
		source := `package p; import ("slices"; "` + module + "/" + hostedPackage + `"); func f(r *hosted.Rollout) { ` + test.statement + ` }`
		file, err := parser.ParseFile(checker.fset, "p.go", source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		written := ""
		for _, field := range checker.listRolloutWrites([]*ast.File{file}) {
			written += field.Name
		}
		if written != test.written {
			t.Errorf("%s writes %q, want %q", test.statement, written, test.written)
		}
	}
}

// A sourceChecker resolves types from the module's source, without compiling. Of other packages, it knows only the
// generic ones through which a rollout can pass, which keeps it fast.
type sourceChecker struct {
	t        *testing.T
	fset     *token.FileSet
	goRoot   string
	imported map[string]*types.Package
}

func newSourceChecker(t *testing.T) *sourceChecker {
	goRoot, err := exec.Command("go", "env", "GOROOT").Output() // a test that is built with -trimpath does not know it
	if err != nil {
		t.Fatal(err)
	}
	return &sourceChecker{t: t, fset: token.NewFileSet(), goRoot: strings.TrimSpace(string(goRoot)), imported: map[string]*types.Package{}}
}

func (c *sourceChecker) Import(path string) (*types.Package, error) {
	var dir string
	if pkg, isOwn := strings.CutPrefix(path, module+"/"); isOwn {
		dir = filepath.Join("..", "..", pkg)
	} else if slices.Contains([]string{"cmp", "iter", "maps", "slices"}, path) {
		dir = filepath.Join(c.goRoot, "src", path)
	} else {
		return nil, os.ErrNotExist
	}
	if c.imported[path] == nil {
		config := types.Config{Importer: c, IgnoreFuncBodies: true, Error: func(error) {}}
		c.imported[path], _ = config.Check(path, c.fset, parseFiles(c.t, c.fset, dir), nil)
	}
	return c.imported[path], nil
}

// listRolloutWrites returns the fields of hosted.Rollout and hosted.Member that the files write. For an
// assignment to a whole value through a pointer, it returns the name of the type.
func (c *sourceChecker) listRolloutWrites(files []*ast.File) (written []*ast.Ident) {
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Selections: map[*ast.SelectorExpr]*types.Selection{}}
	config := types.Config{Importer: c, Error: func(error) {}}
	_, _ = config.Check("checked", c.fset, files, info)

	for _, file := range files {
		for node := range ast.Preorder(file) {
			targets := listAssigned(node)
			if receiver := findChangedReceiver(info, node); receiver != nil {
				targets = append(targets, receiver)
			}
			for _, target := range targets {
				if field := findOwnedField(info, target); field != nil {
					written = append(written, field)
				}
			}
		}
	}
	return written
}

// findChangedReceiver returns x if node is x.Method, x is no pointer, and the method takes its address.
// The methods of package hosted do not count.
func findChangedReceiver(info *types.Info, node ast.Node) ast.Expr {
	selector, _ := node.(*ast.SelectorExpr)
	selection := info.Selections[selector]
	if selection == nil || selection.Kind() != types.MethodVal || isHosted(selection.Obj()) {
		return nil
	}
	_, isPointer := selection.Recv().(*types.Pointer)
	_, needsPointer := selection.Obj().(*types.Func).Signature().Recv().Type().(*types.Pointer)
	if needsPointer && !isPointer {
		return selector.X
	}
	return nil
}

// findOwnedField returns the innermost field of a rollout or of one of its stacks that contains target, or nil.
func findOwnedField(info *types.Info, target ast.Expr) *ast.Ident {
	switch e := ast.Unparen(target).(type) {
	case *ast.SelectorExpr:
		if findOwnedType(info.TypeOf(e.X)) != "" {
			return e.Sel
		}
		return findOwnedField(info, e.X)
	case *ast.IndexExpr:
		return findOwnedField(info, e.X)
	case *ast.StarExpr:
		if name := findOwnedType(info.TypeOf(e.X)); name != "" {
			return &ast.Ident{NamePos: e.Pos(), Name: name}
		}
		return findOwnedField(info, e.X)
	}
	return nil
}

// findOwnedType returns Rollout or Member if t is that type of package hosted or a pointer to it, and otherwise "".
func findOwnedType(t types.Type) string {
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	named, ok := t.(*types.Named)
	if ok && isHosted(named.Obj()) && slices.Contains([]string{"Rollout", "Member"}, named.Obj().Name()) {
		return named.Obj().Name()
	}
	return ""
}

func isHosted(object types.Object) bool {
	return object.Pkg() != nil && object.Pkg().Path() == module+"/"+hostedPackage
}
