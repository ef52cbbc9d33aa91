package spec

import (
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/token"
)

// CUE allows definitions to be added to any struct, even a closed one. So a misspelt argument of a
// component, #word: 3 where it takes #words, would be accepted and do nothing. Here it is an error
// (docs/reference/spec.md#resources-and-components): a nested definition must be declared by a
// component or be referenced.
//
// This rejects nothing useful: a definition is reachable only by its name, not through
// comprehensions or strings.
type definitions struct {
	// taken holds the definitions that a component declares or that an expression refers to. It also holds names that
	// are not definitions.
	taken map[string]bool
	given []given
}

// A given is a CUE definition, such as #words, that a specification passes to a component as an argument.
type given struct {
	name string
	at   token.Pos
}

// ofPackages lists the definitions of generated packages that a specification may set.
var ofPackages = []string{"#Data", "#Ephemeral", "#Function", "#Resource", "#args", "#call", "#refs"}

// noteFile records a file's definitions. A component is a definition or a hidden field; definitions in
// a struct that is unified with one are its arguments.
func (d *definitions) noteFile(f *ast.File) {
	labels := map[ast.Node]bool{}
	var around []ast.Node
	ast.Walk(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			label := labelOf(n)
			labels[label] = true
			if name, is := definitionName(label); is && len(around) > 1 {
				if declaresComponentField(around) {
					d.taken[name] = true
				} else {
					d.given = append(d.given, given{name, label.Pos()})
				}
			}
		case *ast.Ident:
			if !labels[n] {
				d.taken[n.Name] = true
			}
		}
		around = append(around, n)
		return true
	}, func(ast.Node) { around = around[:len(around)-1] })
}

// labelOf returns a field's label without any alias.
func labelOf(f *ast.Field) ast.Label {
	if a, is := f.Label.(*ast.Alias); is {
		if label, is := a.Expr.(ast.Label); is {
			return label
		}
	}
	return f.Label
}

// definitionName returns the name of a definition.
func definitionName(label ast.Node) (name string, is bool) {
	ident, is := label.(*ast.Ident)
	if !is {
		return "", false
	}
	return ident.Name, strings.HasPrefix(ident.Name, "#") || strings.HasPrefix(ident.Name, "_#")
}

// declaresComponentField reports whether a field within these nodes, innermost last, is part of a component's
// declaration rather than an argument.
func declaresComponentField(around []ast.Node) bool {
	for _, n := range slices.Backward(around) {
		switch n := n.(type) {
		case *ast.BinaryExpr:
			if n.Op == token.AND {
				return false
			}
		case *ast.StructLit:
			if slices.ContainsFunc(n.Elts, func(e ast.Decl) bool { _, embeds := e.(*ast.EmbedDecl); return embeds }) {
				return false
			}
		case *ast.LetClause:
			return true
		case *ast.Field:
			if ident, is := labelOf(n).(*ast.Ident); is && strings.ContainsAny(ident.Name[:1], "#_") {
				return true
			}
		}
	}
	return false
}

// checkUnusedFields rejects definitions that are set but never used.
func (s *source) checkUnusedFields() error {
	for _, g := range s.definitions.given {
		if s.definitions.taken[g.name] || slices.Contains(ofPackages, g.name) {
			continue
		}
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(s.definitions.taken)), func(name string) bool { return !strings.Contains(name, "#") })
		hint := "remove it, or declare it in the component's definition"
		if best := closestName(g.name, append(names, ofPackages...)); best != "" {
			hint = "did you mean " + best + "?"
		}
		return invalidError("%s", withPositions("evaluating "+s.Name+":\n"+g.name+": unknown component parameter", []string{s.formatPosition(g.at)})).WithHint("%s", hint)
	}
	return nil
}
