package terragrunt

import (
	"maps"

	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// This file reads the blocks variables and values.

// withVariables returns a configuration in which the section inputs also has the inputs of the variables blocks.
func (f *file) withVariables() *file {
	blocks := f.sections["variables"]
	if blocks == nil {
		return f
	}
	merged := &hclsyntax.FunctionCallExpr{Name: "merge", NameRange: blocks.Range(), CloseParenRange: blocks.Range()}
	if inputs := f.sections["inputs"]; inputs != nil {
		merged.Args = append(merged.Args, inputs)
	}
	writesFile := false
	for name, expr := range objectMembers(blocks) {
		switch name {
		case "inputs":
			merged.Args = append(merged.Args, expr)
		case "kind":
			kind, _ := partial.Text(partial.Scope{Budget: &partial.Budget{}}.Eval(expr))
			writesFile = writesFile || kind != "env"
		}
	}

	out := *f
	out.sections, out.writesInputs = maps.Clone(f.sections), writesFile
	out.sections["inputs"] = merged
	return &out
}

// applyValuesBlock gives the config's values the defaults and types that its values block declares.
func (c *config) applyValuesBlock() {
	declarations := findMember(c.file.sections["values"], "value")
	if declarations == nil {
		return
	}
	attrs := map[string]cty.Value{}
	for name, declaration := range objectMembers(declarations) {
		declared := partial.Scope{Budget: &c.budget}.Eval(declaration)
		preset, nullable := attributeOf(declared, "default"), truthOf(attributeOf(declared, "nullable"), No) == Yes
		value := attributeOf(c.values, name)
		isSet := c.values.Type().IsObjectType() && c.values.Type().HasAttribute(name)
		switch {
		case c.values.IsNull() && findMember(declaration, "default") == nil:
			return // a template, which has no values until a stack file generates a unit from it
		case value.IsNull() && !(nullable && isSet):
			value = preset
		case !partial.Exact(value) && !preset.IsNull():
			value = partial.OrDefault(value, preset)
		}
		attrs[name] = convertValue(value, findMember(declaration, "type"))
	}
	c.values = cty.ObjectVal(attrs)
}

// convertValue converts a value to a type constraint, which may be nil.
func convertValue(value cty.Value, constraint hclsyntax.Expression) cty.Value {
	if constraint == nil {
		return value
	}
	want, defaults, diags := typeexpr.TypeConstraintWithDefaults(constraint)
	if diags.HasErrors() { // as in JSON syntax, which has the type in a string
		return unknown
	}
	return partial.Convert(value, want, defaults)
}
