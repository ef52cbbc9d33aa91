// Package hclmask removes secrets from generated configuration and keeps it valid HCL.
package hclmask

import (
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"
)

// maskedValue replaces a masked value that is not a string. The tools write the same text for the values that they hide.
const maskedValue = "null /* sensitive */"

// Apply passes the strings, numbers, object keys and comments of source through mask. It keeps block labels and attribute
// names. Source that is not valid HCL is masked as plain text.
func Apply(source string, mask func(string) string) string {
	file, diags := hclsyntax.ParseConfig([]byte(source), "", hcl.InitialPos)
	if diags.HasErrors() {
		return mask(source)
	}
	m := masker{source: source, mask: mask, edits: map[int]edit{}}
	m.maskBody(file.Body.(*hclsyntax.Body))
	tokens, _ := hclsyntax.LexConfig([]byte(source), "", hcl.InitialPos)
	var out strings.Builder
	done := 0
	for _, token := range tokens {
		e, edited := m.edits[token.Range.Start.Byte]
		if token.Type == hclsyntax.TokenComment {
			e, edited = edit{token.Range.End.Byte, m.maskComment(string(token.Bytes))}, true
		}
		if edited && token.Range.Start.Byte >= done {
			out.WriteString(source[done:token.Range.Start.Byte] + e.text)
			done = e.end
		}
	}
	return out.String() + source[done:]
}

// An edit replaces the source up to the byte offset end.
type edit struct {
	end  int
	text string
}

type masker struct {
	source string
	mask   func(string) string
	edits  map[int]edit // by starting offset
}

func (m masker) maskBody(b *hclsyntax.Body) {
	for _, attribute := range b.Attributes {
		m.maskExpression(attribute.Expr)
	}
	for _, block := range b.Blocks {
		m.maskBody(block.Body)
	}
}

func (m masker) maskExpression(e hclsyntax.Expression) {
	var parts []hclsyntax.Expression
	switch e := e.(type) {
	case *hclsyntax.TupleConsExpr:
		parts = e.Exprs
	case *hclsyntax.FunctionCallExpr:
		parts = e.Args
	case *hclsyntax.ObjectConsExpr:
		for _, item := range e.Items {
			parts = append(parts, item.KeyExpr, item.ValueExpr)
		}
	default:
		m.maskLeaf(e)
	}
	for _, part := range parts {
		m.maskExpression(part)
	}
}

func (m masker) maskLeaf(e hclsyntax.Expression) {
	at := e.Range()
	if value, diags := e.Value(nil); !diags.HasErrors() && value.Type() == cty.String && value.IsKnown() && !value.IsNull() {
		if masked := m.mask(value.AsString()); masked != value.AsString() {
			m.edits[at.Start.Byte] = edit{at.End.Byte, string(hclwrite.TokensForValue(cty.StringVal(masked)).Bytes())}
		}
		return
	}
	text := m.source[at.Start.Byte:at.End.Byte]
	if text != "true" && text != "false" && text != "null" && m.mask(text) != text {
		m.edits[at.Start.Byte] = edit{at.End.Byte, maskedValue}
	}
}

// maskComment masks a comment, or replaces it if masking would damage its delimiters.
func (m masker) maskComment(text string) string {
	line := strings.TrimRight(text, "\r\n")
	masked := m.mask(line)
	if masked != line && !strings.HasPrefix(masked, "#") {
		masked = "/* sensitive */"
	}
	return masked + text[len(line):]
}
