package skim

import (
	"bytes"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// simpleValue builds the most frequent expressions as hclsyntax would: a.b.c, "text", "${a.b}-text", and objects with
// such values. It returns nil for any other expression.
func (p *parser) simpleValue(from, to int) hclsyntax.Expression {
	if p.src[from] == '{' {
		return p.simpleObject(from, to)
	}
	if to-from <= 2 || p.src[from] != '"' || p.src[to-1] != '"' {
		return p.simpleTraversal(from, to)
	}
	var parts []hclsyntax.Expression
	for at, end := from+1, to-1; at < end; {
		start := at
		for at < end && isPlain(p.src[at]) {
			at++
		}
		if at > start {
			parts = append(parts, &hclsyntax.LiteralValueExpr{Val: cty.StringVal(string(p.src[start:at])), SrcRange: p.rangeOf(start, at)})
			continue
		}
		brace := at + bytes.IndexByte(p.src[at:end], '}')
		// A lone interpolation is not a template: it keeps its type.
		if brace < at || !bytes.HasPrefix(p.src[at:], []byte("${")) || !isLetter(p.src[at+2]) || parts == nil && brace+1 == end {
			return nil
		}
		part := p.simpleTraversal(at+2, brace)
		if part == nil {
			return nil
		}
		parts, at = append(parts, part), brace+1
	}
	return &hclsyntax.TemplateExpr{Parts: parts, SrcRange: p.rangeOf(from, to)}
}

// simpleObject builds an object whose keys are names. The syntax has been checked.
func (p *parser) simpleObject(from, to int) hclsyntax.Expression {
	object := &hclsyntax.ObjectConsExpr{OpenRange: p.rangeOf(from, from+1)}
	c := checker{src: p.src[:to], at: from + 1}
	for !c.accept("}", true) {
		start := c.at
		c.readIdentifier(false)
		key := p.simpleTraversal(start, c.at)
		if key == nil || !c.accept("=", false) {
			return nil
		}
		c.skipSpace(false)
		start = c.at
		if !c.readExpression(false) {
			return nil
		}
		value := p.simpleValue(start, c.end)
		if value == nil {
			return nil
		}
		object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: &hclsyntax.ObjectConsKeyExpr{Wrapped: key}, ValueExpr: value})
		c.accept(",", false)
	}
	if c.at < to {
		return nil
	}
	object.SrcRange = p.rangeOf(from, to)
	return object
}

func (p *parser) simpleTraversal(from, to int) hclsyntax.Expression {
	c := checker{src: p.src[:to], at: from}
	root := string(c.readIdentifier(false))
	if root == "" || root == "true" || root == "false" || root == "null" {
		return nil
	}
	steps := hcl.Traversal{hcl.TraverseRoot{Name: root, SrcRange: p.rangeOf(from, c.at)}}
	for c.hasPrefix(".") && isLetter(c.peek(1)) {
		dot := c.at
		c.at++
		name := string(c.readIdentifier(false))
		steps = append(steps, hcl.TraverseAttr{Name: name, SrcRange: p.rangeOf(dot, c.at)})
	}
	if c.at < to {
		return nil
	}
	return &hclsyntax.ScopeTraversalExpr{Traversal: steps, SrcRange: p.rangeOf(from, to)}
}

// plainString returns the length of a leading ASCII string without escapes or
// templates, or 0.
func plainString(src []byte) int {
	for i, c := range src {
		switch {
		case i == 0 && c != '"', c != '"' && !isPlain(c):
			return 0
		case i > 0 && c == '"':
			return i + 1
		}
	}
	return 0
}

func isPlain(c byte) bool {
	return ' ' <= c && c <= '~' && c != '"' && c != '\\' && c != '$' && c != '%'
}
