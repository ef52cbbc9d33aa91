package cueengine

import (
	"slices"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/plan/planjson"
)

// CUE's cost grows with every field that it is given. A resource has dozens of
// attributes and a policy reads a few, so the others are left out where the policy's
// syntax proves that it cannot observe them.

// pruneFields blanks the fields of changes, and of their before and after, that are not
// in names. Spaces take their place, so that positions stay the same.
func (d *document) pruneFields(names map[string]bool) error {
	for _, at := range d.changes {
		if err := blankMembers(d.text[at[0]:at[1]], names, changeLevel); err != nil {
			return err
		}
	}
	return nil
}

func blankMembers(object []byte, names map[string]bool, at level) error {
	members, err := planjson.Members(object)
	if err != nil {
		return err
	}
	first := true
	for _, m := range members {
		if !names[m.Name] && m.Name != "$unknown" {
			for i := m.Start; i < m.End; i++ {
				object[i] = ' '
			}
			continue
		}
		if first && object[m.Start] == ',' {
			object[m.Start] = ' '
		}
		first = false
		if at == changeLevel && isSide(m.Name) && object[m.Value] == '{' {
			if err := blankMembers(object[m.Value:m.End], names, attributeLevel); err != nil {
				return err
			}
		}
	}
	return nil
}

// A level is a depth in the document: the root, the list of changes, one change, or its attributes.
type level int

const (
	rootLevel level = iota
	listLevel
	changeLevel
	attributeLevel
)

func isSide(name string) bool { return name == "before" || name == "after" }

// mentionedNames returns every identifier and string in the file.
func (r *Rule) mentionedNames() map[string]bool {
	names := map[string]bool{}
	ast.Walk(r.file, func(n ast.Node) bool {
		if name, ok := staticName(n); ok {
			names[name] = true
		}
		return true
	}, nil)
	return names
}

func staticName(n ast.Node) (name string, ok bool) {
	switch n := n.(type) {
	case *ast.Ident:
		return n.Name, true
	case *ast.BasicLit:
		name, _, err := ast.LabelName(n)
		return name, err == nil
	}
	return "", false
}

// isPrunable reports whether the file reaches attributes only by writing their names.
// Patterns, definitions, aliases and any syntax not listed here count as reading all.
func (r *Rule) isPrunable() bool {
	return constrainsByName(&ast.StructLit{Elts: r.file.Decls}, rootLevel) && refersByName(r.file)
}

// constrainsByName reports whether n constrains only fields that it names, that is, whether it is an open struct with
// literal labels at every level down to a resource's attributes.
func constrainsByName(n ast.Node, at level) bool {
	switch n := n.(type) {
	case *ast.Package, *ast.ImportDecl, *ast.CommentGroup, *ast.Attribute, *ast.LetClause:
		return true
	case *ast.StructLit:
		return at != listLevel && !slices.ContainsFunc(n.Elts, func(d ast.Decl) bool { return !constrainsByName(d, at) })
	case *ast.Comprehension:
		return n.Fallback == nil && constrainsByName(n.Value, at)
	case *ast.EmbedDecl:
		return constrainsByName(n.Expr, at)
	case *ast.Ellipsis:
		return n.Type == nil || at == listLevel && constrainsByName(n.Type, changeLevel)
	case *ast.ListLit:
		if at != listLevel || len(n.Elts) != 1 {
			return false
		}
		rest, ok := n.Elts[0].(*ast.Ellipsis)
		return ok && constrainsByName(rest, at)
	case *ast.Ident:
		return n.Name == "_"
	case *ast.CallExpr:
		fun, ok := n.Fun.(*ast.Ident)
		return ok && fun.Name == "error" && fun.Node == nil // a call of CUE's built-in error()
	case *ast.Field:
		name, ok := staticName(n.Label)
		switch {
		case !ok || n.Alias != nil:
			return false
		case at == rootLevel && name == "changes":
			return constrainsByName(n.Value, listLevel)
		case at == changeLevel && isSide(name):
			return constrainsByName(n.Value, attributeLevel)
		}
		return true
	}
	return false
}

// refersByName reports whether the file uses the list of changes only to loop over it, and uses a change, its before
// and its after only to select a named field or to test for presence.
func refersByName(file *ast.File) bool {
	ok := true
	allowed := map[ast.Node]bool{} // the permitted uses; a node's parent adds it before it is visited
	whole := map[string]bool{"changes": true, "before": true, "after": true, "self": true, "__self": true}
	selects := func(n, from ast.Node, name string) {
		base, _ := staticName(from)
		allowed[from] = base != "changes" && name != "changes"
		ok = ok && (allowed[n] || !isSide(name))
	}
	ast.Walk(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			allowed[n.Label] = true
		case *ast.ForClause:
			if name, _ := staticName(n.Source); name == "changes" {
				allowed[n.Source], allowed[n.Value], whole[n.Value.Name] = true, true, n.Value.Name != "_"
			}
		case *ast.SelectorExpr:
			name, _ := staticName(n.Sel)
			allowed[n.Sel] = true
			selects(n, n.X, name)
		case *ast.IndexExpr:
			if index, isLiteral := n.Index.(*ast.BasicLit); isLiteral && index.Kind == token.STRING {
				if name, isName := staticName(index); isName {
					selects(n, n.X, name)
				}
			}
		case *ast.BinaryExpr:
			_, isBottom := n.Y.(*ast.BottomLit)
			allowed[n.X] = isBottom && (n.Op == token.EQL || n.Op == token.NEQ)
		case *ast.Ident:
			ok = ok && (allowed[n] || !whole[n.Name])
		}
		return true
	}, nil)
	return ok
}
