package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// An edit replaces a Boolean expression. A constant drops it: true from &&, and false from ||.
type edit string

const (
	negate  edit = "negate"
	toTrue  edit = "true"
	toFalse edit = "false"
)

// A mutant is one edit of one expression.
type mutant struct {
	name       string // FILE:LINE:COLUMN+LENGTH:EDIT
	file, pkg  string
	start, end int // byte offsets
	text       string
	edit       edit
}

func (m mutant) describeEdit() string {
	if m.edit == negate {
		return "negate " + m.text
	}
	return "replace " + m.text + " with " + string(m.edit)
}

// listMutants returns every mutant of the scope, in a fixed order.
func (s scope) listMutants() ([]mutant, error) {
	root := os.DirFS(s.root)
	var all []mutant
	for _, pattern := range s.files {
		files, err := fs.Glob(root, pattern)
		if err != nil {
			return nil, err
		}
		files = slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") })
		if len(files) == 0 {
			return nil, fmt.Errorf("no file matches %s: correct the scope in tools/mutate/main.go", pattern)
		}
		for _, file := range files {
			source, err := fs.ReadFile(root, file)
			if err != nil {
				return nil, err
			}
			mutants, err := parseMutants(file, string(source))
			if err != nil {
				return nil, err
			}
			all = append(all, mutants...)
		}
	}
	return all, nil
}

// parseMutants returns the mutants of one file.
func parseMutants(file, source string) ([]mutant, error) {
	positions := token.NewFileSet()
	tree, err := parser.ParseFile(positions, file, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}

	found := editsByNode{}
	var mutants []mutant
	ast.PreorderStack(tree, nil, func(node ast.Node, parents []ast.Node) bool {
		found.addConditionsOf(node, parents)
		start := positions.Position(node.Pos())
		end := positions.Position(node.End())
		for _, e := range found[node] {
			mutants = append(mutants, mutant{
				name:  fmt.Sprintf("%s+%d:%s", start, end.Offset-start.Offset, e),
				file:  file,
				pkg:   tree.Name.Name,
				start: start.Offset,
				end:   end.Offset,
				text:  strings.Join(strings.Fields(source[start.Offset:end.Offset]), " "),
				edit:  e,
			})
		}
		return true
	})
	return mutants, nil
}

// editsByNode has an entry for each condition and its parts. It is empty if its edits would repeat others.
type editsByNode map[ast.Node][]edit

// addConditionsOf adds the expressions that the syntax of a node shows to be Boolean.
func (found editsByNode) addConditionsOf(node ast.Node, parents []ast.Node) {
	switch node := node.(type) {
	case *ast.IfStmt:
		found.addConditions(node.Cond)
	case *ast.ForStmt:
		found.addConditions(node.Cond)
	case *ast.SwitchStmt:
		if node.Tag == nil {
			for _, clause := range node.Body.List {
				found.addConditions(clause.(*ast.CaseClause).List...)
			}
		}
	case *ast.ReturnStmt:
		if isInPredicate(parents) {
			found.addConditions(node.Results...)
		}
	case *ast.UnaryExpr:
		if node.Op == token.NOT {
			found.addConditions(node)
		}
	case *ast.BinaryExpr:
		if node.Op.Precedence() <= token.EQL.Precedence() { // a comparison, && or ||
			found.addConditions(node)
		}
	}
}

func (found editsByNode) addConditions(conditions ...ast.Expr) {
	for _, condition := range conditions {
		found.addExpression(condition, negate, toTrue, toFalse)
	}
}

func (found editsByNode) addExpression(e ast.Expr, edits ...edit) {
	e = ast.Unparen(e)
	if _, seen := found[e]; seen {
		return
	}
	found[e] = edits

	switch e := e.(type) {
	case *ast.Ident:
		if e.Name == "true" || e.Name == "false" {
			found[e] = nil
		}
	case *ast.UnaryExpr:
		found.addExpression(e.X)
	case *ast.BinaryExpr:
		switch e.Op {
		case token.LAND:
			found.addOperands(e, toTrue)
		case token.LOR:
			found.addOperands(e, toFalse)
		}
	}
}

// addOperands treats a && b && c as three operands, although the parser nests the first two.
func (found editsByNode) addOperands(e *ast.BinaryExpr, drop edit) {
	for _, operand := range []ast.Expr{e.X, e.Y} {
		if chain, ok := operand.(*ast.BinaryExpr); ok && chain.Op == e.Op {
			found.addExpression(operand)
		} else {
			found.addExpression(operand, negate, drop)
		}
	}
}

// isInPredicate reports whether the innermost function returns just a bool.
func isInPredicate(parents []ast.Node) bool {
	var results *ast.FieldList
	for _, parent := range parents {
		switch function := parent.(type) {
		case *ast.FuncDecl:
			results = function.Type.Results
		case *ast.FuncLit:
			results = function.Type.Results
		}
	}
	return results.NumFields() == 1 && types.ExprString(results.List[0].Type) == "bool"
}

// instrumentSource returns a file in which each mutant takes effect if the variable activeMutant names it.
// A dropped expression is not evaluated, and the line numbers stay the same.
func instrumentSource(source string, mutants []mutant) string {
	prefixes := map[edit]string{
		negate:  "((activeMutant == %q) != (",
		toTrue:  "(activeMutant == %q || (",
		toFalse: "(activeMutant != %q && (",
	}
	outerFirst := func(a, b mutant) int { return cmp.Compare(b.end, a.end) }
	insertions := make([]string, len(source)+1)
	for _, m := range slices.SortedStableFunc(slices.Values(mutants), outerFirst) {
		insertions[m.start] += fmt.Sprintf(prefixes[m.edit], m.name)
		insertions[m.end] += "))"
	}

	var out strings.Builder
	for i := range len(source) {
		out.WriteString(insertions[i])
		out.WriteByte(source[i])
	}
	return out.String() + insertions[len(source)]
}
