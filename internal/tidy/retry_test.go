package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// TestTransactionsKeepTheirInput finds transactions that read a captured variable and then assign
// to it, so that a retry would start from the failed attempt's result. It goes by names; make
// retries finds the changes made through pointers.
func TestTransactionsKeepTheirInput(t *testing.T) {
	err := walkGoFiles(func(path string) error {
		if !strings.Contains(path, "server") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(f) {
			if fn, ok := n.(*ast.FuncLit); ok && isTransaction(fn) {
				for _, target := range overwrittenInputs(fn) {
					t.Errorf("%s: the transaction overwrites its input %s; use another variable", fset.Position(target.Pos()), types.ExprString(target))
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func isTransaction(fn *ast.FuncLit) bool {
	return slices.ContainsFunc(fn.Type.Params.List, func(p *ast.Field) bool {
		return slices.Contains([]string{"*Update", "*postgres.Update", "run.Actor"}, types.ExprString(p.Type))
	})
}

// overwrittenInputs returns the captured variables and fields that fn reads before it first assigns to them.
func overwrittenInputs(fn *ast.FuncLit) (targets []ast.Expr) {
	var read, own []string // such as "c" and "c.Name"
	within := func(part, whole string) bool { return strings.HasPrefix(part+".", whole+".") }
	assign := func(target ast.Expr) {
		name := types.ExprString(target)
		isOwn := slices.ContainsFunc(own, func(o string) bool { return within(name, o) })
		wasRead := slices.ContainsFunc(read, func(r string) bool { return within(name, r) || within(r, name) })
		if wasRead && !isOwn && name != "_" {
			targets = append(targets, target)
		}
		own = append(own, name)
	}
	declare := func(names []*ast.Ident) {
		for _, name := range names {
			own = append(own, name.Name)
		}
	}

	var visit func(ast.Node) bool
	visit = func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			declare(n.Names)
		case *ast.ValueSpec:
			declare(n.Names)
		case *ast.RangeStmt:
			own = append(own, types.ExprString(n.Key), types.ExprString(n.Value))
		case *ast.Ident:
			read = append(read, n.Name)
		case *ast.SelectorExpr:
			read = append(read, types.ExprString(n))
			_, isField := n.X.(*ast.Ident)
			return !isField
		case *ast.IncDecStmt:
			ast.Inspect(n.X, visit)
			assign(n.X)
		case *ast.AssignStmt:
			for _, value := range n.Rhs {
				ast.Inspect(value, visit)
			}
			for _, target := range n.Lhs {
				if n.Tok == token.DEFINE {
					own = append(own, types.ExprString(target))
				} else if n.Tok != token.ASSIGN {
					ast.Inspect(target, visit)
				}
				assign(target)
			}
			return false
		}
		return true
	}
	ast.Inspect(fn, visit)
	return targets
}
