package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// flowParts maps each part of flow.Record to the other struct types that hold its data.
var flowParts = map[string][]string{
	"Branch":    {"pendingStack", "notice"},
	"Gate":      {"pendingMerge", "waitingApply", "ruleWait"},
	"Inbox":     nil,
	"Issues":    nil,
	"Poller":    nil,
	"Publisher": nil,
	"Requests":  nil,
	"Reviews":   {"reviewOffsets", "reviewFacts", "sameCode"},
}

// flowReaders are the methods of a part's fields that other code may call, because they do not change the field.
var flowReaders = []string{"decideAgain", "DestroysAll", "Enforce", "ForStack", "ListAnnouncedCode", "Of", "SeenBy", "Shows", "Sub", "Error"}

// Only a part's own methods may write its fields, in package flow and in its driver.
func TestFlowPartsOwnTheirFields(t *testing.T) {
	fset := token.NewFileSet()
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	flow, files := checkTypes(t, fset, "../rollout/flow", nil, info)
	_, driverFiles := checkTypes(t, fset, "../server/pullrequest", flow, info)

	owners := map[types.Object]string{}
	for part, others := range flowParts {
		for _, name := range append(others, part) {
			for field := range flow.Scope().Lookup(name).Type().Underlying().(*types.Struct).Fields() {
				owners[field] = part
			}
		}
	}

	writes := map[string]int{}
	for _, file := range append(files, driverFiles...) {
		for _, declaration := range file.Decls {
			for _, field := range listWrittenFields(declaration) {
				owner := owners[info.Uses[field]]
				writes[owner]++
				if owner != "" && owner != findReceiver(declaration) {
					t.Errorf("%s: only a method of flow.%s may write %s", fset.Position(field.Pos()), owner, field.Name)
				}
			}
		}
	}
	for part := range flowParts {
		if writes[part] == 0 {
			t.Errorf("nothing writes a field of flow.%s, so it is no part", part)
		}
	}
}

// onlyImport resolves the import of one package. The types of all other packages stay unknown, which keeps the check fast.
type onlyImport struct{ known *types.Package }

func (i onlyImport) Import(path string) (*types.Package, error) {
	if i.known != nil && strings.HasSuffix(path, "/"+i.known.Name()) {
		return i.known, nil
	}
	return nil, os.ErrNotExist
}

// checkTypes resolves the names in a package without its tests, as far as they come from the package itself or from imported.
func checkTypes(t *testing.T, fset *token.FileSet, dir string, imported *types.Package, info *types.Info) (*types.Package, []*ast.File) {
	t.Helper()
	files := parseFiles(t, fset, dir)
	config := types.Config{Importer: onlyImport{imported}, Error: func(error) {}}
	checked, _ := config.Check(dir, fset, files, info)
	return checked, files
}

// parseFiles parses a package without its tests.
func parseFiles(t *testing.T, fset *token.FileSet, dir string) []*ast.File {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "*.go"))
	var files []*ast.File
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	if len(files) == 0 {
		t.Fatalf("%s has no Go files", dir)
	}
	return files
}

// findReceiver returns the name of a method's receiver type, or "".
func findReceiver(declaration ast.Decl) string {
	if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv != nil {
		return strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*")
	}
	return ""
}

// listWrittenFields returns the selected names in every expression that a declaration assigns to, takes
// the address of, deletes from, or calls a method on that is not one of flowReaders.
func listWrittenFields(declaration ast.Decl) (fields []*ast.Ident) {
	ast.Inspect(declaration, func(node ast.Node) bool {
		for _, target := range listTargets(node) {
			fields = append(fields, listSelected(target)...)
		}
		return true
	})
	return fields
}

func listTargets(node ast.Node) []ast.Expr {
	targets := listAssigned(node)
	if call, ok := node.(*ast.CallExpr); ok && targets == nil {
		if method, ok := call.Fun.(*ast.SelectorExpr); ok && !slices.Contains(flowReaders, method.Sel.Name) {
			return []ast.Expr{method.X}
		}
	}
	return targets
}

// listAssigned returns the expressions that a node assigns to, takes the address of, or changes in place.
func listAssigned(node ast.Node) []ast.Expr {
	switch n := node.(type) {
	case *ast.AssignStmt:
		return n.Lhs
	case *ast.IncDecStmt:
		return []ast.Expr{n.X}
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			return []ast.Expr{n.X}
		}
	case *ast.CallExpr:
		if slices.Contains([]string{"clear", "delete", "maps.Copy", "maps.DeleteFunc", "slices.DeleteFunc", "slices.Sort", "slices.SortFunc"}, types.ExprString(n.Fun)) {
			return n.Args[:1]
		}
	}
	return nil
}

// listSelected returns b and c for the expression a.b[i].c.
func listSelected(e ast.Expr) []*ast.Ident {
	switch e := e.(type) {
	case *ast.SelectorExpr:
		return append(listSelected(e.X), e.Sel)
	case *ast.IndexExpr:
		return listSelected(e.X)
	case *ast.StarExpr:
		return listSelected(e.X)
	}
	return nil
}
