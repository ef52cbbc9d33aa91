package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// This file leaves a function or a comprehension to the tool if its operand is unknown, and the tool has an
// expression with the same meaning (docs/reference/spec.md#unknown-values-and-functions).

// encoders maps CUE's encoding functions to those of the tool, which write the same data in another layout.
var encoders = map[string]string{"encoding/json.Marshal": "jsonencode", "encoding/yaml.Marshal": "yamlencode"}

// translateCall returns guarded, the call as CUE evaluates it, with a case for unknown arguments.
func (w *fileRewriter) translateCall(n *ast.CallExpr, guarded ast.Expr) ast.Expr {
	if !w.translate || len(n.Args) == 0 {
		return guarded
	}
	s := &snippet{at: n.Pos()}
	ifFailed, first := ifFails(s.arg(n)), s.arg(n.Args[0])
	switch name := functionName(n.Fun); {
	case name == "strings.Join" && len(n.Args) == 2:
		args := "[" + s.arg(n.Args[1]) + ", " + first + "]"
		ifAllExist := " if " + first + " != _|_ if len([if [for e in " + first + " {0}] != _|_ for e in " + first + ifFails("e") + " {0}]) == 0"
		s.when(ifFailed+ifAllExist+ifHoldsUnknown(args), unknownWith(`__string, #call: {"name": "join", "args": `+args+"}"))
	case encoders[name] != "" && len(n.Args) == 1 && w.mayTranslate(n):
		s.when(ifFailed+ifHoldsUnknown(first), unknownWith(fmt.Sprintf(`__string, #call: {"name": %q, "args": [%s]}`, encoders[name], first)))
	case name == "list.Concat":
		s.when(ifFailed+ifHoldsUnknown(first), concatenation(first))
	case name == "len": // the tool counts the characters of a string, and CUE its bytes
		length := unknownWith(`__int, #call: {"name": "length", "args": [` + first + "]}")
		s.when(s.ifMarked(n.Args[0], "either")+s.ifMarked(n.Args[0], "partial"), length)
		s.when(ifFailed+ifUnknown(first)+ifFails("("+first+" & __string)"), length)
	}
	return s.orElse(guarded)
}

func concatenation(lists string) string {
	return unknownWith(`[...], #call: {"name": "concat", "ofLists": true, "args": ` + lists + "}")
}

// A translatedLoop is a comprehension that has one for clause and no other.
type translatedLoop struct {
	*ast.Comprehension
	clause *ast.ForClause
}

// loopIn returns the comprehension that a list element or a declaration is, if it can be translated.
func (w *fileRewriter) loopIn(n ast.Node) (translatedLoop, bool) {
	c, is := n.(*ast.Comprehension)
	if !is || !w.translate || c.Fallback != nil {
		return translatedLoop{}, false
	}
	clauses := slices.DeleteFunc(slices.Clone(c.Clauses), func(clause ast.Clause) bool { return w.made[clause] })
	clause, is := clauses[0].(*ast.ForClause)
	return translatedLoop{c, clause}, is && len(clauses) == 1
}

// isUnknown returns an expression that tells whether the loop's collection is unknown.
func (l translatedLoop) isUnknown() ast.Expr {
	s := &snippet{at: l.Pos()}
	over := s.arg(l.clause.Source)
	s.when(s.ifMarked(l.clause.Source, "either"), "true")
	s.when(ifUnknown(over), "true")
	return s.orElse(ast.NewBool(false))
}

// skipIfUnknown makes a CUE loop yield nothing if its collection is unknown, because the loop's translation to HCL
// handles that case.
func (w *fileRewriter) skipIfUnknown(l translatedLoop) {
	s := &snippet{at: l.Pos()}
	isKnown := s.parse("!" + s.arg(l.isUnknown()))
	w.made[isKnown] = true
	l.Clauses = slices.Insert(l.Clauses, 0, ast.Clause(&ast.IfClause{If: l.Pos(), Condition: isKnown}))
}

// describeLoop returns the #loops declaration for a loop. CUE evaluates the body once, for an unknown key and element.
// body has the placeholders of the fields "value" and, for a struct, "key".
func (w *fileRewriter) describeLoop(s *snippet, l translatedLoop, body string) string {
	id := w.quotedPosition(l)
	clauses := "for " + l.clause.Value.Name + " in [" + loopVariable(id, "item", "", w.fields[l.clause]) + "]"
	indexed := ""
	if key := l.clause.Key; key != nil && key.Name != "_" {
		clauses += " for " + key.Name + " in [" + loopVariable(id, "key", "", nil) + "]"
		indexed = `"indexed": true, `
	}
	return fmt.Sprintf(`#loops: {%s: {"over": %s, %s%s {%s}}, ...}`, id, s.arg(l.clause.Source), indexed, clauses, body)
}

