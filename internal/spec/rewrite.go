package spec

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/ast/astutil"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// A rewriter changes the user's files so that unknown values keep their meaning. An interpolation carries its
// parts (carry.go), an operation that would hide an unknown value fails instead (guard.go, strict.go), and some loops
// and functions are left to the tool (translate.go). With known operands, every expression has its own value.
type rewriter struct {
	src        *source
	translate  bool
	hasPartial bool // some value may be marked #partial
	strict     bool // add the guards of strict.go
	hasGuards  bool // set if a strict evaluation has anything to guard
	prober     prober
	lets       int // the number of generated let clauses

	translateLookups bool
	tested           map[string]bool // see [source.findTested]
}

func (s *source) newRewriter(a attempt) *rewriter {
	r := &rewriter{src: s, translate: a.translate, strict: a.strict, prober: prober{constructs: &s.constructs, byName: map[string][]probe{}},
		hasPartial: a.translate || len(a.partial) > 0 || s.unknowns.hasMaps, translateLookups: a.lookups}
	if a.lookups {
		r.tested = s.findTested()
	}
	return r
}

// A fileRewriter rewrites one file.
type fileRewriter struct {
	*rewriter
	guards    map[ast.Node]guard            // the guard of each expression, from [fileRewriter.planGuard]
	made      map[ast.Node]bool             // generated clauses and declarations
	labels    map[*ast.Field]ast.Label      // the user's labels, where a guard has replaced them
	outerLets map[ast.Node][]*ast.LetClause // the let clauses that a struct or list declares for [fileRewriter.bindClauses]
	fields    map[*ast.ForClause][][]string
	lookups   map[ast.Expr][]ast.Expr // the chains that the tool may do, by their last lookup
	err       error
}

func (r *rewriter) rewriteFile(f *ast.File) error {
	w := &fileRewriter{rewriter: r, guards: map[ast.Node]guard{}, made: map[ast.Node]bool{}, labels: map[*ast.Field]ast.Label{},
		outerLets: map[ast.Node][]*ast.LetClause{}, fields: map[*ast.ForClause][][]string{}, lookups: map[ast.Expr][]ast.Expr{}}
	astutil.Apply(f, w.enter, w.leave)

	// Rewriting has repeated some expressions in different scopes. Copy the syntax tree, so that each occurrence has
	// its own identifiers to resolve.
	f.Decls = copySyntax(reflect.ValueOf(f.Decls)).Interface().([]ast.Decl)
	f.Unresolved = nil
	astutil.Resolve(f, func(token.Pos, string, ...any) {}) // the parser has reported the errors
	return w.err
}

// copySyntax returns a deep copy of syntax nodes, with unresolved identifiers.
func copySyntax(v reflect.Value) reflect.Value {
	switch v.Kind() {
	case reflect.Interface:
		if !v.IsNil() {
			return copySyntax(v.Elem())
		}
	case reflect.Slice:
		copied := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		for i := range v.Len() {
			copied.Index(i).Set(copySyntax(v.Index(i)))
		}
		return copied
	case reflect.Pointer:
		if v.IsNil() {
			return v
		}
		copied := reflect.New(v.Type().Elem())
		copied.Elem().Set(v.Elem())
		if ident, is := copied.Interface().(*ast.Ident); is {
			ident.Node, ident.Scope = nil, nil
		}
		for i := range copied.Elem().NumField() {
			if field := copied.Elem().Field(i); field.CanSet() {
				field.Set(copySyntax(field))
			}
		}
		return copied
	}
	return v
}

func (w *fileRewriter) enter(c astutil.Cursor) bool {
	switch n := c.Node().(type) {
	case *ast.ImportDecl, *ast.Attribute:
		return false
	case *ast.Comprehension:
		if clause, is := n.Clauses[0].(*ast.ForClause); is && w.translate {
			w.fields[clause] = selectedFields(n.Value, clause.Value)
		}
	case ast.Expr:
		if g := w.planGuard(n, c); g != nil && !isLabel(c) {
			w.guards[n], w.hasGuards = g, true
		}
	}
	return true
}

// leave replaces a node whose children have been rewritten.
func (w *fileRewriter) leave(c astutil.Cursor) bool {
	if n, is := c.Node().(*ast.Comprehension); is {
		w.bindClauses(n, c.Parent().Node())
		w.guardLoops(n)
	}
	original, is := c.Node().(ast.Expr)
	if !is || isLabel(c) {
		return true
	}
	rewrite := func() ast.Expr { return w.rewriteExpression(original, c.Parent().Node()) }
	var e ast.Expr
	if g := w.guards[original]; g != nil && w.strict {
		e = g(rewrite)
	} else {
		e = rewrite()
	}
	if e != original {
		c.Replace(e)
	}
	return true
}

// rewriteExpression makes the changes that every evaluation needs.
func (w *fileRewriter) rewriteExpression(e ast.Expr, parent ast.Node) ast.Expr {
	call, inCall := parent.(*ast.CallExpr)
	if name, _ := collectionValidator(e); name != "" && !(inCall && call.Fun == e) {
		return w.carryValidator(e)
	}
	switch n := e.(type) {
	case *ast.Interpolation:
		return w.withParts(n)
	case *ast.CallExpr:
		return w.translateCall(n, w.guardCall(n))
	case *ast.SelectorExpr, *ast.IndexExpr:
		return w.translateLookup(n)
	case *ast.BinaryExpr:
		return w.guardComparison(n)
	case *ast.ListLit:
		return w.translateList(n)
	case *ast.StructLit:
		if _, isBody := parent.(*ast.Comprehension); !isBody {
			keepStruct(n)
		}
		w.translateStruct(n)
	}
	return e
}

