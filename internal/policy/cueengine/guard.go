package cueengine

import (
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// An UnsafeGuard is an expression that branches on an attribute without constraining it, so that an
// unknown value passes (docs/concepts/policy.md#guards).
type UnsafeGuard struct {
	Pos   token.Pos
	What  string   // description, for a note
	Path  []string // from after or before down to the attribute; [Any] for any field or element
	Below bool     // unknown values below the attribute also matter
}

// Any is the wildcard for every field or element in the path of an [UnsafeGuard].
const Any = "*"

// UnsafeGuards finds guards that use ==, test presence or pass an attribute to a function; loops over
// possibly unknown values; len, which returns 1 for them; and interpolations, which contain only
// the unknown marker.
func (r *Rule) UnsafeGuards() []UnsafeGuard {
	var out []UnsafeGuard
	ast.Walk(r.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Comprehension:
			if guardsOnKind(n) {
				return false
			}
			for _, clause := range n.Clauses {
				out = append(out, r.blindClause(clause)...)
			}
		case *ast.CallExpr:
			name := r.functionName(n.Fun)
			if isText := strings.Contains(name, ".Marshal"); name == "len" || isText {
				out = append(out, r.blindArguments(n, name, isText)...)
			}
		}
		return true
	}, nil)
	return out
}

func (r *Rule) blindArguments(call *ast.CallExpr, what string, below bool) (out []UnsafeGuard) {
	for _, arg := range call.Args {
		if path := r.attributePath(arg); path != nil {
			out = append(out, UnsafeGuard{Pos: call.Pos(), What: what, Path: path, Below: below})
		}
	}
	return out
}

// blindClause finds the conditions in a clause that are false for an unknown value. It excludes ==
// _|_, and != between values, which an unknown value always satisfies.
func (r *Rule) blindClause(clause ast.Clause) (out []UnsafeGuard) {
	if loop, ok := clause.(*ast.ForClause); ok {
		if path := r.attributePath(loop.Source); path != nil {
			out = append(out, UnsafeGuard{Pos: loop.For, What: "a loop", Path: path})
		}
		return out
	}
	guard, ok := clause.(*ast.IfClause)
	if !ok {
		return nil
	}
	ast.Walk(guard.Condition, func(n ast.Node) bool {
		switch x := n.(type) {
		case *ast.BinaryExpr:
			for _, operand := range []ast.Expr{x.X, x.Y} {
				path := r.attributePath(operand)
				switch isBottom := isBottom(x.X) || isBottom(x.Y); {
				case path == nil:
				case x.Op == token.EQL && !isBottom:
					out = append(out, UnsafeGuard{Pos: guard.If, What: "an == guard", Path: path})
				case x.Op == token.NEQ && isBottom && len(path) > 1:
					// An unknown value passes != _|_ itself, so the guard is unsafe only if the attribute's parent is
					// unknown.
					out = append(out, UnsafeGuard{Pos: guard.If, What: "a guard with != _|_", Path: path[:len(path)-1]})
				}
			}
		case *ast.CallExpr:
			if name := r.functionName(x.Fun); name != "" && name != "len" {
				out = append(out, r.blindArguments(x, "a guard with "+name, false)...)
			}
		}
		return true
	}, nil)
	return out
}

// callsError reports whether error(...) is called anywhere in x.
func callsError(x ast.Expr) (found bool) {
	ast.Walk(x, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		if fn, ok := call.Fun.(*ast.Ident); ok && strings.TrimPrefix(fn.Name, "__") == "error" {
			found = true
		}
		return true
	}, nil)
	return found
}

// guardsOnKind reports whether a guard first tests its value's type, as in (after.x & string) != _|_.
// An unknown value is a struct. A test for a specific value, as in (after.x & "bad") != _|_, does
// not count.
func guardsOnKind(c *ast.Comprehension) (guards bool) {
	for _, clause := range c.Clauses {
		ast.Walk(clause, func(n ast.Node) bool {
			b, ok := n.(*ast.BinaryExpr)
			if !ok || b.Op != token.NEQ || !isBottom(b.Y) {
				return true
			}
			paren, isParen := b.X.(*ast.ParenExpr)
			guards = guards || isParen && !hasLiteral(paren)
			return true
		}, nil)
	}
	return guards
}

func hasLiteral(x ast.Expr) (has bool) {
	ast.Walk(x, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.IndexExpr:
			has = has || hasLiteral(n.X)
			return false
		case *ast.BasicLit:
			has = true
		}
		return !has
	}, nil)
	return has
}

func isBottom(x ast.Expr) bool {
	_, is := x.(*ast.BottomLit)
	return is
}

// attributePath returns the path, starting at after or before, of the attribute that x begins with or
// is an element of, or nil.
func (r *Rule) attributePath(x ast.Expr) []string {
	switch x := x.(type) {
	case *ast.ParenExpr:
		return r.attributePath(x.X)
	case *ast.SelectorExpr:
		name, _, _ := ast.LabelName(x.Sel)
		if path := r.attributePath(x.X); path != nil {
			return append(slices.Clip(path), name)
		}
		return sidePath(name)
	case *ast.IndexExpr:
		if path := r.attributePath(x.X); path != nil {
			return append(slices.Clip(path), indexKey(x.Index))
		}
		return sidePath(indexKey(x.Index))
	case *ast.BinaryExpr: // (after.x & "bad") != _|_
		if x.Op == token.AND {
			if path := r.attributePath(x.X); path != nil {
				return append(slices.Clip(path), "")
			}
		}
	case *ast.Ident:
		if source, isExpr := r.sources[x.Node].(ast.Expr); isExpr && x.Node != nil {
			path := r.attributePath(source)
			if _, isVariable := x.Node.(*ast.Ident); isVariable && path != nil { // a loop variable
				return append(slices.Clip(path), Any)
			}
			return path
		}
		return sidePath(x.Name)
	}
	return nil
}

func sidePath(name string) []string {
	if name == "after" || name == "before" {
		return []string{name}
	}
	return nil
}

// indexKey returns an index's key, if it is a literal.
func indexKey(x ast.Expr) string {
	lit, ok := x.(*ast.BasicLit)
	if !ok {
		return Any
	}
	if text, err := literal.Unquote(lit.Value); err == nil {
		return text
	}
	return lit.Value
}
