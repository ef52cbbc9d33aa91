package specscan

import (
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// An index groups the declarations of one struct or file by kind.
type index struct {
	fields   map[string][]*ast.Field // the fields with constant labels, by key
	keys     []string                // the keys of fields, in source order
	idents   map[string]bool         // the field names that an identifier can refer to
	aliases  map[string]string       // the key of the field behind each alias
	lets     []*ast.LetClause
	patterns []*ast.Field // pattern constraints, such as [string]: ...
	dynamic  []*ast.Field // fields with computed labels, such as "\(x)": ... and (x): ...
	embedded []ast.Expr
	loops    []*ast.Comprehension
	later    []ast.Node // declarations that need evaluation before their fields are known
}

// indexOf returns the cached index of a struct's or file's declarations.
func (r *reader) indexOf(of ast.Node, decls []ast.Decl) *index {
	if x := r.indexes[of]; x != nil {
		return x
	}
	x := &index{fields: map[string][]*ast.Field{}, idents: map[string]bool{}, aliases: map[string]string{}}
	r.indexes[of] = x
	for _, d := range decls {
		switch d := d.(type) {
		case *ast.Field:
			d = withEmbedded(d)
			x.addField(d)
			if len(x.dynamic) > 0 && x.dynamic[len(x.dynamic)-1] == d {
				x.later = append(x.later, d)
			}
		case *ast.LetClause:
			x.lets = append(x.lets, d)
		case *ast.EmbedDecl:
			x.embedded, x.later = append(x.embedded, d.Expr), append(x.later, d.Expr)
		case *ast.Comprehension:
			x.loops, x.later = append(x.loops, d), append(x.later, d)
		}
	}
	return x
}

// withEmbedded returns a field with a further conjunct that cannot be analysed, if the field embeds a file.
func withEmbedded(f *ast.Field) *ast.Field {
	if !slices.ContainsFunc(f.Attrs, func(a *ast.Attribute) bool { return a.Name() == "embed" }) {
		return f
	}
	embedding := *f
	embedding.Value = ast.NewBinExpr(token.AND, f.Value, &ast.BadExpr{From: f.Pos(), To: f.End()})
	return &embedding
}

func (x *index) addField(f *ast.Field) {
	label := f.Label
	if a, ok := label.(*ast.Alias); ok {
		inner, ok := a.Expr.(ast.Label)
		if !ok {
			x.dynamic = append(x.dynamic, f)
			return
		}
		if key, ok := keyOf(inner); ok {
			x.aliases[a.Ident.Name] = key
		}
		label = inner
	}
	if _, ok := label.(*ast.ListLit); ok {
		x.patterns = append(x.patterns, f)
		return
	}
	key, ok := keyOf(label)
	if !ok {
		x.dynamic = append(x.dynamic, f)
		return
	}
	if id, ok := label.(*ast.Ident); ok {
		x.idents[id.Name] = true
	}
	if f.Alias != nil {
		x.aliases[f.Alias.Field.Name] = key
	}
	if x.fields[key] == nil {
		x.keys = append(x.keys, key)
	}
	x.fields[key] = append(x.fields[key], f)
}

// keyOf returns the key under which a field is indexed. An identifier is its own key. A string label that starts with # or _
// gets a leading quotation mark, so that it is not taken for a definition or a hidden field. ok is false for a dynamic label.
func keyOf(label ast.Node) (key string, ok bool) {
	switch l := label.(type) {
	case *ast.Ident:
		return l.Name, true
	case *ast.BasicLit:
		if l.Kind != token.STRING {
			return "", false
		}
		text, err := literal.Unquote(l.Value)
		return textKey(text), err == nil
	}
	return "", false
}

func textKey(text string) string {
	if strings.HasPrefix(text, "#") || strings.HasPrefix(text, "_") {
		return `"` + text
	}
	return text
}

// isRegular reports whether a key names a regular field, not a definition or hidden field.
func isRegular(key string) bool { return !strings.HasPrefix(key, "#") && !strings.HasPrefix(key, "_") }

// An env holds the names in scope at a source position.
type env struct {
	up     *env
	node   *node            // the struct that owns the fields; nil if the scope has only names
	index  *index           // the struct's declarations, which bring its fields into scope
	names  map[string]*node // the names that are not fields: lets, aliases, loop variables and imports
	source *source
}

// declareNames brings the let clauses of the scope's struct or file into scope.
func (e *env) declareNames() {
	for _, l := range e.index.lets {
		e.names[l.Ident.Name] = &node{r: e.node.r, parts: []part{{expr: l.Expr, env: e}}}
	}
}

// withName returns a nested scope in which name refers to the node n.
func (e *env) withName(name string, n *node) *env {
	return &env{up: e, names: map[string]*node{name: n}, source: e.source}
}

// fieldKey returns a field's key within its struct. Hidden fields are distinct in each package.
func (e *env) fieldKey(key string) string {
	if strings.HasPrefix(key, "_") {
		return key + " " + e.source.pkg.dir
	}
	return key
}

// findName resolves a name, or returns nil if it is undeclared.
func (e *env) findName(name string) *node {
	last := e
	for at := e; at != nil; at = at.up {
		last = at
		if n := at.names[name]; n != nil {
			return n
		}
		if at.index == nil {
			continue
		}
		if at.index.idents[name] {
			return at.node.childNode(at.fieldKey(name))
		}
		if key, ok := at.index.aliases[name]; ok {
			return at.node.childNode(at.fieldKey(key))
		}
	}
	for _, f := range last.source.pkg.files { // the name may be declared in another file of the package
		if f.env != nil && f.env.index.idents[name] {
			return f.pkg.node.childNode(last.fieldKey(name))
		}
	}
	return nil
}

// mayDefineField reports whether an unanalysed declaration in a struct may produce a field with this key.
func mayDefineField(n ast.Node, key string) bool {
	switch n := n.(type) {
	case *ast.Comprehension:
		body, ok := n.Value.(*ast.StructLit)
		return !ok || n.Fallback != nil || slices.ContainsFunc(body.Elts, func(d ast.Decl) bool { return mayDefineField(d, key) })
	case *ast.LetClause, *ast.Attribute, *ast.Ellipsis:
		return false
	case *ast.Field:
		if name, ok := keyOf(n.Label); ok {
			return name == plainKey(key)
		}
		if text, ok := n.Label.(*ast.Interpolation); ok && isRegular(key) {
			return mayInterpolateTo(text, strings.TrimPrefix(key, `"`))
		}
		return isRegular(key)
	}
	return true
}

// mayInterpolateTo reports whether an interpolation may evaluate to name, based on its literal prefix and
// suffix.
func mayInterpolateTo(x *ast.Interpolation, name string) bool {
	first := strings.TrimSuffix(x.Elts[0].(*ast.BasicLit).Value, `\(`)
	last := strings.TrimPrefix(x.Elts[len(x.Elts)-1].(*ast.BasicLit).Value, ")")
	if strings.Contains(first+last, `\`) || strings.HasPrefix(first, "#") || strings.HasPrefix(first, `"""`) {
		return true
	}
	return strings.HasPrefix(name, first[1:]) && strings.HasSuffix(name, strings.TrimSuffix(last, `"`))
}
