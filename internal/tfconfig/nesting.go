package tfconfig

import (
	"bytes"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// nestingMax limits the nesting of brackets and recursive operators in one expression. HCL's parser
// recurses for each level, and a Go program cannot recover from a stack overflow.
const nestingMax = 1000

// CheckNesting returns an error with a position if a file is nested so deeply that it could exhaust the parser's stack.
func CheckNesting(text []byte, name string) hcl.Diagnostics {
	if at, deep := textTooDeep(text, name); deep {
		return hcl.Diagnostics{{Severity: hcl.DiagError, Summary: "Nested too deep", Subject: &at}}
	}
	return nil
}

// textTooDeep finds excessive nesting. For speed, it first counts characters, and tokenises
// a file only if it has enough brackets or operators to exceed [nestingMax].
func textTooDeep(data []byte, name string) (hcl.Range, bool) {
	var depth, row int // open brackets, and operators in a row
	line := 1
	for i, c := range data {
		switch c {
		case '[', '(', '{':
			depth++
		case ']', ')', '}':
			depth = max(depth-1, 0)
		case '!', '-', '?', '%':
			row++
		case '\n':
			line++
		}
		if depth <= nestingMax && row <= nestingMax {
			continue
		}
		if !IsJSON(name) {
			tokens, _ := hclsyntax.LexConfig(data, name, hcl.InitialPos)
			return tokensTooDeep(tokens)
		}
		if depth > nestingMax {
			at := hcl.Pos{Line: line, Column: i - bytes.LastIndexByte(data[:i], '\n'), Byte: i}
			return hcl.Range{Filename: name, Start: at, End: at}, true
		}
	}
	return hcl.Range{}, false
}

// tokensTooDeep is the exact nesting check for the native syntax.
func tokensTooDeep(tokens hclsyntax.Tokens) (hcl.Range, bool) {
	var open []hclsyntax.TokenType
	row := 0
	for _, token := range tokens {
		switch token.Type {
		case hclsyntax.TokenOBrace, hclsyntax.TokenOBrack, hclsyntax.TokenOParen, hclsyntax.TokenTemplateInterp:
			open = append(open, token.Type)
		case hclsyntax.TokenCBrace, hclsyntax.TokenCBrack, hclsyntax.TokenCParen, hclsyntax.TokenTemplateSeqEnd:
			open = open[:max(len(open)-1, 0)]
		case hclsyntax.TokenBang, hclsyntax.TokenMinus, hclsyntax.TokenQuestion:
			row++
		case hclsyntax.TokenTemplateControl: // template directives, such as %{ if }, nest without an open bracket
			open = append(open, token.Type)
			row++
		case hclsyntax.TokenComma, hclsyntax.TokenEqual:
			row = 0
		case hclsyntax.TokenNewline:
			if len(open) == 0 || open[len(open)-1] == hclsyntax.TokenOBrace {
				row = 0
			}
		}
		if len(open) > nestingMax || row > nestingMax {
			return token.Range, true
		}
	}
	return hcl.Range{}, false
}

// ParseTemplate parses a string template that starts at a position of a file. It returns nil if the template
// is invalid or nested too deeply.
func ParseTemplate(text, name string, start hcl.Pos) hcl.Expression {
	if len(text) > nestingMax {
		tokens, _ := hclsyntax.LexTemplate([]byte(text), name, start)
		if _, deep := tokensTooDeep(tokens); deep {
			return nil
		}
	}
	expr, diags := hclsyntax.ParseTemplate([]byte(text), name, start)
	if diags.HasErrors() {
		return nil
	}
	return expr
}
