package mutate

import (
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/policy"
)

// cueEdits returns the mutations of a CUE file. In CUE, the whole file is one rule.
func cueEdits(f policy.File) ([]edit, error) {
	file, err := parser.ParseFile(f.Name, f.Data, parser.ParseComments)
	if err != nil {
		return nil, err
	}
	r := cueReader{text: string(f.Data), rule: strings.TrimSuffix(f.Name, ".cue")}
	r.mutateDeclarations(file.Decls, countStatements(file.Decls) > 1)
	return r.edits, nil
}

type cueReader struct {
	text  string
	rule  string
	edits []edit
}

func (r *cueReader) replaceNode(n ast.Node, with, change string, killer killingPlan) {
	pos := n.Pos()
	r.edits = append(r.edits, edit{from: pos.Offset(), to: n.End().Offset(), with: with, line: pos.Line(), rule: r.rule, change: change, killer: killer})
}

func (r *cueReader) sourceText(n ast.Node) string { return r.text[n.Pos().Offset():n.End().Offset()] }

// countStatements counts the declarations that constrain something.
func countStatements(decls []ast.Decl) (n int) {
	for _, d := range decls {
		switch d.(type) {
		case *ast.Package, *ast.ImportDecl, *ast.CommentGroup, *ast.Attribute, *ast.LetClause, *ast.Ellipsis:
		default:
			n++
		}
	}
	return n
}

// mutateDeclarations mutates the declarations of a struct or file. A file's only statement is never
// dropped, since the file would not load.
func (r *cueReader) mutateDeclarations(decls []ast.Decl, droppable bool) {
	for _, d := range decls {
		switch d := d.(type) {
		case *ast.Field:
			r.mutateField(d, droppable)
		case *ast.EmbedDecl:
			r.mutateValue(d.Expr)
		case *ast.Comprehension:
			r.mutateComprehension(d)
		case *ast.LetClause:
			r.mutateComparisons(d.Expr)
		case *ast.Ellipsis:
			if d.Type != nil {
				r.mutateValue(d.Type)
			}
		}
	}
}

// mutateField drops a field, misspells its label and weakens its value. A field such as type: string
// exists only for guards to read, and constrains nothing.
func (r *cueReader) mutateField(f *ast.Field, droppable bool) {
	name, _, err := ast.LabelName(f.Label)
	private := err != nil || strings.HasPrefix(name, "_") || strings.HasPrefix(name, "#")
	if _, declares := f.Value.(*ast.Ident); declares && !private {
		return
	}
	if !private {
		if droppable {
			// Wrap the field in `if false` instead of deleting it. Whatever it refers to must stay in use, or CUE would
			// not load the file.
			r.replaceNode(f, "if false {"+r.sourceText(f)+"}", "dropped "+briefQuote(r.sourceText(f)), breaksOnlyConstraint)
		}
		label := r.sourceText(f.Label)
		r.replaceNode(f.Label, misspell(label), "changed "+label+" to "+misspell(label)+" in "+briefQuote(r.sourceText(f)), nearBoundary)
	}
	r.mutateValue(f.Value)
}

// mutateValue weakens a constraint, one operand at a time if it has several.
func (r *cueReader) mutateValue(x ast.Expr) {
	switch x := x.(type) {
	case *ast.StructLit:
		r.mutateDeclarations(x.Elts, x.Lbrace.IsValid())
	case *ast.ListLit:
		for _, elt := range x.Elts {
			if e, ok := elt.(*ast.Ellipsis); ok && e.Type != nil {
				r.mutateValue(e.Type)
			} else if !ok {
				r.mutateValue(elt)
			}
		}
	case *ast.ParenExpr:
		r.mutateValue(x.X)
	case *ast.BinaryExpr:
		if x.Op == token.AND || x.Op == token.OR {
			r.mutateValue(x.X)
			r.mutateValue(x.Y)
			return
		}
		r.mutateComparisons(x)
	case *ast.UnaryExpr:
		r.mutateBound(x)
	case *ast.BasicLit:
		if x.Kind != token.NULL {
			r.widenBound(x, kindOf(x))
		}
	case *ast.Comprehension:
		r.mutateComprehension(x)
	default:
		r.mutateComparisons(x)
	}
}

// mutateBound inverts a bound and widens it to all values of its kind.
func (r *cueReader) mutateBound(x *ast.UnaryExpr) {
	op := oppositeOperator(x.Op.String())
	if op == "" {
		r.widenBound(x, kindOf(x.X))
		return
	}
	written := op + r.sourceText(x.X)
	if op == "==" {
		written = r.sourceText(x.X)
	}
	r.replaceNode(x, written, "turned "+briefQuote(r.sourceText(x))+" into "+briefQuote(written), nearBoundary)
	r.widenBound(x, kindOf(x.X))
}

func (r *cueReader) widenBound(x ast.Expr, kind string) {
	r.replaceNode(x, kind, "widened "+briefQuote(r.sourceText(x))+" to "+kind, breaksOnlyConstraint)
}

// kindOf returns a literal's type, or the top type for any other expression.
func kindOf(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.UnaryExpr: // a sign
		return kindOf(x.X)
	case *ast.Interpolation:
		return "string"
	case *ast.BasicLit:
		switch x.Kind {
		case token.STRING:
			return "string"
		case token.INT, token.FLOAT:
			return "number"
		case token.TRUE, token.FALSE:
			return "bool"
		}
	}
	return "_"
}

// mutateComprehension makes guards false, and mutates them and their bodies.
func (r *cueReader) mutateComprehension(c *ast.Comprehension) {
	for _, clause := range c.Clauses {
		if guard, ok := clause.(*ast.IfClause); ok {
			r.replaceNode(guard.Condition, "false && ("+r.sourceText(guard.Condition)+")", "turned the guard "+briefQuote(r.sourceText(guard.Condition))+" into false", matchesGuard)
			r.mutateComparisons(guard.Condition)
		}
	}
	r.mutateValue(c.Value)
}

// mutateComparisons inverts each comparison in an expression and misspells its string operands.
func (r *cueReader) mutateComparisons(x ast.Expr) {
	ast.Walk(x, func(n ast.Node) bool {
		b, ok := n.(*ast.BinaryExpr)
		if !ok {
			return true
		}
		op := oppositeOperator(b.Op.String())
		if op == "" {
			return true
		}
		at := b.OpPos.Offset()
		r.edits = append(r.edits, edit{
			from: at, to: at + len(b.Op.String()), with: op, line: b.OpPos.Line(), rule: r.rule,
			change: "turned " + b.Op.String() + " into " + op + " in " + briefQuote(r.sourceText(b)), killer: nearBoundary,
		})
		for _, side := range []ast.Expr{b.X, b.Y} {
			if lit, ok := side.(*ast.BasicLit); ok && lit.Kind == token.STRING {
				r.replaceNode(lit, misspell(lit.Value), "turned "+briefQuote(lit.Value)+" into "+briefQuote(misspell(lit.Value)), nearBoundary)
			}
		}
		return true
	}, nil)
}
