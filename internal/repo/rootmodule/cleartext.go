package rootmodule

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// clearModulesMax limits how many modules are searched for text that needs no masking. The text of any further module
// stays masked.
const clearModulesMax = 1000

// ClearText is the text that is written openly in a configuration, so that anyone who can read the code already knows it.
type ClearText struct {
	Names    []string // the names of resources and modules, as the tools print them
	Literals []string // labels, attribute names, strings and numbers
}

// ReadClearText returns the openly written text of the module in dir, of its local modules and of the modules that init has
// installed. It omits the values that the configuration marks as sensitive or names like a credential
// (docs/reference/plans.md#sensitive-values).
func ReadClearText(dir, tool string) ClearText {
	r := clearReader{tool: tool, modules: map[string]*Module{}, installed: installedModules(dir, filepath.Join(dir, ".terraform"))}
	r.readModule(dir, "")
	return r.ClearText
}

type clearReader struct {
	ClearText
	tool      string
	modules   map[string]*Module // by directory
	installed map[string]string  // directories by module key, such as "network.subnets"
}

func (r *clearReader) readModule(dir, key string) *Module {
	if m, read := r.modules[dir]; read || len(r.modules) >= clearModulesMax {
		return m
	}
	m := Load(dir, r.tool)
	r.modules[dir] = m
	for _, block := range loadBlocks(dir, r.tool, clearSchema) {
		r.readBlock(m, key, block)
	}
	for name, value := range m.Resolve(nil, nil) { // the tool reads the variable files of the root module only
		if key == "" && isPublicVariable(m, name) {
			r.readValue(value.value)
		}
	}
	return m
}

// clearSchema has the blocks whose text can appear in a plan.
var clearSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "resource", LabelNames: []string{"type", "name"}}, {Type: "data", LabelNames: []string{"type", "name"}},
	{Type: "module", LabelNames: []string{"name"}}, {Type: "variable", LabelNames: []string{"name"}},
	{Type: "output", LabelNames: []string{"name"}}, {Type: "locals"},
}}

func isPublicVariable(m *Module, name string) bool {
	if m == nil || m.Partial {
		return false
	}
	v, declared := m.Variables[name]
	return declared && !v.Sensitive && !v.Ephemeral && !redact.Member.IsSecret(name)
}

func (r *clearReader) readBlock(m *Module, key string, block *hcl.Block) {
	r.Literals = append(r.Literals, block.Labels...)
	attributes := attributesOf(block.Body)
	switch block.Type {
	case "variable":
		if name := block.Labels[0]; isPublicVariable(m, name) {
			r.readValue(m.Variables[name].fallback)
		}
	case "output":
		if !isTrue(attributes["sensitive"]) && !isTrue(attributes["ephemeral"]) && !redact.Member.IsSecret(block.Labels[0]) {
			r.readBody(block.Body)
		}
	case "module":
		r.readCall(m, tfconfig.ChildKey(key, "module."+block.Labels[0]), attributes)
		r.Names = append(r.Names, "module."+block.Labels[0])
	case "locals":
		r.readBody(block.Body)
	default:
		r.readBody(block.Body)
		r.Names = append(r.Names, strings.Join(block.Labels, "."), fmt.Sprintf("%q %q", block.Labels[0], block.Labels[1]))
	}
}

// readCall reads a module block, and the module itself to learn which arguments are sensitive.
func (r *clearReader) readCall(parent *Module, key string, arguments hcl.Attributes) {
	var called *Module
	if dir := calledDir(parent.Dir, arguments, r.installed[key]); dir != "" {
		called = r.readModule(dir, key)
	}
	for name, argument := range arguments {
		if name == "for_each" || isPublicVariable(called, name) {
			r.readExpression(argument.Expr)
		}
	}
}

// attributesOf returns the arguments of a body, without its nested blocks.
func attributesOf(body hcl.Body) hcl.Attributes {
	attributes, _ := body.JustAttributes()
	return attributes
}

func (r *clearReader) readBody(body hcl.Body) {
	for name, attribute := range attributesOf(body) {
		r.Literals = append(r.Literals, name)
		if !redact.Member.IsSecret(name) {
			r.readExpression(attribute.Expr)
		}
	}
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, block := range native.Blocks {
			r.Literals = append(r.Literals, block.Type)
			if !redact.Member.IsSecret(block.Type) {
				r.readBody(block.Body)
			}
		}
	}
}

func (r *clearReader) readExpression(e hcl.Expression) {
	native, ok := e.(hclsyntax.Expression)
	if !ok { // the expression is in JSON syntax, where a template stays a string
		value, _ := e.Value(nil)
		r.readValue(value)
		return
	}
	var hidden []hcl.Range // the ranges of secret values; this works because a node is visited before its children
	_ = hclsyntax.VisitAll(native, func(node hclsyntax.Node) hcl.Diagnostics {
		for _, h := range hidden {
			if h.ContainsOffset(node.Range().Start.Byte) {
				return nil
			}
		}
		switch node := node.(type) {
		case *hclsyntax.FunctionCallExpr:
			if strings.TrimPrefix(node.Name, "core::") == "sensitive" {
				hidden = append(hidden, node.Range())
			}
		case *hclsyntax.ObjectConsExpr:
			for _, item := range node.Items {
				key, _ := item.KeyExpr.Value(nil)
				r.readValue(key)
				if isText(key) && redact.Member.IsSecret(key.AsString()) {
					hidden = append(hidden, item.ValueExpr.Range())
				}
			}
		case *hclsyntax.LiteralValueExpr:
			r.readValue(node.Val)
		}
		return nil
	})
}

func isText(v cty.Value) bool { return v.IsKnown() && !v.IsNull() && v.Type() == cty.String }

func (r *clearReader) readValue(v cty.Value) {
	switch {
	case v.IsNull() || !v.IsKnown():
	case isText(v):
		if !strings.Contains(v.AsString(), "sensitive(") {
			r.Literals = append(r.Literals, v.AsString())
		}
	case v.Type() == cty.Number:
		r.Literals = append(r.Literals, v.AsBigFloat().Text('g', 21))
	case v.CanIterateElements():
		for key, element := range v.Elements() {
			if isText(key) {
				r.readValue(key)
			}
			if !isText(key) || !redact.Member.IsSecret(key.AsString()) {
				r.readValue(element)
			}
		}
	}
}
