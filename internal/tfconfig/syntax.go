package tfconfig

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	hcljson "github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"
)

// Parse parses a file in JSON syntax if its name ends in .json, and otherwise in HCL's native syntax.
// After a syntax error, the body has the part that the parser could recover.
// The body is nil if [CheckNesting] refuses the file.
func Parse(text []byte, name string) (hcl.Body, hcl.Diagnostics) {
	if diags := CheckNesting(text, name); diags.HasErrors() {
		return nil, diags
	}
	return ParseUnbounded(text, name)
}

// ParseUnbounded is [Parse] without the limit on nesting. Use it only for text that a tool
// has already accepted or whose nesting is already checked, because a stack overflow ends the process.
func ParseUnbounded(text []byte, name string) (hcl.Body, hcl.Diagnostics) {
	if IsJSON(name) {
		file, diags := hcljson.Parse(text, name)
		return file.Body, diags
	}
	file, diags := hclsyntax.ParseConfig(text, name, hcl.InitialPos)
	return file.Body, diags
}

// MatchBlocks returns the blocks of a body that schema lists, and ignores all other content. The body may be nil.
func MatchBlocks(body hcl.Body, schema *hcl.BodySchema) hcl.Blocks {
	if body == nil {
		return nil
	}
	content, _, _ := body.PartialContent(schema)
	return content.Blocks
}

// FindBlocks returns the blocks of one type in a body, which may be nil.
// labelNames has one name for each label that such a block takes, as in FindBlocks(body, "resource", "type", "name").
func FindBlocks(body hcl.Body, kind string, labelNames ...string) hcl.Blocks {
	return MatchBlocks(body, &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: kind, LabelNames: labelNames}}})
}

// LiteralString returns the value of an expression that is a plain string. It evaluates no other expression,
// because nested for expressions can take any amount of time. In JSON syntax, a template counts as a plain string.
func LiteralString(e hcl.Expression) (text string, isLiteral bool) {
	if _, native := e.(hclsyntax.Expression); native {
		if template, ok := e.(*hclsyntax.TemplateExpr); !ok || !template.IsStringLiteral() {
			return "", false
		}
	}
	value, diags := e.Value(nil)
	if diags.HasErrors() || value.Type() != cty.String || value.IsNull() || !value.IsKnown() {
		return "", false
	}
	return value.AsString(), true
}
