package cueengine

import (
	"slices"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/token"
)

// LeadsOut reports whether the field at pos refers to a regular field outside the helper (hidden field or definition)
// that contains it, either directly or through other helpers.
func (r *Rule) LeadsOut(pos token.Pos) bool {
	var outer, inner *ast.Field
	ast.Walk(r.file, func(n ast.Node) bool {
		f, isField := n.(*ast.Field)
		if !isField || !enclosesPosition(f, pos) {
			return true
		}
		inner = f
		if outer == nil && isPrivate(f.Label) {
			outer = f
		}
		return true
	}, nil)
	return outer == nil || r.leadsToDocument(inner.Value, outer, map[ast.Node]bool{})
}

// HandsOver reports whether a helper (hidden field or definition) on path refers to the plan document while the error
// at pos lies outside that helper. If so, the helper has passed plan values to a template that fails.
func (r *Rule) HandsOver(path []string, pos token.Pos) (hands bool) {
	ast.Walk(r.file, func(n ast.Node) bool {
		f, isField := n.(*ast.Field)
		if !isField || !isPrivate(f.Label) {
			return true
		}
		name, _, _ := ast.LabelName(f.Label)
		if slices.Contains(path, name) && !enclosesPosition(f, pos) && r.leadsToDocument(f.Value, f, map[ast.Node]bool{}) {
			hands = true
		}
		return true
	}, nil)
	return hands
}

func enclosesPosition(n ast.Node, pos token.Pos) bool {
	return pos.IsValid() && n.Pos().Offset() <= pos.Offset() && pos.Offset() < n.End().Offset()
}

// Computes reports whether the policy's field at pos computes its value from the plan document.
func (r *Rule) Computes(pos token.Pos) bool {
	var inner *ast.Field
	ast.Walk(r.file, func(n ast.Node) bool {
		if f, isField := n.(*ast.Field); isField && enclosesPosition(f, pos) {
			inner = f
		}
		return true
	}, nil)
	return inner != nil && r.leadsToDocument(inner.Value, inner, map[ast.Node]bool{})
}

// Takes reports whether the expression or field value at a position is a reference to the document,
// or a function call on one.
func (r *Rule) Takes(pos token.Pos) (takes bool) {
	ast.Walk(r.file, func(n ast.Node) bool {
		if takes || !enclosesPosition(n, pos) {
			return false
		}
		x, isExpr := n.(ast.Expr)
		if f, isField := n.(*ast.Field); isField {
			x, isExpr = f.Value, true
		}
		if isExpr && n.Pos().Offset() == pos.Offset() {
			switch x.(type) {
			case *ast.Ident, *ast.SelectorExpr, *ast.IndexExpr, *ast.CallExpr:
				takes = r.leadsToDocument(x, x, map[ast.Node]bool{})
			}
		}
		return true
	}, nil)
	return takes
}

func (r *Rule) leadsToDocument(n, helper ast.Node, seen map[ast.Node]bool) (out bool) {
	ast.Walk(n, func(n ast.Node) bool {
		name, isIdent := n.(*ast.Ident)
		if !isIdent || name.Node == nil || out || seen[name.Node] {
			return !out
		}
		seen[name.Node] = true
		origin := r.sources[name.Node]
		if f, isField := origin.(*ast.Field); isField {
			out = !isPrivate(f.Label) && !enclosesPosition(helper, f.Pos())
			origin = f.Value
		}
		out = out || origin != nil && r.leadsToDocument(origin, helper, seen)
		return true
	}, nil)
	return out
}

// referenceOrigins maps each identifier's target to its source: the whole field, or the expression of a let
// clause or loop variable.
func referenceOrigins(file *ast.File) map[ast.Node]ast.Node {
	out := map[ast.Node]ast.Node{}
	ast.Walk(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			out[n], out[n.Value] = n, n
			if alias, ok := n.Value.(*ast.Alias); ok {
				out[alias.Expr] = n
			}
		case *ast.LetClause:
			out[n], out[n.Ident] = n.Expr, n.Expr
		case *ast.Alias:
			out[n] = n.Expr
		case *ast.ForClause:
			out[n.Value] = n.Source
			if n.Key != nil {
				out[n.Key] = n.Source
			}
		}
		return true
	}, nil)
	return out
}
