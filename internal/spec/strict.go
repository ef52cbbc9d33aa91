package spec

import (
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/ast/astutil"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// CUE refuses to compute with an unknown value, but it can swallow that failure: in *x | y, in a comparison with _|_,
// and when a field is selected from a struct that is incomplete. It also keeps a default that an unknown value could
// rule out. This file has the guards of the strict evaluation (see [source.compileAttempt]), which turn each such
// failure into [fileRewriter.failure], and withdraw each such default.

// A guard returns the replacement of an expression. rewrite returns the expression with all other changes.
type guard func(rewrite func() ast.Expr) ast.Expr

// planGuard returns the guard of an expression, or nil. It needs the user's syntax, so it runs before any rewriting.
func (w *fileRewriter) planGuard(e ast.Expr, c astutil.Cursor) guard {
	if operand := fallbackOperand(e); operand != nil {
		return w.planFallback(e, operand, c)
	}
	switch n := e.(type) {
	case *ast.StructLit:
		if slices.ContainsFunc(n.Elts, hasComputedFields) {
			return func(rewrite func() ast.Expr) ast.Expr { return w.guardStruct(rewrite().(*ast.StructLit)) }
		}
	case *ast.ListLit:
		if slices.ContainsFunc(n.Elts, func(e ast.Expr) bool { _, is := e.(*ast.Comprehension); return is }) {
			return func(rewrite func() ast.Expr) ast.Expr { return w.guardList(n, rewrite()) }
		}
	case *ast.SelectorExpr, *ast.IndexExpr:
		parent, _ := c.Parent().Node().(ast.Expr)
		isInner := isLookup(parent) && *operands(parent)[0] == e
		if isLookup(e) && !isInner && !w.isSafeLookup(e) {
			chain := lookupChain(e)
			w.planLookup(chain)
			return func(func() ast.Expr) ast.Expr { return w.guardLookup(chain) }
		}
	case *ast.CallExpr:
		if name := functionName(n.Fun); name == "matchN" || name == "matchIf" {
			return w.planMatch(n)
		}
		// The arguments of these functions may hold types, which are not concrete, so only an argument that is itself
		// unknown counts.
		if name := functionName(n.Fun); name == "close" || name == "and" || name == "or" {
			return func(rewrite func() ast.Expr) ast.Expr { return w.guardComputation(e, rewrite, ifUnknown) }
		}
	}
	if isComputation(e) && slices.ContainsFunc(operands(e), func(operand *ast.Expr) bool { return !isLiteral(*operand) }) {
		return func(rewrite func() ast.Expr) ast.Expr { return w.guardComputation(e, rewrite, ifHoldsUnknown) }
	}
	return nil
}

// isSafeLookup reports whether e is a resource, its attribute or a function's result, which exist whatever the unknown values are.
func (w *fileRewriter) isSafeLookup(e ast.Expr) bool {
	selector, is := e.(*ast.SelectorExpr)
	if !is {
		return false
	}
	if function, is := terms(selector.X, token.AND)[0].(*ast.SelectorExpr); is && importPath(function.X) == Functions {
		return true
	}
	isNamed := w.src.constructs.namesResource(lastName(e)) || w.src.constructs.namesResource(lastName(selector.X))
	return isNamed && isRegularPath(e)
}

func isRegularPath(e ast.Expr) bool {
	if name := lastName(e); name == "" || strings.ContainsAny(name[:1], "#_") {
		return false
	}
	if selector, is := e.(*ast.SelectorExpr); is {
		return isRegularPath(selector.X)
	}
	return isFieldPath(e)
}

// bind replaces operands by the names of new let clauses, which it returns. A guard can then repeat an operand without
// repeating the operand's own guards, which would grow exponentially.
func (w *fileRewriter) bind(places ...*ast.Expr) []*ast.LetClause {
	var lets []*ast.LetClause
	for _, place := range places {
		_, isName := (*place).(*ast.Ident)
		if (isName || isFieldPath(*place)) && !isTypeName(lastName(*place)) || isLiteral(*place) {
			continue
		}
		w.lets++
		let := &ast.LetClause{Let: (*place).Pos(), Ident: ast.NewIdent(fmt.Sprintf("assizeOperand%d", w.lets)), Expr: *place}
		*place = &ast.Ident{NamePos: let.Let, Name: let.Ident.Name, Node: let}
		w.made[let] = true
		lets = append(lets, let)
	}
	return lets
}

// inScope returns an expression that evaluates e in the scope of the given CUE let clauses.
func inScope(lets []*ast.LetClause, e ast.Expr) ast.Expr {
	if len(lets) == 0 {
		return e
	}
	s, clauses := &snippet{at: e.Pos()}, ""
	for _, let := range lets {
		clauses += " let " + let.Ident.Name + " = " + s.arg(let.Expr)
	}
	return s.parse("[if true" + clauses + " {[" + s.arg(e) + "]}][0][0]")
}

// bindClauses moves the operands of a comprehension in a struct or a list into let clauses. No let clause can precede a
// comprehension's first clause, so the guard of the struct or list declares the let clause for the first operand.
func (w *fileRewriter) bindClauses(c *ast.Comprehension, parent ast.Node) {
	if !w.strict || w.guards[parent] == nil {
		return
	}
	var clauses []ast.Clause
	for i, clause := range c.Clauses {
		if operand, _ := clauseOperand(clause); operand != nil && i == 0 {
			w.outerLets[parent] = append(w.outerLets[parent], w.bind(operand)...)
		} else if operand != nil {
			for _, let := range w.bind(operand) {
				clauses = append(clauses, let)
			}
		}
		clauses = append(clauses, clause)
	}
	c.Clauses = clauses
}

// clauseOperand returns a pointer to the operand of a for or if clause, and an operand for which the clause would yield
// nothing.
func clauseOperand(clause ast.Clause) (operand *ast.Expr, nothing string) {
	switch clause := clause.(type) {
	case *ast.IfClause:
		return &clause.Condition, "false"
	case *ast.ForClause:
		return &clause.Source, "[]"
	}
	return nil, ""
}

// guardComputation rewrites e so that it yields an unknown value instead of an error if it fails and an operand meets
// the condition ifCause.
func (w *fileRewriter) guardComputation(e ast.Expr, rewrite func() ast.Expr, ifCause func(string) string) ast.Expr {
	s, failure := &snippet{at: e.Pos()}, w.failure(e)
	lets := w.bind(operands(e)...)
	rewritten := rewrite()
	ifFailed := ifFails(s.arg(rewritten))
	// A unary expression always fails for an unknown operand, and CUE cannot compare a bound such as <5 with _|_. The
	// test of whether the expression fails is therefore omitted.
	if _, isUnary := e.(*ast.UnaryExpr); isUnary {
		ifFailed = ""
	}
	for _, operand := range operands(e) {
		if !isLiteral(*operand) {
			s.when(ifFailed+ifCause(s.arg(*operand)), failure)
		}
	}
	return inScope(lets, s.orElse(rewritten))
}

// guardLookup turns the failure of a chain of lookups into an unknown value if only the tool could do a lookup.
func (w *fileRewriter) guardLookup(chain []ast.Expr) ast.Expr {
	s, failure := &snippet{at: chain[0].Pos()}, w.failure(chain[0])
	places := []*ast.Expr{operands(chain[len(chain)-1])[0]}
	for _, step := range chain {
		places = append(places, operands(step)[1:]...)
	}
	lets := w.bind(places...)
	w.addLookupCases(s, chain[0])
	ifFailed := ifFails(s.arg(chain[0]))
	for _, step := range chain {
		from, ifAbsent := *operands(step)[0], ifFailed+ifFails(s.arg(step))
		s.when(ifAbsent+s.ifMarked(from, "open"), failure)
		s.when(ifAbsent+ifUnknown(s.arg(from)), failure)
		if index, is := step.(*ast.IndexExpr); is && !isLiteral(index.Index) {
			s.when(ifAbsent+ifUnknown(s.arg(index.Index)), failure)
		}
	}
	return inScope(lets, s.orElse(chain[0]))
}

// hasComputedFields reports whether the fields to which a declaration applies can depend on a value.
func hasComputedFields(d ast.Decl) bool {
	field, is := d.(*ast.Field)
	if !is {
		_, is = d.(*ast.Comprehension)
		return is
	}
	switch label := labelOf(field).(type) {
	case *ast.ParenExpr, *ast.Interpolation:
		return true
	case *ast.ListLit:
		return lastName(label.Elts[0]) != "string"
	}
	return false
}

// guardStruct makes a struct an unknown value if an unknown value decides which fields it has, or constrains.
func (w *fileRewriter) guardStruct(n *ast.StructLit) ast.Expr {
	var checks []*ast.Comprehension
	for _, d := range n.Elts {
		if own := w.checkClauses(d); len(own) > 0 {
			checks = append(checks, own...)
			w.evaluateEarly(d.(*ast.Comprehension))
		}
		if field, is := d.(*ast.Field); is && hasComputedFields(field) {
			checks = append(checks, w.checkLabel(field))
		}
	}
	for _, check := range checks {
		n.Elts = append(n.Elts, check)
		w.made[check] = true
	}
	for _, let := range w.outerLets[n] {
		n.Elts = append(n.Elts, let)
	}
	return n
}

// evaluateEarly adds an embedding that has no effect to a comprehension's body. CUE 0.17 defers a body that has only
// fields, and if that is in an alternative of an operand, as in ((#A | #B) & x).v, it drops the alternative.
func (w *fileRewriter) evaluateEarly(c *ast.Comprehension) {
	if body, is := c.Value.(*ast.StructLit); is {
		s := &snippet{at: c.Pos()}
		body.Elts = append(body.Elts, s.parseDecl("if false {_}"))
	}
}

// guardList makes a list an unknown value if an unknown value decides which elements it has.
func (w *fileRewriter) guardList(n *ast.ListLit, rewritten ast.Expr) ast.Expr {
	cases := &ast.ListLit{}
	for _, element := range n.Elts {
		for _, check := range w.checkClauses(element) {
			cases.Elts = append(cases.Elts, check)
		}
	}
	cases.Elts = append(cases.Elts, rewritten)
	s := &snippet{at: n.Pos()}
	return inScope(w.outerLets[n], s.parse(s.arg(cases)+"[0]"))
}

// checkClauses makes a comprehension yield nothing where a clause has an unknown operand. It returns comprehensions
// that yield the failure in that case.
func (w *fileRewriter) checkClauses(n ast.Node) []*ast.Comprehension {
	c, is := n.(*ast.Comprehension)
	if !is || w.made[c] {
		return nil
	}
	var checks []*ast.Comprehension
	for i, clause := range c.Clauses {
		operand, nothing := clauseOperand(clause)
		if operand == nil || w.made[*operand] { // a generated operand is always known
			continue
		}
		s := &snippet{at: clause.Pos()}
		condition := ifUnknown(s.arg(*operand))
		check := s.parseDecl(isolated(condition) + " {" + w.failure(clause) + "}").(*ast.Comprehension)
		check.Clauses = slices.Concat(c.Clauses[:i], check.Clauses)
		checks = append(checks, check)
		s.when(condition, nothing)
		*operand = s.orElse(*operand)
	}
	return checks
}

// checkLabel returns a comprehension that yields [fileRewriter.failure] if a field's name or a pattern is unknown. It
// gives such a field the placeholder name "?". It also marks the value of a pattern if that value uses the matched
// field's name (see [setsField]).
func (w *fileRewriter) checkLabel(field *ast.Field) *ast.Comprehension {
	s := &snippet{at: field.Pos()}
	label := w.dynamicLabel(field)
	if pattern, is := labelOf(field).(*ast.ListLit); is {
		written := &pattern.Elts[0]
		if alias, is := (*written).(*ast.Alias); is {
			written = &alias.Expr
			if mentions(field.Value, alias.Ident.Name) {
				field.Value = s.parse(s.arg(field.Value) + " & {_, #usesKey: true}")
			}
		}
		// As a pattern constraint, an unknown string would match every field, so it is replaced with "?".
		label = *written
		s.when(s.ifUnknownLabel(label), `"?"`)
		*written = s.orElse(label)
	} else if _, isAliased := field.Label.(*ast.Alias); !isAliased {
		w.labels[field] = field.Label
		s.when(ifCarries(s.arg(label), "either"), `"?"`)
		field.Label = &ast.ParenExpr{Lparen: field.Pos(), X: s.orElse(label)}
	}
	return s.parseDecl(s.ifUnknownLabel(label) + " {" + w.failure(field) + "}").(*ast.Comprehension)
}

// ifUnknownLabel returns a CUE if clause that holds if any alternative of a field's name, or of a pattern constraint,
// is unknown. The pattern need not be concrete.
func (s *snippet) ifUnknownLabel(label ast.Expr) string {
	return isolated(" if true let label = " + s.arg(label) + " if (label & " + onlyUnknown + ") != _|_")
}

// isolated wraps CUE comprehension clauses in a single if clause. This works around CUE 0.17, which reports a cycle if
// [x][0] is compared with _|_ directly in a struct.
func isolated(clauses string) string { return "if [" + clauses + " {true}, false][0]" }

func mentions(e ast.Expr, name string) (found bool) {
	ast.Walk(e, func(n ast.Node) bool {
		ident, is := n.(*ast.Ident)
		found = found || is && ident.Name == name
		return !found
	}, nil)
	return found
}

// planFallback guards *x and a comparison of x with _|_. Either fails if x has a unification that an unknown value could
// make fail. A default is also withdrawn if a later unification, with an unknown value, could make it fail.
func (w *fileRewriter) planFallback(e, operand ast.Expr, c astutil.Cursor) guard {
	s := &snippet{at: operand.Pos()}
	for _, subject := range unnamedUnifications(operand) {
		probes := append(w.prober.probesOf(subject), probe{always: isUnification(subject) && subject == withoutParentheses(operand)})
		s.when(" if true let subject = "+s.arg(subject)+" if "+anyInDoubt("subject", probes), w.failure(operand))
	}
	marked, isDefault := e.(*ast.UnaryExpr)
	var probes []probe
	var rivals []ast.Expr
	if isDefault {
		rivals = slices.DeleteFunc(alternativesAround(c), func(rival ast.Expr) bool { return rival == e })
		probes = w.prober.probesOfDefault(operand, rivals)
	}
	hasOpenRival := slices.ContainsFunc(rivals, isOpenType)
	allKnown := requireKnownMembers(operand, probes)
	if len(s.cases) == 0 && len(probes) == 0 {
		return nil
	}
	return func(rewrite func() ast.Expr) ast.Expr {
		if !isDefault {
			return s.orElse(rewrite())
		}
		marked.X = s.orElse(marked.X)
		if len(probes) == 0 {
			return marked
		}
		value := s.arg(marked.X)
		withDoubt := func(is bool) string {
			return fmt.Sprintf(`%s & {"v": Self={_, #inDoubt: {%s: %t & (%s), ...}}}.v`, value, w.quotedPosition(e), is, anyInDoubt("Self", probes))
		}
		undoubted, failed := withDoubt(false), value+" & "+onlyFailure
		if hasOpenRival && allKnown != "" {
			// CUE 0.17 does not terminate if an alternative inspects itself and two more disjunctions follow. A known
			// default need not inspect itself, because any unknown member withdraws it.
			known := value + " & " + strings.ReplaceAll(allKnown, "VALUE", value)
			undoubted = "[" + ifHoldsUnknown(value) + " {" + undoubted + "}, " + known + "][0]"
			failed = "[" + ifHoldsUnknown(value) + " {" + failed + "}, " + known + "][0]"
		}
		alternatives := "*(" + undoubted + ") | " + failed
		// Keep the withdrawn default as an ordinary alternative. That is unnecessary if another alternative is an open
		// type such as [...string], which matches whenever the default does.
		if !hasOpenRival {
			alternatives += " | " + withDoubt(true)
		}
		return s.parse(alternatives)
	}
}

// requireKnownMembers returns a CUE constraint that rejects an unknown value as a member of the list or struct e. The
// constraint refers to e by the placeholder VALUE. The result is "" unless e is a list or struct literal in which only
// direct, regular members could reject an unknown value.
func requireKnownMembers(e ast.Expr, probes []probe) string {
	if slices.ContainsFunc(probes, func(p probe) bool { return p.deep || len(p.path) > 1 }) {
		return ""
	}
	isOther := func(d ast.Decl) bool {
		return !isRegularField(d) || hasComputedFields(d) || isPatternOrOptional(d.(*ast.Field))
	}
	switch e := e.(type) {
	case *ast.ListLit:
		return "[...{_, #either?: 0}]"
	case *ast.StructLit:
		if !slices.ContainsFunc(e.Elts, isOther) {
			return "{for assizeKey, _ in VALUE {(assizeKey): {_, #either?: 0}}}"
		}
	}
	return ""
}

func isPatternOrOptional(field *ast.Field) bool {
	_, isPattern := labelOf(field).(*ast.ListLit)
	return isPattern || field.Constraint != token.ILLEGAL
}

// onlyFailure is CUE text that unifies only with [fileRewriter.failure]. A constraint is used instead of a test,
// because CUE 0.17 drops a failed alternative that inspects its own value.
const onlyFailure = `{_, #failed: {...}, #hasFailed: true & (len(#failed) > 0)}`

// isDemoted reports whether a disjunction has an alternative that the compiler has withdrawn as the default, because an
// unknown value could rule it out.
func isDemoted(v cue.Value) bool {
	chosen := choose(v)
	return slices.ContainsFunc(append(chosen.rivals, chosen.Value), func(alternative cue.Value) bool {
		return slices.ContainsFunc(members(definition(alternative, "inDoubt")), func(mark cue.Value) bool {
			inDoubt, _ := mark.Bool()
			return inDoubt
		})
	})
}

// unnamedUnifications returns the parts of an expression that may be unifications (a & b). It leaves out references to
// fields, because a conflict in a field is an error in any case.
func unnamedUnifications(e ast.Expr) []ast.Expr {
	e = withoutParentheses(e)
	if isUnification(e) {
		return []ast.Expr{e}
	}
	if ident, is := e.(*ast.Ident); is {
		if _, isLet := ident.Node.(*ast.LetClause); isLet {
			return []ast.Expr{e}
		}
	}
	var all []ast.Expr
	for _, operand := range operands(e) {
		all = append(all, unnamedUnifications(*operand)...)
	}
	return all
}

// alternativesAround returns the alternatives of the disjunction to which the current node belongs.
func alternativesAround(c astutil.Cursor) []ast.Expr {
	for {
		parent, is := c.Parent().Node().(*ast.BinaryExpr)
		if !is || parent.Op != token.OR {
			return terms(c.Node().(ast.Expr), token.OR)
		}
		c = c.Parent()
	}
}

// isOpenType reports whether e is a type such as [...string] or {[string]: string}.
func isOpenType(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.ListLit:
		return len(e.Elts) == 1 && isEllipsis(e.Elts[0])
	case *ast.StructLit:
		if len(e.Elts) != 1 {
			return false
		}
		if field, is := e.Elts[0].(*ast.Field); is {
			_, isPattern := field.Label.(*ast.ListLit)
			return isPattern
		}
		return isEllipsis(e.Elts[0])
	}
	return false
}

func isEllipsis(n ast.Node) bool { _, is := n.(*ast.Ellipsis); return is }

// planMatch makes a collection carry matchN or matchIf as a validator if the schemas constrain an unknown member.
func (w *fileRewriter) planMatch(n *ast.CallExpr) guard {
	probes := slices.DeleteFunc(w.prober.probesOf(n), func(p probe) bool { return len(p.path) == 0 || !p.isConstraining() })
	if len(probes) == 0 {
		return nil
	}
	return func(rewrite func() ast.Expr) ast.Expr {
		s := &snippet{at: n.Pos()}
		mark := "if " + anyInDoubt("Self", probes) + " {" + literal.String.Quote(functionName(n.Fun)) + ": true}"
		return s.parse(s.arg(rewrite()) + ` & {"v": Self={_, #validators: {` + mark + `, ...}}}.v`)
	}
}
