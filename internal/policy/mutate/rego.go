package mutate

import (
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"

	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// regoEdits returns the mutations of a Rego file.
func regoEdits(f policy.File) ([]edit, error) {
	if !strings.HasSuffix(strings.ToLower(f.Name), ".rego") || policy.IsRegoTest(f.Name) {
		return nil, nil
	}
	module, err := ast.ParseModuleWithOpts(f.Name, string(f.Data), ast.ParserOptions{RegoVersion: ast.RegoV1})
	if err != nil {
		module, err = ast.ParseModuleWithOpts(f.Name, string(f.Data), ast.ParserOptions{RegoVersion: ast.RegoV0})
	}
	if err != nil {
		return nil, err
	}
	r := regoReader{text: string(f.Data)}
	for _, rule := range module.Rules {
		r.rule = rule.Head.Ref().String()
		for ; rule != nil; rule = rule.Else {
			r.dropRule(rule)
			r.mutateBodies(rule)
		}
	}
	return r.edits, nil
}

// A regoReader collects the edits of one file. Locations include their source text, which is all
// that editing needs.
type regoReader struct {
	text  string
	rule  string
	edits []edit
}

func (r *regoReader) replaceText(loc *ast.Location, with, change string, killer killingPlan) {
	r.edits = append(r.edits, edit{from: loc.Offset, to: loc.Offset + len(loc.Text), with: with, line: loc.Row, rule: r.rule, change: change, killer: killer})
}

// opening matches the text before the first expression of a braced body.
var opening = lazy.Regexp(`\{\s*(#[^\n]*\n\s*)*$`)

// dropRule makes a rule's body false. The rule is kept, since the policy might not load without it, and
// a mutant that cannot be evaluated proves nothing.
func (r *regoReader) dropRule(rule *ast.Rule) {
	first := rule.Body[0]
	if rule.Default || first.Generated || first.Location == nil || len(first.Location.Text) == 0 {
		return
	}
	text := string(first.Location.Text)
	with := "false; " + text
	if !opening().MatchString(r.text[:first.Location.Offset]) {
		with = "{ " + with + " }"
	}
	r.edits = append(r.edits, edit{
		from: first.Location.Offset, to: first.Location.Offset + len(text), with: with, line: rule.Location.Row, rule: r.rule,
		change: "dropped the rule", killer: violatesOnlyRule,
	})
}

// mutateBodies edits the expressions of a rule, also those of comprehensions.
func (r *regoReader) mutateBodies(rule *ast.Rule) {
	own := *rule
	own.Else = nil // visited as a separate rule
	own.Head = &ast.Head{}
	ast.WalkBodies(&own, func(body ast.Body) bool {
		for _, e := range body {
			if !e.Generated && e.Location != nil {
				r.mutateExpression(e, len(body) > 1)
			}
		}
		return false
	})
}

func (r *regoReader) mutateExpression(e *ast.Expr, droppable bool) {
	text := string(e.Location.Text)
	if _, declares := e.Terms.(*ast.SomeDecl); declares || strings.HasPrefix(text, "some ") {
		return
	}
	operator := ""
	if e.IsCall() {
		operator = string(e.OperatorTerm().Location.Text)
	}
	assigns := operator == ":=" || operator == "="
	if droppable && !assigns && operator != "walk" { // walk binds variables, so it cannot be dropped
		r.replaceText(e.Location, "true", "dropped "+briefQuote(text), passesByCondition)
	}
	if rest, ok := strings.CutPrefix(text, "not "); e.Negated && ok {
		r.replaceText(e.Location, rest, "dropped not before "+briefQuote(rest), passesByCondition)
	}
	if op := oppositeOperator(operator); op != "" {
		r.replaceText(e.OperatorTerm().Location, op, "turned "+operator+" into "+op+" in "+briefQuote(text), nearBoundary)
	}
	if operator == "in" && !e.Negated {
		r.replaceText(e.Location, "not "+text, "put not before "+briefQuote(text), nearBoundary)
	}
	if oppositeOperator(operator) != "" || slices.Contains(predicateNames(), operator) {
		r.mutateStrings(e)
	}
	if !assigns || !buildsMessage(e) {
		r.mutateReferences(e)
	}
}

// predicateNames returns the functions whose string arguments affect the decision. Other strings are
// mostly message text, which tests do not check.
func predicateNames() []string {
	return []string{"in", "startswith", "endswith", "contains", "glob.match", "regex.match", "re_match"}
}

// mutateStrings misspells the strings that an expression compares with, also those in
// a list or set of them.
func (r *regoReader) mutateStrings(e *ast.Expr) {
	misspell := func(t *ast.Term) {
		if _, ok := t.Value.(ast.String); ok && t.Location != nil {
			text := string(t.Location.Text)
			r.replaceText(t.Location, misspell(text), "turned "+briefQuote(text)+" into "+briefQuote(misspell(text)), nearBoundary)
		}
	}
	for _, operand := range e.Operands() {
		switch v := operand.Value.(type) {
		case ast.String:
			misspell(operand)
		case *ast.Array:
			v.Foreach(misspell)
		case ast.Set:
			v.Foreach(misspell)
		}
	}
}

// buildsMessage reports whether an expression builds a message.
func buildsMessage(e *ast.Expr) bool {
	for _, operand := range e.Operands() {
		if call, ok := operand.Value.(ast.Call); ok && slices.Contains([]string{"sprintf", "concat"}, call[0].String()) {
			return true
		}
	}
	return false
}

// mutateReferences misspells the last name of each reference into the input or into a variable. Nested
// bodies are visited separately.
func (r *regoReader) mutateReferences(e *ast.Expr) {
	var visitor *ast.GenericVisitor
	visitor = ast.NewGenericVisitor(func(x any) bool {
		switch x := x.(type) {
		case ast.Body:
			return true
		case ast.Call: // visit only the operands, because the function's name is a reference too
			for _, operand := range x[1:] {
				visitor.Walk(operand)
			}
			return true
		case ast.Ref:
			r.mutateReference(x)
		}
		return false
	})
	if !e.IsCall() {
		visitor.Walk(e.Terms)
		return
	}
	for _, operand := range e.Operands() {
		visitor.Walk(operand)
	}
}

func (r *regoReader) mutateReference(ref ast.Ref) {
	if head, ok := ref[0].Value.(ast.Var); !ok || head.Equal(ast.DefaultRootDocument.Value) {
		return
	}
	for i := len(ref) - 1; i > 0; i-- {
		loc := ref[i].Location
		if _, ok := ref[i].Value.(ast.String); !ok || loc == nil || len(loc.Text) == 0 {
			continue
		}
		// Mutate only a part of a reference that the source spells out. OPA also represents an infix operator as a
		// reference, but the source does not write it that way.
		if text := string(loc.Text); strings.Trim(text, "\"`") == string(ref[i].Value.(ast.String)) && loc.Offset > ref[0].Location.Offset {
			r.replaceText(loc, misspell(text), "changed "+briefQuote(text)+" to "+briefQuote(misspell(text))+" in "+briefQuote(ref.String()), nearBoundary)
		}
		return
	}
}
