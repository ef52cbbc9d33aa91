package partial

import (
	"bytes"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// nestingMax limits the nesting of brackets and recursive operators in one expression. The parser
// recurses for each, and a stack overflow cannot be recovered from.
const nestingMax = 1000

// TooDeep detects nesting that would exhaust the parser's stack. It tokenises only files that could
// contain it.
func TooDeep(data []byte, name string) (hcl.Range, bool) {
	depth, row, line := 0, 0, 1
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
		if !strings.HasSuffix(name, ".json") {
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
		case hclsyntax.TokenTemplateControl: // an if in an if nests without a bracket
			open, row = append(open, token.Type), row+1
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

// parseTemplate returns nil for a template that is invalid or nested too deeply.
func parseTemplate(text, name string, start hcl.Pos) hcl.Expression {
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
