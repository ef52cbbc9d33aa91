package specscan

import (
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/token"
)

// A node is a CUE field or other value, with all the conjuncts that are unified to form it.
type node struct {
	r     *reader
	parts []part

	present bool       // the field exists, and does not only have constraints
	hidden  []ast.Node // declarations in enclosing structs that were not analysed, and may add to this node

	state      int // fresh, expanding or expanded: how far expandParts has filled the other fields
	bodies     []*env
	extra      map[string][]part // the fields whose dynamic labels could be evaluated, by key
	lists      []part
	leaves     []part // parts that are neither structs nor lists
	foreign    []foreign
	missing    []ast.Node // parts that could not be analysed
	referred   map[*node]bool
	children   map[string]*node
	evaluating bool // textValue is running for this node; the flag ends a cycle
}

// A part is one conjunct of a node: an expression, a package file, a provider value or a string.
type part struct {
	expr    ast.Expr
	env     *env
	source  *source
	foreign *foreign
	text    *string
}

// A foreign is a value from a package outside the specification's CUE module, which is usually a provider's package.
type foreign struct {
	source string   // the import path
	path   []string // the selectors within the package, such as #Provider #Data terraform_remote_state
	base   *node    // the node of the provider's configuration, if the path starts from one
	at     ast.Node // the position in the source that refers to the value
}

const (
	fresh = iota
	expanding
	expanded
)

// expandParts sorts a node's conjuncts into structs, lists and leaves. It adds comprehensions and dynamic fields last, because
// they may refer to the other fields.
func (n *node) expandParts() {
	if n.state != fresh {
		return
	}
	n.state = expanding
	for _, p := range n.parts {
		n.addPart(p)
	}
	for i := 0; i < len(n.bodies); i++ {
		e := n.bodies[i]
		for _, f := range e.index.dynamic {
			n.addDynamic(f, e)
		}
		for _, l := range e.index.loops {
			scopes, ok := n.r.iterateComprehension(l.Clauses, e)
			if !ok || l.Fallback != nil {
				n.missing = append(n.missing, l)
				continue
			}
			n.r.covered[l] = true
			for _, scope := range scopes {
				n.addPart(part{expr: l.Value, env: scope})
			}
		}
	}
	n.state, n.children = expanded, nil
}

// addPart merges one part into the node.
func (n *node) addPart(p part) {
	switch {
	case p.source != nil && p.source.when:
		n.missing = append(n.missing, p.source.file)
		return
	case p.source != nil:
		n.addBody(p.source.env)
		return
	case p.foreign != nil:
		n.foreign = append(n.foreign, *p.foreign)
		return
	case p.text != nil:
		n.leaves = append(n.leaves, p)
		return
	}
	if !n.r.takeStep() {
		n.missing = append(n.missing, p.expr)
		return
	}
	switch x := p.expr.(type) {
	case *ast.StructLit:
		e := &env{up: p.env, node: n, index: n.r.indexOf(x, x.Elts), names: map[string]*node{}, source: p.env.source}
		e.declareNames()
		n.addBody(e)
	case *ast.ParenExpr:
		n.addPart(part{expr: x.X, env: p.env})
	case *ast.Alias:
		n.addPart(part{expr: x.Expr, env: p.env.withName(x.Ident.Name, n)})
	case *ast.ListLit:
		n.lists = append(n.lists, p)
	case *ast.Ident, *ast.SelectorExpr, *ast.IndexExpr:
		n.addReference(x, p)
	case *ast.BinaryExpr:
		if x.Op == token.AND {
			n.addPart(part{expr: x.X, env: p.env})
			n.addPart(part{expr: x.Y, env: p.env})
			return
		}
		n.leaves = append(n.leaves, p)
	case *ast.BasicLit, *ast.Interpolation, *ast.UnaryExpr:
		n.leaves = append(n.leaves, p)
	default:
		n.missing = append(n.missing, p.expr)
	}
}

// addBody adds the declarations of a struct or a file.
func (n *node) addBody(e *env) {
	n.bodies = append(n.bodies, e)
	for _, x := range e.index.embedded {
		n.addPart(part{expr: x, env: e})
	}
}

// addReference merges the target of a reference into the node n. Self-references in the target's structs then refer to
// n, as in CUE's unification.
func (n *node) addReference(x ast.Expr, p part) {
	if id, ok := x.(*ast.Ident); ok && types[id.Name] && p.env.findName(id.Name) == nil {
		n.leaves = append(n.leaves, p)
		return
	}
	to, at := n.r.resolveReference(x, p.env)
	if to == nil {
		n.missing = append(n.missing, x)
		return
	}
	if to == n || n.referred[to] { // merging twice adds nothing
		return
	}
	if n.referred == nil {
		n.referred = map[*node]bool{}
	}
	n.referred[to] = true
	n.hidden = append(n.hidden, to.hidden...)
	for _, q := range to.parts {
		if q.foreign != nil {
			f := *q.foreign
			f.at = at
			q.foreign = &f
		}
		n.addPart(q)
	}
}

// types are CUE's predeclared type names.
var types = map[string]bool{"string": true, "number": true, "int": true, "bool": true, "float": true, "bytes": true, "_": true}

