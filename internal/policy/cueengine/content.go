package cueengine

import (
	"reflect"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// checkPackage refuses a file of a specification, which would be part of the configuration that it
// checks (docs/concepts/policy.md#unsupported-cue).
func (r *Rule) checkPackage() *problem.Error {
	if r.file.PackageName() != "estate" {
		return nil
	}
	return r.unusableError(r.file.Pos(), "package estate is a specification, not a policy").
		WithHint("move it to another directory, and call its package policy")
}

// checkContent refuses a file that constrains no plan (docs/concepts/policy.md#outcomes). Anything
// not evidently vacuous counts as a rule.
func (r *Rule) checkContent() *problem.Error {
	if r.canFail(r.file.Decls) {
		return nil
	}
	return r.unusableError(token.NoPos, "the file contains no rule").
		WithHint("comments, definitions, hidden fields and fields that take any value do not constrain a plan; " +
			"write a field of the document, such as summary: destroy: 0")
}

// canFail reports whether any of these top-level declarations can be violated.
func (r *Rule) canFail(decls []ast.Decl) bool {
	for _, d := range decls {
		switch d := d.(type) {
		case *ast.Field:
			if !isPrivate(d.Label) && (constrainsValue(d.Value) || r.needsField(d)) {
				return true
			}
		case *ast.EmbedDecl:
			if r.embeddingCanFail(d.Expr) {
				return true
			}
		case *ast.Comprehension:
			if !isNever(d) {
				return true
			}
		case *ast.Ellipsis:
			if d.Type != nil && constrainsValue(d.Type) {
				return true
			}
		default:
			if isStatement(d) {
				return true
			}
		}
	}
	return false
}

// embeddingCanFail is like canFail, for a top-level expression. A disjunction with a vacuous side always holds.
func (r *Rule) embeddingCanFail(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.StructLit:
		return r.canFail(x.Elts)
	case *ast.ParenExpr:
		return r.embeddingCanFail(x.X)
	case *ast.UnaryExpr:
		return x.Op != token.MUL || r.embeddingCanFail(x.X)
	case *ast.BinaryExpr:
		if x.Op == token.OR {
			return r.embeddingCanFail(x.X) && r.embeddingCanFail(x.Y)
		}
		return true
	}
	return constrainsValue(x)
}

// needsField reports whether a field that accepts any value still matters. It does if a private constraint refers to
// it, or if the document may omit it, in which case the field requires its presence.
func (r *Rule) needsField(f *ast.Field) bool {
	name, _, err := ast.LabelName(f.Label)
	if err != nil {
		return false
	}
	known, _ := Field(reflect.TypeFor[api.Document](), name)
	return r.countMentions(name) > r.countLabels(name) || strings.HasSuffix(known.Tag.Get("json"), ",omitempty")
}

// countLabels counts the field labels called name, which are not references.
func (r *Rule) countLabels(name string) (n int) {
	ast.Walk(r.file, func(node ast.Node) bool {
		if f, ok := node.(*ast.Field); ok {
			if label, _, err := ast.LabelName(f.Label); err == nil && label == name {
				n++
			}
		}
		return true
	}, nil)
	return n
}

// constrainsValue reports whether a top-level field's value constrains anything. At deeper levels even _
// does, by requiring presence.
func constrainsValue(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Ident:
		return x.Name != "_"
	case *ast.ParenExpr:
		return constrainsValue(x.X)
	case *ast.StructLit:
		for _, elt := range x.Elts {
			if e, ok := elt.(*ast.Ellipsis); (!ok || e.Type != nil) && isStatement(elt) {
				return true
			}
		}
		return false
	case *ast.ListLit:
		if len(x.Elts) != 1 {
			return true
		}
		e, ok := x.Elts[0].(*ast.Ellipsis)
		return !ok || e.Type != nil && constrainsValue(e.Type)
	}
	return true
}

// isNever reports whether a comprehension starts with a literal `if false`, and so never applies.
func isNever(c *ast.Comprehension) bool {
	guard, ok := c.Clauses[0].(*ast.IfClause)
	if !ok || c.Fallback != nil {
		return false
	}
	lit, ok := guard.Condition.(*ast.BasicLit)
	return ok && lit.Kind == token.FALSE
}

// isPrivate reports whether label is a hidden field or a definition, which the document cannot
// contain.
func isPrivate(label ast.Label) bool {
	name, isIdent, err := ast.LabelName(label)
	return err == nil && isIdent && (strings.HasPrefix(name, "_") || strings.HasPrefix(name, "#"))
}
