package specscan

import (
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// This file finds the data sources with which a specification reads other states, and the code that may hide further reads.

// An item is a data source that reads a state.
type item struct {
	path string
	node *node
	of   foreign
}

// depthMax limits how deeply fields are inspected.
const depthMax = 100

// surveyItems collects the data sources that read a state, from the fields that can declare resources
// (docs/reference/spec.md#resources-and-components). at is the path of the node n.
func (r *reader) surveyItems(n *node, at []string) {
	n.expandParts()
	if len(at) > depthMax || !r.takeStep() {
		return
	}
	for _, f := range n.foreign {
		if len(f.path) == 3 && slices.Contains(kinds, f.path[2]) {
			r.items = append(r.items, item{strings.Join(at, "."), n, f})
			r.covered[f.at] = true
		}
		if len(f.path) == 1 || len(f.path) == 3 { // the node is a provider, or a resource or other value of a provider
			return
		}
	}
	for _, missing := range slices.Concat(n.missing, n.hidden) {
		r.gaps[missing] = true
	}
	var all []element
	if len(n.lists) > 0 {
		known := false
		if all, known = n.listElements(); !known {
			for _, l := range n.lists {
				r.gaps[l.expr] = true
			}
		}
	} else {
		for _, key := range n.fieldKeys() {
			all = append(all, element{strings.TrimPrefix(key, `"`), n.childNode(key)})
		}
	}
	for _, e := range all {
		if !strings.HasPrefix(e.key, "$") {
			r.surveyItems(e.node, append(slices.Clip(at), e.key))
		}
	}
}

// findReads returns the specification's reads of other states, and the positions of code that may hide further reads.
func (r *reader) findReads(root *node) (reads []Read, vague []string) {
	mentions := r.findMentions(kinds)
	vague = r.unseen
	if len(mentions) == 0 {
		return nil, vague
	}
	r.surveyItems(root, nil)
	if r.steps <= 0 { // the budget has run out, so no result is reliable
		r.items, r.covered = nil, nil
		r.gaps = map[ast.Node]bool{mentions[0].node: true}
	}
	for _, i := range r.items {
		reads = append(reads, r.parseRead(i))
	}
	reach := r.newReach(kinds)
	for gap := range r.gaps {
		if reach.reachableFrom(gap) {
			vague = append(vague, formatPosition(gap.Pos()))
		}
	}
	for _, m := range mentions {
		if !r.covered[m.node] && !slices.ContainsFunc(append(m.in, m.node), r.isExempt) {
			vague = append(vague, formatPosition(m.node.Pos()))
		}
	}
	slices.Sort(vague)
	return reads, slices.Compact(vague)
}

// isExempt reports whether the name of a state-reading data source needs no warning inside the syntax node n. That is so in a
// let, a definition, a hidden field, a constraint or an expanded loop, and in code that is already reported.
func (r *reader) isExempt(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.LetClause:
		return true
	case *ast.Field:
		key, ok := keyOf(n.Label)
		return ok && !isRegular(key) || n.Constraint != token.ILLEGAL || r.gaps[n]
	}
	return r.covered[n] || r.gaps[n]
}

// A mention is an occurrence of a name, such as terraform_remote_state, in the source, with the syntax nodes that enclose it.
type mention struct {
	node ast.Node
	in   []ast.Node
}

// findMentions returns the occurrences of words, except as field labels.
func (r *reader) findMentions(words []string) (all []mention) {
	for _, p := range r.order {
		for _, f := range p.files {
			var in []ast.Node
			labels := map[ast.Node]bool{}
			ast.Walk(f.file, func(n ast.Node) bool {
				if field, ok := n.(*ast.Field); ok {
					labels[field.Label] = true
				}
				if matchesWord(n, words) && !labels[n] {
					all = append(all, mention{n, slices.Clone(in)})
				}
				in = append(in, n)
				return true
			}, func(ast.Node) { in = in[:len(in)-1] })
		}
	}
	return all
}

// matchesWord reports whether a node is one of words, as an identifier or a string.
func matchesWord(n ast.Node, words []string) bool {
	switch n := n.(type) {
	case *ast.Ident:
		return slices.Contains(words, n.Name)
	case *ast.BasicLit:
		if n.Kind != token.STRING {
			return false
		}
		text, err := literal.Unquote(n.Value)
		return err == nil && slices.Contains(words, text)
	}
	return false
}

// A reach determines whether a syntax node may lead, through references, to one of a list of words, such as
// terraform_remote_state. It compares only names and ignores scopes, so it can give false positives.
type reach struct {
	words         []string
	names         map[string]bool // the names of the fields and lets that lead to an entry of words
	dynamicLabels []ast.Node      // the computed labels of the fields that lead to an entry of words
	steps         int             // the remaining budget; once it is spent, every node counts as leading to a word
}

func (r *reader) newReach(words []string) *reach {
	reach := &reach{words: words, names: map[string]bool{}, steps: 10 * stepsMax}
	for grown := true; grown; {
		grown = false
		grow := func(name string, to ast.Node) {
			if !reach.names[name] && reach.reachableFrom(to) {
				reach.names[name], grown = true, true
			}
		}
		for _, p := range r.order {
			for _, f := range p.files {
				ast.Walk(f.file, func(n ast.Node) bool {
					switch n := n.(type) {
					case *ast.LetClause:
						grow(n.Ident.Name, n.Expr)
					case *ast.Alias:
						grow(n.Ident.Name, n.Expr)
					case *ast.ForClause:
						grow(n.Value.Name, n.Source)
					case *ast.Field:
						label := ast.Node(n.Label)
						if a, ok := label.(*ast.Alias); ok {
							grow(a.Ident.Name, n.Value)
							label = a.Expr
						}
						if key, ok := keyOf(label); ok {
							grow(key, n.Value)
						} else if !slices.Contains(reach.dynamicLabels, label) && reach.reachableFrom(n.Value) {
							reach.dynamicLabels, grown = append(reach.dynamicLabels, label), true
						}
					}
					return true
				}, nil)
			}
		}
	}
	return reach
}

