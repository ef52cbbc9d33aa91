package spec

import (
	"slices"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// constructs records what the compiler needs to know about the syntax of all files.
type constructs struct {
	loopsOrCalls   bool
	testsExistence bool // a value is compared with _|_ or null
	// fallbacks holds the operands of the CUE defaults (*x) and of the comparisons with _|_, except for literals.
	fallbacks []ast.Expr
	// bindings maps a name to the values of all fields, let clauses and loop variables that have that name, in any
	// scope.
	bindings map[string][]ast.Expr
	// selectedFrom maps a field's name to the names from which the source selects that field: for a.b.c, it maps c to
	// b. See [lastName].
	selectedFrom map[string][]string
}

func (c *constructs) noteFile(f *ast.File) {
	bind := func(name string, value ast.Expr) { c.bindings[name] = append(c.bindings[name], value) }
	ast.Walk(f, func(n ast.Node) bool {
		if operand := fallbackOperand(n); operand != nil && !isLiteral(operand) {
			c.fallbacks = append(c.fallbacks, operand)
		}
		switch n := n.(type) {
		case *ast.Field:
			if name, _, err := ast.LabelName(labelOf(n)); err == nil {
				bind(name, n.Value)
			}
			if alias, is := n.Label.(*ast.Alias); is {
				bind(alias.Ident.Name, n.Value)
			}
		case *ast.LetClause:
			bind(n.Ident.Name, n.Expr)
		case *ast.ForClause:
			c.loopsOrCalls = true
			bind(n.Value.Name, &ast.IndexExpr{X: n.Source, Index: ast.NewIdent("_")})
		case *ast.CallExpr:
			c.loopsOrCalls = true
		case *ast.SelectorExpr:
			c.noteSelection(n.X, n.Sel)
		case *ast.IndexExpr:
			if name, is := n.Index.(*ast.BasicLit); is {
				c.noteSelection(n.X, name)
			}
		case *ast.BinaryExpr:
			c.testsExistence = c.testsExistence || comparedWith(n, isBottom) != nil || comparedWith(n, isNull) != nil
		}
		return true
	}, nil)
}

func (c *constructs) noteSelection(from ast.Expr, label ast.Label) {
	name, _, err := ast.LabelName(label)
	if err == nil && !slices.Contains(c.selectedFrom[name], lastName(from)) {
		c.selectedFrom[name] = append(c.selectedFrom[name], lastName(from))
	}
}

// namesResource reports whether every field with a name is a resource, or adds fields to a resource.
func (c *constructs) namesResource(name string) bool {
	isOther := func(e ast.Expr) bool {
		_, isStruct := e.(*ast.StructLit)
		return !isStruct && !isResource(e)
	}
	return slices.ContainsFunc(c.bindings[name], isResource) && !slices.ContainsFunc(c.bindings[name], isOther)
}

// isResource reports whether e is built from a type in one of a provider's sections.
func isResource(e ast.Expr) bool {
	return slices.ContainsFunc(terms(e, token.AND), func(term ast.Expr) bool {
		selector, is := term.(*ast.SelectorExpr)
		return is && slices.Contains(sections, lastName(selector.X))
	})
}

// lastName returns the name of an identifier, or the last name of a selector. It is "" for any other expression.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		name, _, _ := ast.LabelName(e.Sel)
		return name
	}
	return ""
}

// terms returns the operands of a chain of one binary operator, or else only e.
func terms(e ast.Expr, op token.Token) []ast.Expr {
	e = withoutParentheses(e)
	if binary, is := e.(*ast.BinaryExpr); is && binary.Op == op {
		return append(terms(binary.X, op), terms(binary.Y, op)...)
	}
	return []ast.Expr{e}
}

func withoutParentheses(e ast.Expr) ast.Expr {
	for {
		paren, is := e.(*ast.ParenExpr)
		if !is {
			return e
		}
		e = paren.X
	}
}

