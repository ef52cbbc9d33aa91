package terragrunt

import (
	"bytes"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A file is a parsed configuration. Terragrunt accepts most blocks as attributes too, and
// all of them in JSON, so every block is stored as an object expression: the section
// "dependency" is {LABEL = {config_path = ...}}.
type file struct {
	name        string
	sections    map[string]hclsyntax.Expression
	locals      map[string]hclsyntax.Expression
	needsValues bool
	mayVary     bool // it may call one of the volatileFunctions
	// writesInputs says that a variables block may pass its inputs in a file, and not in the environment.
	writesInputs bool
	problems     []*problem.Error
}

// errorsMax bounds the errors that are reported for one file.
const errorsMax = 10

func (l *Loader) parseFile(name string) *file {
	return memoize(&l.parsed, name, func() *file {
		f := &file{name: name, sections: map[string]hclsyntax.Expression{}, locals: map[string]hclsyntax.Expression{}}
		data, err := l.readUncached(name)
		if err != nil {
			f.problems = append(f.problems, Problem(startOf(name), err.Error(), "replace it with a regular file of at most 16 MiB"))
			return f
		}
		root, diags := parseObject(data, name)
		if diags.HasErrors() {
			f.problems = syntaxProblems(name, diags)
			return f
		}
		for key, expr := range objectMembers(root) {
			f.sections[key] = expr
		}
		maps.Insert(f.locals, objectMembers(f.sections["locals"]))
		delete(f.sections, "locals")
		f.mayVary = mentionsVolatile(data)
		f.needsValues = bytes.Contains(data, []byte("values")) && requiresValues(root)
		return f
	})
}

func syntaxProblems(name string, diags hcl.Diagnostics) (problems []*problem.Error) {
	for _, diag := range diags[:min(len(diags), errorsMax)] {
		at := startOf(name)
		if diag.Subject != nil {
			at = *diag.Subject
		}
		text := strings.TrimSuffix(diag.Summary, ".")
		if diag.Detail != "" {
			text += ": " + strings.Join(strings.Fields(diag.Detail), " ")
		}
		problems = append(problems, &problem.Error{Code: api.Invalid, Message: formatPosition(at) + ": " + text, Cause: diag})
	}
	return problems
}

func parseObject(data []byte, name string) (*hclsyntax.ObjectConsExpr, hcl.Diagnostics) {
	if diags := tfconfig.CheckNesting(data, name); diags.HasErrors() {
		return nil, diags
	}
	if tfconfig.IsJSON(name) {
		return parseJSON(data, name)
	}
	body, diags := tfconfig.ParseUnbounded(data, name)
	if diags.HasErrors() {
		return nil, diags
	}
	return bodyObject(body.(*hclsyntax.Body)), nil
}

// bodyObject converts a body. Blocks of one type become one member.
func bodyObject(body *hclsyntax.Body) *hclsyntax.ObjectConsExpr {
	object := &hclsyntax.ObjectConsExpr{SrcRange: body.SrcRange}
	for _, name := range slices.Sorted(maps.Keys(body.Attributes)) {
		addMember(object, name, body.Attributes[name].Expr)
	}
	byType := map[string]*hclsyntax.ObjectConsExpr{}
	for _, block := range body.Blocks {
		group := byType[block.Type]
		if group == nil {
			group = &hclsyntax.ObjectConsExpr{SrcRange: block.DefRange()}
			byType[block.Type] = group
			addMember(object, block.Type, group)
		}
		inner := bodyObject(block.Body)
		switch {
		case len(block.Labels) > 0:
			addMember(group, block.Labels[0], inner)
		case block.Type == "include":
			addMember(group, "", inner)
		default:
			group.Items = append(group.Items, inner.Items...)
		}
	}
	return object
}

func addMember(object *hclsyntax.ObjectConsExpr, name string, value hclsyntax.Expression) {
	key := &hclsyntax.LiteralValueExpr{Val: cty.StringVal(name), SrcRange: value.Range()}
	object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: key, ValueExpr: value})
}

// objectMembers yields the members of an object expression that have a constant name.
func objectMembers(expr hclsyntax.Expression) iter.Seq2[string, hclsyntax.Expression] {
	return func(yield func(string, hclsyntax.Expression) bool) {
		object, ok := expr.(*hclsyntax.ObjectConsExpr)
		if !ok {
			return
		}
		for _, item := range object.Items {
			name, constant := partial.Text(partial.Scope{Budget: &partial.Budget{}}.Eval(item.KeyExpr))
			if constant && !yield(name, item.ValueExpr) {
				return
			}
		}
	}
}

