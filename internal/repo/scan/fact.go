package scan

import (
	"maps"
	"path"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// A fact is a directory's graph-relevant configuration in a compact, cacheable form that needs no
// syntax tree. It holds no text that may be a secret, and is independent of the workspace and of
// the directory's callers.
type fact struct {
	Backend *backendFact              `json:"b,omitempty"`
	Calls   []callFact                `json:"c,omitempty"`
	Reads   []readFact                `json:"r,omitempty"`
	Cloud   map[string]factExpression `json:"p,omitempty"`

	Resources bool `json:"x,omitempty"`

	// Variables holds only the variables that the other fields use, since a default may be a
	// secret. Their values come from outside the directory.
	Variables map[string]map[string]factExpression `json:"v,omitempty"`
}

type backendFact struct {
	Kind       string                      `json:"k"`
	Attrs      map[string]factExpression   `json:"a,omitempty"`
	Workspaces []map[string]factExpression `json:"w,omitempty"`
	At         factPosition                `json:"@"`
}

type callFact struct {
	Name     string          `json:"n"`
	Source   *factExpression `json:"s,omitempty"`
	Version  *factExpression `json:"v,omitempty"`
	At       factPosition    `json:"@"`
	Repeated bool            `json:"r,omitempty"`
}

type readFact struct {
	Kind         string          `json:"k"`
	Name         string          `json:"n"`
	Backend      *factExpression `json:"b,omitempty"`
	Config       *factExpression `json:"c,omitempty"`
	Workspace    *factExpression `json:"w,omitempty"`
	Organization *factExpression `json:"o,omitempty"`
	Count        *factExpression `json:"i,omitempty"`
	ForEach      *factExpression `json:"e,omitempty"`
	At           factPosition    `json:"@"`
}

// A factPosition is a source position.
type factPosition struct {
	File   string `json:"f"` // the file's name within the directory
	Line   int    `json:"l"`
	Column int    `json:"c"`
}

// A factExpression is a stored expression: a constant string, source text that varies by workspace,
// directory, element or stack, or the members of an object that identify a state.
type factExpression struct {
	Text   *string  `json:"t,omitempty"`
	Source string   `json:"s,omitempty"`
	File   string   `json:"f,omitempty"` // the file that contains Source
	Pos    *hcl.Pos `json:"@,omitempty"`
	Object []member `json:"o,omitempty"`
	IsMap  bool     `json:"m,omitempty"` // the expression is an object, even if the Object field is empty
}

type member struct {
	Name  string         `json:"n"`
	Value factExpression `json:"v"`
}

// credentialAttributes lists the attributes that may hold a password.
var credentialAttributes = []string{"address", "conn_str"}

// A factBuilder builds the cacheable summary of a directory. ok turns false, and stays false, if an expression reads
// files, depends on a non-constant local or may be a secret.
type factBuilder struct {
	scope         scope
	data          map[string][]byte // the files of the directory, by path
	ok            bool
	usedVariables map[string]bool // the variables used by recorded expressions
}

// toFact summarises d in cacheable form. ok is false if d has content that only its full syntax tree can represent.
func (d *directory) toFact(data map[string][]byte) (f fact, ok bool) {
	if len(d.problems)+len(d.sites)+len(d.workspaces) > 0 {
		return f, false
	}
	n := &factBuilder{d.constantScope(), data, true, map[string]bool{}}
	if b := d.backend; b != nil {
		f.Backend = &backendFact{Kind: b.kind, Attrs: n.recordAll(b.fields.attrs), At: positionOf(b.at)}
		for _, block := range b.fields.workspaces {
			f.Backend.Workspaces = append(f.Backend.Workspaces, n.recordAll(block))
		}
	}
	for _, c := range d.calls {
		call := callFact{c.name, n.recordExpression(c.source), n.recordExpression(c.version), positionOf(c.at), c.repeated}
		if s := call.Source; s != nil && (s.Source != "" || s.Text != nil && withoutSecret(*s.Text) != *s.Text) {
			return f, false
		}
		f.Calls = append(f.Calls, call)
	}
	for _, r := range d.reads {
		f.Reads = append(f.Reads, readFact{
			Kind: r.kind, Name: r.name, Backend: n.recordExpression(r.backend), Config: n.recordConfig(r.config),
			Workspace: n.recordExpression(r.workspace), Organization: n.recordExpression(r.organization), ForEach: n.recordExpression(r.forEach), Count: n.recordExpression(r.count), At: positionOf(r.at),
		})
	}
	f.Cloud, f.Resources = n.recordAll(d.cloud), d.resources
	f.Variables = n.recordVariables(d.variables)
	return f, n.ok
}

// recordVariables records the declarations of the non-sensitive variables that the recorded expressions use. A default
// is thus cached only if it is part of a state's name, where it is visible anyway.
func (n *factBuilder) recordVariables(declared map[string]variable) map[string]map[string]factExpression {
	all := map[string]map[string]factExpression{}
	for name := range n.usedVariables {
		attrs := declared[name].mergedAttributes()
		if _, ok := declared[name]; !ok || isSensitiveVariable(attrs) {
			continue
		}
		all[name] = map[string]factExpression{}
		for attr, expr := range attrs {
			all[name][attr] = *n.recordSource(expr)
		}
	}
	return all
}

func positionOf(r hcl.Range) factPosition {
	return factPosition{path.Base(r.Filename), r.Start.Line, r.Start.Column}
}

func (n *factBuilder) recordAll(attrs map[string]hcl.Expression) map[string]factExpression {
	all := map[string]factExpression{}
	for name, expr := range attrs {
		n.ok = n.ok && !slices.Contains(credentialAttributes, name)
		all[name] = *n.recordExpression(expr)
	}
	return all
}

// recordExpression records an expression. A value that is constant without a workspace or directory is constant
// everywhere.
func (n *factBuilder) recordExpression(expr hcl.Expression) *factExpression {
	if expr == nil {
		return nil
	}
	if text, ok := n.scope.evalText(expr); ok {
		return &factExpression{Text: &text}
	}
	for _, ref := range expr.Variables() {
		switch ref.RootName() {
		case "terraform", "tofu", "path", "each", "count":
		case "var":
			if names := partial.Names(ref); len(names) > 1 {
				n.usedVariables[names[1]] = true
			}
		default:
			n.ok = false
		}
	}
	return n.recordSource(expr)
}

// recordSource records an expression's source text.
func (n *factBuilder) recordSource(expr hcl.Expression) *factExpression {
	r := expr.Range()
	recorded := factExpression{Source: string(r.SliceBytes(n.data[r.Filename])), File: path.Base(r.Filename), Pos: &r.Start}
	reparsed, diags := hclsyntax.ParseExpression([]byte(recorded.Source), r.Filename, r.Start)
	_, native := expr.(hclsyntax.Expression)
	if !native || diags.HasErrors() || reparsed.Range() != r {
		n.ok = false
	}
	return &recorded
}

// recordConfig records the config argument of a data source that reads a state. It keeps only the members that identify
// the state.
func (n *factBuilder) recordConfig(expr hcl.Expression) *factExpression {
	if expr == nil {
		return nil
	}
	pairs, diags := hcl.ExprMap(expr)
	if diags.HasErrors() {
		recorded := n.recordExpression(expr)
		n.ok = n.ok && recorded.Source == "" // the source text may hold a secret, so it must not be cached
		return recorded
	}
	whole := &factExpression{IsMap: true}
	for _, pair := range pairs {
		name, ok := n.scope.evalText(pair.Key)
		n.ok = n.ok && ok && !slices.Contains(credentialAttributes, name)
		if slices.Contains(identifying, name) || name == "workspaces" {
			whole.Object = append(whole.Object, member{name, *n.recordExpression(pair.Value)})
		}
	}
	return whole
}

// restoreFact replaces d's content with that of a cacheable summary.
func (d *directory) restoreFact(f fact) {
	d.backend, d.calls, d.reads, d.locals, d.cloud = nil, nil, nil, nil, d.restoreExpressions(f.Cloud)
	d.resources, d.outputs = f.Resources, nil
	d.variables = make(map[string]variable, len(f.Variables))
	for name, attrs := range f.Variables {
		d.variables[name] = variable{attrs: d.restoreExpressions(attrs)}
	}
	if b := f.Backend; b != nil {
		d.backend = &backend{kind: b.Kind, fields: locationFields{attrs: d.restoreExpressions(b.Attrs)}, at: d.rangeOf(b.At)}
		for _, block := range b.Workspaces {
			d.backend.fields.workspaces = append(d.backend.fields.workspaces, d.restoreExpressions(block))
		}
	}
	for _, c := range f.Calls {
		d.calls = append(d.calls, &moduleCall{
			name: c.Name, source: d.restoreExpression(c.Source), version: d.restoreExpression(c.Version), at: d.rangeOf(c.At), repeated: c.Repeated,
		})
	}
	for _, r := range f.Reads {
		d.reads = append(d.reads, &read{
			kind: r.Kind, name: r.Name, backend: d.restoreExpression(r.Backend), config: d.restoreExpression(r.Config),
			workspace: d.restoreExpression(r.Workspace), organization: d.restoreExpression(r.Organization), at: d.rangeOf(r.At),
			repetition: repetition{count: d.restoreExpression(r.Count), forEach: d.restoreExpression(r.ForEach)},
		})
	}
}

func (d *directory) rangeOf(s factPosition) hcl.Range {
	return hcl.Range{Filename: path.Join(d.path, s.File), Start: hcl.Pos{Line: s.Line, Column: s.Column}}
}

func (d *directory) restoreExpressions(all map[string]factExpression) map[string]hcl.Expression {
	exprs := make(map[string]hcl.Expression, len(all))
	for name := range maps.Keys(all) {
		s := all[name]
		exprs[name] = d.restoreExpression(&s)
	}
	return exprs
}

func (d *directory) restoreExpression(s *factExpression) hclsyntax.Expression {
	switch {
	case s == nil:
		return nil
	case s.Text != nil:
		return constantExpression(*s.Text)
	case s.Source != "":
		if expr, diags := hclsyntax.ParseExpression([]byte(s.Source), path.Join(d.path, s.File), *s.Pos); !diags.HasErrors() {
			return expr
		}
	case s.IsMap:
		object := &hclsyntax.ObjectConsExpr{}
		for _, m := range s.Object {
			object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: constantExpression(m.Name), ValueExpr: d.restoreExpression(&m.Value)})
		}
		return object
	}
	return &hclsyntax.LiteralValueExpr{Val: cty.DynamicVal}
}

func constantExpression(text string) hclsyntax.Expression {
	return &hclsyntax.LiteralValueExpr{Val: cty.StringVal(text)}
}