func isUnification(e ast.Expr) bool { return len(terms(e, token.AND)) > 1 }

// importPath returns the path of the package that e names, or "".
func importPath(e ast.Expr) string {
	if ident, is := e.(*ast.Ident); is {
		if spec, is := ident.Node.(*ast.ImportSpec); is {
			path, _ := literal.Unquote(spec.Path.Value) // the loader reports an invalid one
			return path
		}
	}
	return ""
}

// functionName returns the name of a predeclared function or of one in CUE's library, such as len or strings.Join.
func functionName(f ast.Expr) string {
	if selector, is := f.(*ast.SelectorExpr); is {
		return importPath(selector.X) + "." + lastName(f)
	}
	return lastName(f)
}

// fallbackOperand returns the x of *x, or of a comparison of x with _|_, and otherwise nil.
func fallbackOperand(n ast.Node) ast.Expr {
	switch n := n.(type) {
	case *ast.UnaryExpr:
		if n.Op == token.MUL {
			return n.X
		}
	case *ast.BinaryExpr:
		return comparedWith(n, isBottom)
	}
	return nil
}

// comparedWith returns the other operand of == or != if one operand matches, and otherwise nil.
func comparedWith(n *ast.BinaryExpr, matches func(ast.Expr) bool) ast.Expr {
	switch {
	case n.Op != token.EQL && n.Op != token.NEQ:
		return nil
	case matches(n.Y):
		return n.X
	case matches(n.X):
		return n.Y
	}
	return nil
}

func isBottom(e ast.Expr) bool { _, is := e.(*ast.BottomLit); return is }

func isNull(e ast.Expr) bool { lit, is := e.(*ast.BasicLit); return is && lit.Kind == token.NULL }

func isLiteral(e ast.Expr) bool { _, is := e.(*ast.BasicLit); return is }

// operands returns pointers to the expressions from which e is computed. A struct or list has no operands.
func operands(e ast.Expr) []*ast.Expr {
	switch e := e.(type) {
	case *ast.ParenExpr:
		return []*ast.Expr{&e.X}
	case *ast.UnaryExpr:
		return []*ast.Expr{&e.X}
	case *ast.BinaryExpr:
		return []*ast.Expr{&e.X, &e.Y}
	case *ast.SelectorExpr:
		return []*ast.Expr{&e.X}
	case *ast.IndexExpr:
		return []*ast.Expr{&e.X, &e.Index}
	case *ast.SliceExpr:
		return slices.DeleteFunc([]*ast.Expr{&e.X, &e.Low, &e.High}, func(e *ast.Expr) bool { return *e == nil })
	case *ast.CallExpr:
		return placesOf(e.Args)
	}
	return nil
}

func placesOf(all []ast.Expr) []*ast.Expr {
	var places []*ast.Expr
	for i := range all {
		places = append(places, &all[i])
	}
	return places
}

// isComputation reports whether e needs concrete operands.
func isComputation(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		return e.Op != token.AND && e.Op != token.OR && comparedWith(e, isBottom) == nil
	case *ast.UnaryExpr:
		return e.Op != token.MUL
	case *ast.CallExpr:
		return !slices.Contains([]string{"close", "and", "or", "matchN", "matchIf", "error"}, functionName(e.Fun))
	case *ast.SliceExpr:
		return true
	}
	return false
}

// isLookup reports whether e selects a field or an element of a value, and not a member of a package or provider.
func isLookup(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.SelectorExpr:
		return importPath(e.X) == "" && !slices.Contains(sections, lastName(e)) && !slices.Contains(sections, lastName(e.X))
	case *ast.IndexExpr:
		return true
	}
	return false
}

// lookupChain returns the lookups in a chain such as a.b[c].d, from the last to the first.
func lookupChain(e ast.Expr) []ast.Expr {
	var chain []ast.Expr
	for ; isLookup(e); e = *operands(e)[0] {
		chain = append(chain, e)
	}
	return chain
}