// findMember returns the last member of that name, or nil.
func findMember(expr hclsyntax.Expression, name string) (found hclsyntax.Expression) {
	for key, value := range objectMembers(expr) {
		if key == name {
			found = value
		}
	}
	return found
}

// rangeOf returns the position of a member of a section, or of the nearest one around it.
func (f *file) rangeOf(section string, names ...string) hcl.Range {
	at, expr := startOf(f.name), f.sections[section]
	for expr != nil {
		at = expr.Range()
		if len(names) == 0 {
			break
		}
		expr, names = findMember(expr, names[0]), names[1:]
	}
	return at
}

func parseJSON(data []byte, name string) (*hclsyntax.ObjectConsExpr, hcl.Diagnostics) {
	expr, diags := json.ParseExpression(data, name)
	if diags.HasErrors() {
		return nil, diags
	}
	root, isObject := fromJSON(expr, &diags).(*hclsyntax.ObjectConsExpr)
	if !isObject {
		return nil, hcl.Diagnostics{{Severity: hcl.DiagError, Summary: "The root value must be an object", Subject: expr.Range().Ptr()}}
	}
	for i, item := range root.Items {
		section, _ := partial.Text(partial.Scope{Budget: &partial.Budget{}}.Eval(item.KeyExpr))
		root.Items[i].ValueExpr = joinBlocks(item.ValueExpr)
		if target := findMember(root.Items[i].ValueExpr, "path"); section == "include" && target != nil && findMember(target, "path") == nil {
			labelled := &hclsyntax.ObjectConsExpr{SrcRange: item.ValueExpr.Range()}
			addMember(labelled, "", root.Items[i].ValueExpr)
			root.Items[i].ValueExpr = labelled
		}
	}
	return root, diags
}

// joinBlocks turns an array of objects, JSON's form of repeated blocks, into one object.
func joinBlocks(expr hclsyntax.Expression) hclsyntax.Expression {
	list, ok := expr.(*hclsyntax.TupleConsExpr)
	if !ok {
		return expr
	}
	joined := &hclsyntax.ObjectConsExpr{SrcRange: list.SrcRange}
	for _, item := range list.Exprs {
		object, ok := item.(*hclsyntax.ObjectConsExpr)
		if !ok {
			return expr
		}
		joined.Items = append(joined.Items, object.Items...)
	}
	return joined
}

// fromJSON converts a JSON expression to native syntax.
func fromJSON(expr hcl.Expression, diags *hcl.Diagnostics) hclsyntax.Expression {
	if pairs, problems := hcl.ExprMap(expr); !problems.HasErrors() {
		object := &hclsyntax.ObjectConsExpr{SrcRange: expr.Range()}
		for _, pair := range pairs {
			// in HCL's JSON syntax, a "//" key is a comment
			if key, _ := pair.Key.Value(nil); !key.RawEquals(cty.StringVal("//")) {
				object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: fromJSON(pair.Key, diags), ValueExpr: fromJSON(pair.Value, diags)})
			}
		}
		return object
	}
	if items, problems := hcl.ExprList(expr); !problems.HasErrors() {
		tuple := &hclsyntax.TupleConsExpr{SrcRange: expr.Range()}
		for _, item := range items {
			tuple.Exprs = append(tuple.Exprs, fromJSON(item, diags))
		}
		return tuple
	}
	v, _ := expr.Value(nil) // without a context, a string is not evaluated
	if v.Type() == cty.String && strings.Contains(v.AsString(), "{") {
		if template, ok := partial.ParseTemplate(v.AsString(), expr.Range()).(hclsyntax.Expression); ok {
			return template
		}
		*diags = append(*diags, &hcl.Diagnostic{Severity: hcl.DiagError, Summary: "Invalid template", Subject: expr.Range().Ptr()})
	}
	return &hclsyntax.LiteralValueExpr{Val: v, SrcRange: expr.Range()}
}

// requiresValues reports whether an expression refers to values outside try and can.
func requiresValues(root hclsyntax.Expression) bool {
	var guarded []hcl.Range
	hclsyntax.VisitAll(root, func(node hclsyntax.Node) hcl.Diagnostics {
		if call, ok := node.(*hclsyntax.FunctionCallExpr); ok && (call.Name == "try" || call.Name == "can") {
			guarded = append(guarded, call.Range())
		}
		return nil
	})
	return slices.ContainsFunc(root.Variables(), func(t hcl.Traversal) bool {
		return t.RootName() == "values" && !slices.ContainsFunc(guarded, t.SourceRange().Overlaps)
	})
}