// loopVariable returns an unknown loop variable, or a field of it, that has the given paths of fields.
func loopVariable(id, name, path string, fields [][]string) string {
	origin := fmt.Sprintf(`#variable: {"loop": %s, "name": %q, "path": %s}`, id, name, literal.String.Quote(path))
	inner := map[string][][]string{}
	for _, field := range fields {
		if len(field) > 0 {
			inner[field[0]] = append(inner[field[0]], field[1:])
		}
	}
	if len(inner) == 0 {
		return unknownWith("_, " + origin)
	}
	declarations := []string{origin, "#either: 1", "#open: true", "#partial: true"}
	for _, field := range slices.Sorted(maps.Keys(inner)) {
		declarations = append(declarations, literal.String.Quote(field)+": "+loopVariable(id, name, addressOf(path, field), inner[field]))
	}
	return "{" + strings.Join(declarations, ", ") + "}"
}

// selectedFields returns the paths that a loop's body selects from its variable. Lookups with a fallback are left out,
// because their fields may not exist.
func selectedFields(body ast.Expr, variable *ast.Ident) [][]string {
	var all [][]string
	ast.Walk(body, func(n ast.Node) bool {
		var path []string
		e, _ := n.(ast.Expr)
		for {
			selector, is := e.(*ast.SelectorExpr)
			if !is || !isLookup(selector) {
				break
			}
			name, _, _ := ast.LabelName(selector.Sel)
			path, e = slices.Insert(path, 0, name), selector.X
		}
		if root, is := e.(*ast.Ident); is && root.Name == variable.Name {
			all = append(all, path)
		}
		return fallbackOperand(n) == nil
	}, nil)
	return all
}

// translateList translates a list that has a comprehension over an unknown collection.
func (w *fileRewriter) translateList(n *ast.ListLit) ast.Expr {
	s := &snippet{at: n.Pos()}
	var conditions, segments []string
	translated := ""
	for _, element := range n.Elts {
		segment := s.arg(&ast.ListLit{Elts: []ast.Expr{element}})
		if l, is := w.loopIn(element); is {
			condition := "if " + s.arg(l.isUnknown())
			translated = unknownWith("[...], " + w.describeLoop(s, l, `"value": `+s.arg(l.Value)))
			conditions = append(conditions, condition)
			// In the strict evaluation, the list's guard would refuse a loop over an unknown collection, so CUE must
			// skip the loop.
			if w.strict {
				w.skipIfUnknown(l)
			}
			segment = "[" + condition + " {" + translated + "}, " + segment + "][0]"
		}
		segments = append(segments, segment)
	}
	if len(n.Elts) > 1 {
		translated = concatenation("[" + strings.Join(segments, ", ") + "]")
	}
	for _, condition := range conditions {
		s.when(condition, translated)
	}
	return s.orElse(n)
}

// translateStruct translates a struct's comprehensions that yield one field for each member of an unknown collection.
func (w *fileRewriter) translateStruct(n *ast.StructLit) {
	for _, d := range slices.Clone(n.Elts) {
		l, is := w.loopIn(d)
		if !is {
			continue
		}
		key, value := w.onlyDynamicField(l.Value)
		if key == nil {
			continue
		}
		s := &snippet{at: l.Pos()}
		loop := w.describeLoop(s, l, `"key": `+s.arg(key)+`, "value": `+s.arg(value))
		translated := s.parseDecl("if " + s.arg(l.isUnknown()) + " {" + loop + ", " + schema.Unknown + "}")
		n.Elts = append(n.Elts, translated)
		w.made[translated] = true
		w.skipIfUnknown(l)
	}
}

// onlyDynamicField returns the name and the value of a body such as {(k): v}, and otherwise nil.
func (w *fileRewriter) onlyDynamicField(body ast.Expr) (name, value ast.Expr) {
	fields, is := body.(*ast.StructLit)
	if !is || len(fields.Elts) == 0 || slices.ContainsFunc(fields.Elts[1:], func(d ast.Decl) bool { return !w.made[d] }) {
		return nil, nil
	}
	field, is := fields.Elts[0].(*ast.Field)
	if !is || field.Constraint != token.ILLEGAL {
		return nil, nil
	}
	return w.dynamicLabel(field), field.Value
}

// dynamicLabel returns the expression for the name of a field such as (k): v, and otherwise nil.
func (w *fileRewriter) dynamicLabel(field *ast.Field) ast.Expr {
	switch label := cmp.Or(w.labels[field], labelOf(field)).(type) {
	case *ast.ParenExpr:
		return label.X
	case *ast.Interpolation:
		return w.withParts(label)
	}
	return nil
}