// addDynamic adds a field with a dynamic label.
func (n *node) addDynamic(f *ast.Field, e *env) {
	label := ast.Node(f.Label)
	if paren, ok := label.(*ast.ParenExpr); ok {
		label = paren.X
	}
	name, ok := "", false
	if x, isExpr := label.(ast.Expr); isExpr {
		name, ok = n.r.valueOf(x, e).textValue()
	}
	if !ok || f.Constraint != token.ILLEGAL {
		n.missing = append(n.missing, f)
		return
	}
	if n.extra == nil {
		n.extra = map[string][]part{}
	}
	n.extra[textKey(name)] = append(n.extra[textKey(name)], part{expr: f.Value, env: e})
}

// childNode returns the node of the field with this key. It never returns nil: if the field does not exist, the node has only
// constraints, or is empty.
func (n *node) childNode(key string) *node {
	n.expandParts()
	if c := n.children[key]; c != nil {
		return c
	}
	c := &node{r: n.r, hidden: slices.Clone(n.hidden)}
	c.inheritGaps(n.missing, key)
	for _, e := range n.bodies {
		if n.state == expanding {
			c.inheritGaps(e.index.later, key)
		}
		for _, f := range e.index.fields[plainKey(key)] {
			if e.fieldKey(plainKey(key)) == key {
				c.parts = append(c.parts, part{expr: f.Value, env: e})
				c.present = c.present || f.Constraint == token.ILLEGAL
			}
		}
		for _, f := range e.index.patterns {
			c.addPattern(f, key, e)
		}
	}
	for _, p := range n.extra[key] {
		c.parts, c.present = append(c.parts, p), true
	}
	for _, f := range n.foreign {
		base := f.base
		if len(f.path) == 1 {
			base = n
		}
		c.parts = append(c.parts, part{foreign: &foreign{source: f.source, path: append(slices.Clip(f.path), key), base: base}})
		c.present = true
	}
	if n.state == expanded {
		if n.children == nil {
			n.children = map[string]*node{}
		}
		n.children[key] = c
	}
	return c
}

// inheritGaps takes the declarations of the parent struct that could not be analysed, and records in n each declaration that
// may define the field with this key.
func (n *node) inheritGaps(gaps []ast.Node, key string) {
	for _, gap := range gaps {
		if mayDefineField(gap, key) {
			n.hidden = append(n.hidden, gap)
		}
	}
}

// isIncomplete reports whether n may have conjuncts that were not analysed.
func (n *node) isIncomplete() bool { return len(n.hidden)+len(n.missing) > 0 }

// plainKey strips the package from a hidden field's key.
func plainKey(key string) string {
	if strings.HasPrefix(key, "_") {
		key, _, _ = strings.Cut(key, " ")
	}
	return key
}

// addPattern applies a pattern constraint, such as [string]: T, to the field n. If the pattern matches only some names, it is
// not evaluated, and n counts as incomplete.
func (n *node) addPattern(f *ast.Field, key string, e *env) {
	list, ok := f.Label.(*ast.ListLit)
	if a, isAlias := f.Label.(*ast.Alias); isAlias {
		list, ok = a.Expr.(*ast.ListLit)
	}
	if !isRegular(key) {
		return
	}
	if !ok || len(list.Elts) != 1 {
		n.hidden = append(n.hidden, f)
		return
	}
	match := list.Elts[0]
	if a, ok := match.(*ast.Alias); ok {
		match, e = a.Expr, e.withName(a.Ident.Name, &node{r: n.r, parts: []part{{text: &key}}})
	}
	if id, ok := match.(*ast.Ident); ok && (id.Name == "string" || id.Name == "_") {
		n.parts = append(n.parts, part{expr: f.Value, env: e})
		return
	}
	n.hidden = append(n.hidden, f)
}

// fieldKeys returns the keys of the existing regular fields, in source order.
func (n *node) fieldKeys() (keys []string) {
	n.expandParts()
	seen := map[string]bool{}
	add := func(key string) {
		if !seen[key] && isRegular(key) {
			seen[key] = true
			keys = append(keys, key)
		}
	}
	for _, e := range n.bodies {
		for _, key := range e.index.keys {
			if slices.ContainsFunc(e.index.fields[key], func(f *ast.Field) bool { return f.Constraint == token.ILLEGAL }) {
				add(key)
			}
		}
	}
	for _, key := range sortedKeys(n.extra) {
		add(key)
	}
	return keys
}

// resolveReference returns a reference's target, or nil if unknown, and the syntax node of its last
// selector.
func (r *reader) resolveReference(x ast.Expr, e *env) (to *node, at ast.Node) {
	switch x := x.(type) {
	case *ast.Ident:
		return e.findName(x.Name), x
	case *ast.SelectorExpr:
		key, ok := keyOf(x.Sel)
		if !ok {
			return nil, nil
		}
		return r.valueOf(x.X, e).childNode(e.fieldKey(key)), x.Sel
	case *ast.IndexExpr:
		name, ok := r.valueOf(x.Index, e).textValue()
		if !ok {
			return nil, nil
		}
		base := r.valueOf(x.X, e)
		base.expandParts()
		if len(base.lists) > 0 {
			i, err := strconv.Atoi(name)
			if all, ok := base.listElements(); err == nil && ok && i >= 0 && i < len(all) {
				return all[i].node, x.Index
			}
			return nil, nil
		}
		return base.childNode(textKey(name)), x.Index
	}
	return nil, nil
}

// valueOf returns the node for an expression.
func (r *reader) valueOf(x ast.Expr, e *env) *node {
	if to, _ := r.resolveReference(x, e); to != nil {
		return to
	}
	return &node{r: r, parts: []part{{expr: x, env: e}}, present: true}
}
