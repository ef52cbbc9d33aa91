package cueengine

import (
	"reflect"
	"slices"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/api"
)

// Marker is a CUE definition, so it cannot collide with a document's fields and closed structs accept it.
const Marker = "#assizeMatched"

// WatchedParts holds the parts of the document that a file evidently examines.
type WatchedParts struct {
	Every   bool      // the file examines every change
	Guarded *ast.File // a copy of the file whose `if` guards mark each change that they match
	Lists   []string  // other lists: module calls, checks
}

// Watched returns the parts of the document that r examines: none if it mentions no document field.
// If the source is unclear, every change counts, because false alarms on sound policies would teach
// users to ignore real ones.
func (r *Rule) Watched() (s WatchedParts) {
	file, err := parser.ParseFile(r.Path, r.data)
	if err != nil {
		return WatchedParts{Every: true}
	}
	for _, d := range file.Decls {
		f, ok := d.(*ast.Field)
		switch {
		case !ok:
			s.Every = s.Every || isStatement(d)
		case isPrivate(f.Label):
		case changesTemplate(f) != nil && markGuards(changesTemplate(f)):
			s.Guarded = file
		default:
			name, _, err := ast.LabelName(f.Label)
			_, known := Field(reflect.TypeFor[api.Document](), name)
			if slices.Contains([]string{"modules", "checks", "deferred", "invocations", "outputs"}, name) {
				s.Lists = append(s.Lists, name)
			} else if err != nil || known {
				s.Every = true
			}
		}
	}
	return s
}

// isStatement reports whether a file's declaration can constrain anything.
func isStatement(d ast.Decl) bool {
	switch d.(type) {
	case *ast.Package, *ast.ImportDecl, *ast.CommentGroup, *ast.Attribute, *ast.LetClause:
		return false
	}
	return true
}

// markGuards inserts a marker under every guard of a template. It returns false if the template has
// unguarded constraints, which apply to every change.
func markGuards(x ast.Expr) bool {
	t, ok := x.(*ast.StructLit)
	if !ok {
		return false
	}
	guards := 0
	for _, elt := range t.Elts {
		switch elt := elt.(type) {
		case *ast.CommentGroup, *ast.Attribute, *ast.LetClause:
		case *ast.Ellipsis:
			if elt.Type != nil {
				return false
			}
		case *ast.Field:
			if !isPrivate(elt.Label) && !isDeclaration(elt) {
				return false
			}
		case *ast.Comprehension:
			// An `if` around error(...) is the rule itself, not a filter, so it counts as examining every change.
			body, ok := elt.Value.(*ast.StructLit)
			if !ok || elt.Fallback != nil || callsError(body) {
				return false
			}
			body.Elts = append(body.Elts, &ast.Field{Label: ast.NewIdent(Marker), Value: ast.NewBool(true)})
			guards++
		default:
			return false
		}
	}
	return guards > 0
}

// isDeclaration reports whether a field, such as `type: string`, only declares a value that every change has, so that
// `if` guards can read it. Such a field requires nothing.
func isDeclaration(f *ast.Field) bool {
	name, _, err := ast.LabelName(f.Label)
	if err != nil || f.Constraint != token.ILLEGAL {
		return false
	}
	value, ok := f.Value.(*ast.Ident)
	return ok && (value.Name == "string" || value.Name == "_") &&
		slices.Contains([]string{"addr", "mode", "type", "name", "action"}, name)
}
