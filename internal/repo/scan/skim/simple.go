package skim

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// simpleValue builds the two most frequent expressions, "text" and a.b.c, as
// hclsyntax would. It returns nil for others.
func (p *parser) simpleValue(from, to int) hclsyntax.Expression {
	if to-from > 2 && plainString(p.src[from:to]) == to-from {
		text := &hclsyntax.LiteralValueExpr{Val: cty.StringVal(string(p.src[from+1 : to-1])), SrcRange: p.span(from+1, to-1)}
		return &hclsyntax.TemplateExpr{Parts: []hclsyntax.Expression{text}, SrcRange: p.span(from, to)}
	}
	c := checker{src: p.src[:to], at: from}
	root := string(c.identifier(false))
	if root == "" || root == "true" || root == "false" || root == "null" {
		return nil
	}
	steps := hcl.Traversal{hcl.TraverseRoot{Name: root, SrcRange: p.span(from, c.at)}}
	for c.has(".") && isLetter(c.peek(1)) {
		dot := c.at
		c.at++
		name := string(c.identifier(false))
		steps = append(steps, hcl.TraverseAttr{Name: name, SrcRange: p.span(dot, c.at)})
	}
	if c.at < to {
		return nil
	}
	return &hclsyntax.ScopeTraversalExpr{Traversal: steps, SrcRange: p.span(from, to)}
}

// plainString returns the length of a leading ASCII string without escapes or
// templates, or 0.
func plainString(src []byte) int {
	for i, c := range src {
		switch {
		case i == 0 && c != '"', c < ' ', c > '~', c == '\\', c == '$', c == '%':
			return 0
		case i > 0 && c == '"':
			return i + 1
		}
	}
	return 0
}
