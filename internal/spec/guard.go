package spec

import (
	"fmt"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// This file guards the operations that could give a wrong answer for an unknown value instead of an error.

// failure returns the result of a computation with an unknown value. It is unknown itself, so no fallback replaces
// it, and it is refused where it is used.
func (w *fileRewriter) failure(at ast.Node) string {
	return unknownWith("_, #failed: {" + w.quotedPosition(at) + ": true, ...}")
}

func (w *fileRewriter) quotedPosition(n ast.Node) string {
	return literal.String.Quote(w.src.displayPosition(n.Pos()))
}

// guardLoops makes a loop fail if it would see only some fields of a struct.
func (w *fileRewriter) guardLoops(n *ast.Comprehension) {
	if !w.hasPartial {
		return
	}
	var clauses []ast.Clause
	for _, clause := range n.Clauses {
		if loop, is := clause.(*ast.ForClause); is && mayBePartial(loop.Source) {
			s := &snippet{at: loop.Source.Pos()}
			s.when(s.ifMarked(loop.Source, "partial"), "__bool & "+schema.Unknown)
			guard := &ast.IfClause{If: loop.Pos(), Condition: s.orElse(ast.NewBool(true))}
			w.made[guard] = true
			clauses = append(clauses, guard)
		}
		clauses = append(clauses, clause)
	}
	n.Clauses = clauses
}

func mayBePartial(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.ListLit, *ast.BasicLit, *ast.SliceExpr:
		return false
	case *ast.CallExpr:
		return !isComputation(e)
	}
	return true
}

// guardCall guards calls of the CUE functions, such as len, that inspect a collection without requiring its members to
// be concrete, and so could give a wrong result for an unknown value.
func (w *fileRewriter) guardCall(n *ast.CallExpr) ast.Expr {
	if len(n.Args) == 0 {
		return n
	}
	s := &snippet{at: n.Pos()}
	call, first := s.arg(n), s.arg(n.Args[0])
	ifResult := func(result string) string { return fmt.Sprintf(" if (%s & %s) != _|_", call, result) }
	switch functionName(n.Fun) {
	case "len":
		if w.hasPartial && mayBePartial(n.Args[0]) {
			s.when(s.ifMarked(n.Args[0], "partial"), w.failure(n))
		}
	case "list.Contains":
		if len(n.Args) == 2 {
			s.when(ifHoldsUnknown("["+first+", "+s.arg(n.Args[1])+"]")+ifResult("false"), w.failure(n))
		}
	case "list.UniqueItems":
		s.when(ifHoldsUnknown(first)+ifResult("true"), w.failure(n))
	case "list.FlattenN":
		s.when(" if "+call+" != _|_ for element in "+call+ifUnknown("element")+" if (element & [...]) != _|_", w.failure(n))
		// list.FlattenN also turns the default of an unknown value into a constraint, so the call must fail if its
		// result has such an element.
		s.when(" if "+call+" != _|_ for element in "+call+ifCarries("element", "either")+` if "\(`+firstCopy("element")+`)" != _|_`, w.failure(n))
	}
	return s.orElse(n)
}

// guardComparison answers a comparison with null by the type of an unknown value. It makes a comparison with _|_ fail
// if only the tool could tell whether the operand fails.
func (w *fileRewriter) guardComparison(n *ast.BinaryExpr) ast.Expr {
	s := &snippet{at: n.Pos()}
	if operand := comparedWith(n, isNull); operand != nil {
		x := s.arg(operand)
		s.when(ifFails(s.arg(n))+ifUnknown(x)+ifFails("("+x+" & null)"), fmt.Sprint(n.Op == token.NEQ))
	}
	if operand := comparedWith(n, isBottom); operand != nil {
		x := s.arg(operand)
		s.when(" if "+x+" != _|_"+ifFails("("+x+" & {_, #failed: false})"), w.failure(n))
	}
	return s.orElse(n)
}

// collectionValidators are CUE's validators of lists and structs, with their numbers of arguments.
var collectionValidators = map[string]int{
	"list.MinItems": 1, "list.MaxItems": 1, "list.UniqueItems": 0, "list.Contains": 1, "list.MatchN": 2, "list.IsSorted": 1, "list.IsSortedStrings": 0,
	"struct.MinFields": 1, "struct.MaxFields": 1,
}

// collectionValidator returns the name and the arguments of a validator of collections. The name is "" for any other expression.
func collectionValidator(e ast.Expr) (name string, args []ast.Expr) {
	if call, is := e.(*ast.CallExpr); is {
		e, args = call.Fun, call.Args
	}
	name = functionName(e)
	if count, is := collectionValidators[name]; !is || count != len(args) {
		return "", nil
	}
	return name, args
}

// onlyUnknown is CUE text that unifies only with a value that is unknown until apply.
const onlyUnknown = "{_, #either: *0 | __int, #isUnknown: true & (#either > 0)}"

// carryValidator makes a collection carry its validator, which CUE runs on the known part and then forgets.
func (w *fileRewriter) carryValidator(n ast.Expr) ast.Expr {
	name, args := collectionValidator(n)
	s := &snippet{at: n.Pos()}
	text, validator := name, s.arg(n)
	if strings.Contains(name, ".Min") || strings.Contains(name, ".Max") {
		text += ` \(` + s.arg(args[0]) + `)`
	}
	// A validator of the minimum size would reject an unknown collection, which looks empty to CUE, so unknown values
	// are accepted as an alternative.
	if w.translate && strings.Contains(name, ".Min") {
		validator = "({_, #either?: 0} & " + validator + " | " + onlyUnknown + ")"
	}
	return s.parse(`{_, #validators: {"` + text + `": true, ...}} & ` + validator)
}