// isLabel reports whether the node is a field's name, which must be known before an apply and stays as it is.
func isLabel(c astutil.Cursor) bool {
	switch parent := c.Parent().Node().(type) {
	case *ast.Field:
		return ast.Node(parent.Label) == c.Node()
	case *ast.Alias:
		field, is := c.Parent().Parent().Node().(*ast.Field)
		return is && ast.Node(field.Label) == ast.Node(parent)
	}
	return false
}

// A snippet is generated CUE around expressions of the user. Its own labels are quoted or are definitions, so that
// they shadow none of the user's names.
type snippet struct {
	at    token.Pos
	args  []ast.Expr
	cases []string
}

// arg adds an expression to the snippet, and returns the placeholder, such as $0, that stands for it in the snippet's
// text.
func (s *snippet) arg(e ast.Expr) string {
	s.args = append(s.args, e)
	return "$" + strconv.Itoa(len(s.args)-1)
}

// when adds a case, whose condition is a sequence of if clauses.
func (s *snippet) when(condition, value string) {
	s.cases = append(s.cases, condition+" {"+value+"}")
}

// orElse returns an expression that has the value of the first case that holds, or else that of e.
func (s *snippet) orElse(e ast.Expr) ast.Expr {
	if len(s.cases) == 0 {
		return e
	}
	return s.parse("[" + strings.Join(s.cases, ", ") + ", " + s.arg(e) + "][0]")
}

// parse returns the expression in text, with the placeholders filled in.
func (s *snippet) parse(text string) ast.Expr {
	e, err := parser.ParseExpr(unknownFile, text)
	if err != nil {
		panic(fmt.Sprintf("invalid generated CUE %s: %v", text, err))
	}
	filled := astutil.Apply(e, nil, func(c astutil.Cursor) bool {
		if ident, is := c.Node().(*ast.Ident); is && strings.HasPrefix(ident.Name, "$") {
			n, _ := strconv.Atoi(ident.Name[1:])
			c.Replace(&ast.ParenExpr{Lparen: s.args[n].Pos(), X: s.args[n]})
		}
		return true
	})
	ast.SetPos(filled, s.at)
	return filled.(ast.Expr)
}

// parseDecl returns the single declaration in text.
func (s *snippet) parseDecl(text string) ast.Decl {
	return s.parse("{" + text + "}").(*ast.StructLit).Elts[0]
}

// ifFails returns a CUE if clause that holds if x is an error, or a type without a value.
func ifFails(x string) string { return " if " + x + " == _|_" }

// ifHoldsUnknown returns CUE if clauses that hold if x exists, and is or contains a value that is not concrete.
func ifHoldsUnknown(x string) string {
	return fmt.Sprintf(" if %[1]s != _|_ if ([%[1]s] == [%[1]s]) == _|_", x)
}

// ifUnknown returns CUE if clauses that hold if x itself is an unresolved disjunction, as an unknown value is.
func ifUnknown(x string) string {
	return ifFails("[for e in "+x+" {0}]") + ifHoldsUnknown(x)
}

// ifCarries returns CUE if clauses that hold if x exists and has the definition #name.
func ifCarries(x, name string) string {
	return " if " + x + " != _|_" + ifFails("("+x+" & {_, #"+name+": 0})")
}

// ifMarked returns CUE if clauses that hold if e has the definition #name. Selecting the definition is cheap, but in
// CUE 0.17 that fails permanently on a disjunction that is not a field. An expression that is not a field is therefore
// tested by a conflict with the definition.
func (s *snippet) ifMarked(e ast.Expr, name string) string {
	x := s.arg(e)
	if isFieldPath(e) {
		return " if " + x + ".#" + name + " != _|_"
	}
	return ifCarries(x, name)
}

// isFieldPath reports whether e is the name of a field, or a chain of selectors from such a name.
func isFieldPath(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		_, isLet := e.Node.(*ast.LetClause)
		_, isLoopVariable := e.Scope.(*ast.ForClause)
		return !isLet && !isLoopVariable
	case *ast.SelectorExpr:
		return isFieldPath(e.X)
	}
	return false
}

// keepStruct makes a struct remain a struct if its comprehensions yield no field. In an attribute without a type, CUE
// would otherwise treat it as any value.
func keepStruct(n *ast.StructLit) {
	for _, d := range n.Elts {
		c, is := d.(*ast.Comprehension)
		if !is {
			return
		}
		body, is := c.Value.(*ast.StructLit)
		if is && slices.ContainsFunc(body.Elts, isRegularField) {
			n.Elts = append(n.Elts, &ast.EmbedDecl{Expr: &ast.StructLit{}})
			return
		}
	}
}

func isRegularField(d ast.Decl) bool {
	field, is := d.(*ast.Field)
	if !is {
		return false
	}
	name, isName := field.Label.(*ast.Ident)
	return !isName || !strings.ContainsAny(name.Name[:1], "#_")
}

// firstCopy returns CUE text for x that can be computed with. An unknown value is a disjunction of two copies, and the
// text selects the first copy.
func firstCopy(x string) string { return "(" + x + " & {_, #either: 1})" }

// unknownWith returns the CUE text of an unknown value that also has the given declarations.
func unknownWith(declarations string) string { return "{" + declarations + "} & " + schema.Unknown }
