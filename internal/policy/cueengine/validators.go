package cueengine

import (
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/support/problem"
)

// checkMatchers rejects validators that count matching constraints. Their evaluation cannot be
// inspected: a constraint that needs a field adds it if the plan lacks it, and one that forbids a
// value accepts an unknown value (docs/concepts/policy.md#missing-and-unknown-values).
func (r *Rule) checkMatchers() (bad *problem.Error) {
	r.visitNames(func(x ast.Expr, name string) {
		if bad == nil && slices.Contains([]string{"matchN", "matchIf", "__matchN", "__matchIf", "list.MatchN"}, name) {
			bad = r.unusableError(x.Pos(), "%s also accepts values that are absent from the plan", strings.TrimPrefix(name, "__")).
				WithHint("write a disjunction or a guard instead, or constrain each element")
		}
	})
	return bad
}

// LooseFields finds constraints on JSON or YAML in a string that have plain fields: Validate adds a
// concrete field that the text lacks, and accepts a bare type
// (docs/concepts/policy.md#missing-and-unknown-values).
func (r *Rule) LooseFields() (out []string) {
	checkers := []string{"encoding/json.Validate", "encoding/json.ValidatePartial", "encoding/yaml.Validate", "encoding/yaml.ValidatePartial"}
	ast.Walk(r.file, func(n ast.Node) bool {
		call, isCall := n.(*ast.CallExpr)
		if !isCall || !slices.Contains(checkers, r.functionName(call.Fun)) {
			return true
		}
		for _, arg := range call.Args {
			if f := r.plainField(arg, map[ast.Node]bool{}); f != nil {
				out = append(out, fmt.Sprintf("%s: a constraint on JSON or YAML also accepts a document without this field: "+
					"write name!: where it must be there, and name?: where not", Position(f.Pos())))
			}
		}
		return true
	}, nil)
	return out
}

// plainField finds a field that is neither required nor optional in a constraint, or in the values
// that it refers to.
func (r *Rule) plainField(n ast.Node, seen map[ast.Node]bool) (plain *ast.Field) {
	ast.Walk(n, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			_, isPattern := n.Label.(*ast.ListLit)
			if plain == nil && n.Constraint == token.ILLEGAL && !isPattern && !isPrivate(n.Label) {
				plain = n
			}
		case *ast.Ident:
			origin := r.sources[n.Node]
			if f, isField := origin.(*ast.Field); isField {
				origin = f.Value
			}
			if n.Node != nil && origin != nil && !seen[n.Node] && plain == nil {
				seen[n.Node] = true
				plain = r.plainField(origin, seen)
			}
		}
		return plain == nil
	}, nil)
	return plain
}

// visitNames calls visit with every referring expression and its name. Field labels and the last part of
// a selector are not references.
func (r *Rule) visitNames(visit func(x ast.Expr, name string)) {
	labels := map[ast.Node]bool{}
	ast.Walk(r.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			labels[n.Label] = true
		case *ast.SelectorExpr:
			labels[n.Sel] = true
			visit(n, r.functionName(n))
		case *ast.Ident:
			if !labels[n] {
				visit(n, n.Name)
			}
		}
		return true
	}, nil)
}

// functionName returns a called function's name, qualified by its full package path unless it is a
// built-in.
func (r *Rule) functionName(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.Ident:
		return x.Name
	case *ast.SelectorExpr:
		name, ok := x.X.(*ast.Ident)
		if !ok {
			return ""
		}
		sel, _, _ := ast.LabelName(x.Sel)
		if spec, ok := name.Node.(*ast.ImportSpec); ok {
			if path, err := literal.Unquote(spec.Path.Value); err == nil {
				path, _, _ = strings.Cut(path, ":")
				return path + "." + sel
			}
		}
	}
	return ""
}