// reachableFrom reports whether the syntax node n may lead, through references, to one of h.words, such as
// terraform_remote_state. In a chain of selectors only the last selector counts, because net.outputs.id is not the same
// value as net.
func (h *reach) reachableFrom(n ast.Node) bool {
	found := false
	ast.Walk(n, func(n ast.Node) bool {
		h.steps--
		found = found || h.steps < 0 || matchesWord(n, h.words)
		if found {
			return false
		}
		switch n := n.(type) {
		case *ast.Ident:
			found = found || h.names[n.Name] // a bare identifier cannot refer to a dynamic field
		case *ast.SelectorExpr:
			key, ok := keyOf(n.Sel)
			found = found || !ok || matchesWord(n.Sel, h.words) || h.names[key] || !selectsResource(n) && h.mayMatchDynamicLabel(key) || !isSimpleSelector(n.X) && h.reachableFrom(n.X)
			return false
		case *ast.Field:
			found = found || h.reachableFrom(n.Value)
			if _, static := keyOf(n.Label); !static {
				found = found || h.reachableFrom(n.Label)
			}
			return false
		}
		return !found
	}, nil)
	return found
}

// mayMatchDynamicLabel reports whether key may be the name of a field that has a computed label and leads to one of the
// searched words, such as terraform_remote_state.
func (h *reach) mayMatchDynamicLabel(key string) bool {
	return slices.ContainsFunc(h.dynamicLabels, func(label ast.Node) bool {
		x, ok := label.(*ast.Interpolation)
		return isRegular(key) && (!ok || mayInterpolateTo(x, strings.TrimPrefix(key, `"`)))
	})
}

// selectsResource reports whether a selector names a member of #Resource or #Function, such as #Resource.aws_vpc.
func selectsResource(x *ast.SelectorExpr) bool {
	of, ok := x.X.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	name, _ := of.Sel.(*ast.Ident)
	return name != nil && (name.Name == "#Resource" || name.Name == "#Function")
}

// isSimpleSelector reports whether x is an identifier, or a chain of selectors that starts with an identifier.
func isSimpleSelector(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Ident:
		return true
	case *ast.SelectorExpr:
		return isSimpleSelector(x.X)
	}
	return false
}

// stateLocation returns the location of the specification's state, from $settings.
func (r *reader) stateLocation(root *node) Location {
	w := Location{Kind: Value{"local", true}, Values: map[string]Value{}}
	if declared := root.childNode("$settings").childNode("state"); declared.present {
		w = backendLocation(declared)
	} else if declared.isIncomplete() {
		w.Kind.Known = false
	}
	w.Kind.Known = w.Kind.Known && r.steps > 0
	return w
}

// backendLocation reads $settings.state, which names one backend.
func backendLocation(n *node) Location {
	keys := n.fieldKeys()
	if len(keys) != 1 {
		return Location{Open: true}
	}
	w := readLocation(n.childNode(keys[0]))
	w.Kind = Value{keys[0], true}
	return w
}

// readLocation reads a location's attributes from a struct.
func readLocation(n *node) Location {
	w := Location{Values: map[string]Value{}}
	for _, key := range n.fieldKeys() {
		c := n.childNode(key)
		if key == "endpoints" && slices.Contains(c.fieldKeys(), "s3") {
			w.Values["endpoints.s3"] = nodeValue(c.childNode("s3"))
		}
		if key != "workspaces" {
			w.Values[key] = nodeValue(c)
			continue
		}
		if all, ok := c.listElements(); ok && len(c.lists) > 0 && len(all) == 1 {
			c = all[0].node
		}
		inner := readLocation(c)
		if inner.Open || len(inner.Values) == 0 {
			w.Values["workspaces.name"] = Value{}
		}
		for name, v := range inner.Values {
			w.Values["workspaces."+name] = v
		}
	}
	w.Open = n.isIncomplete()
	return w
}

func nodeValue(n *node) Value {
	text, ok := n.textValue()
	return Value{text, ok}
}

// firstPosition returns the position of a node's first conjunct.
func (n *node) firstPosition() string {
	for _, p := range n.parts {
		if p.expr != nil {
			return formatPosition(p.expr.Pos())
		}
	}
	return ""
}

// parseRead returns the [Read] that describes a data source which reads a state.
func (r *reader) parseRead(i item) Read {
	read := Read{Kind: i.of.path[2], Path: i.path, At: i.node.firstPosition()}
	location := readLocation(i.node)
	if w, ok := location.Values["workspace"]; ok || location.Open {
		read.Workspace = &w
	}
	if read.Kind == "terraform_remote_state" {
		if config := i.node.childNode("config"); config.present {
			read.Config = readLocation(config)
		} else {
			read.Config = Location{Open: location.Open}
		}
		read.Config.Kind = location.Values["backend"]
		return read
	}
	read.Config = Location{Kind: Value{"remote", true}, Values: map[string]Value{}, Open: location.Open}
	for _, name := range []string{"hostname", "organization"} {
		if base := i.of.base; slices.Contains(base.fieldKeys(), name) || base.childNode(name).isIncomplete() {
			read.Config.Values[name] = nodeValue(base.childNode(name))
		}
	}
	if v, ok := location.Values["organization"]; ok {
		read.Config.Values["organization"] = v
	}
	return read
}
