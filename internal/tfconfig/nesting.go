package tfconfig

import (
	"bytes"
	"encoding/json"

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

// textTooDeep finds excessive nesting. For speed, it tokenises only the files that [mayBeTooDeep] selects.
func textTooDeep(data []byte, name string) (hcl.Range, bool) {
	if !mayBeTooDeep(data) {
		return hcl.Range{}, false
	}
	if !IsJSON(name) {
		tokens, _ := hclsyntax.LexConfig(data, name, hcl.InitialPos)
		return tokensTooDeep(tokens)
	}
	offset, deep := jsonTooDeep(data)
	before := data[:offset]
	at := hcl.Pos{Line: 1 + bytes.Count(before, []byte("\n")), Column: offset - bytes.LastIndexByte(before, '\n'), Byte: offset}
	return hcl.Range{Filename: name, Start: at, End: at}, deep
}

// mayBeTooDeep counts brackets and operators without regard to the syntax. A closing bracket in a string or
// a comment lowers the counted depth, so the total of the opening brackets has a limit too.
func mayBeTooDeep(data []byte) bool {
	const openedMax = 10 * nestingMax // the parser's stack can still hold this many levels of nesting
	var depth, opened, operators int
	for _, c := range data {
		switch c {
		case '[', '(', '{':
			depth++
			opened++
		case ']', ')', '}':
			depth = max(depth-1, 0)
		case '!', '-', '?', '%':
			operators++
		}
		if depth > nestingMax || opened > openedMax || operators > nestingMax {
			return true
		}
	}
	return false
}

// jsonTooDeep is the exact nesting check for the JSON syntax, in which every string is a template.
func jsonTooDeep(data []byte) (offset int, deep bool) {
	depth := 0
	for i := 0; i < len(data); i++ {
		switch data[i] {
		case '[', '{':
			depth++
		case ']', '}':
			depth = max(depth-1, 0)
		case '"':
			end := findStringEnd(data, i)
			var text string
			if end-i > nestingMax && json.Unmarshal(data[i:end], &text) == nil && templateTooDeep(text) {
				return i, true
			}
			i = end - 1
		}
		if depth > nestingMax {
			return i, true
		}
	}
	return 0, false
}

// findStringEnd returns the offset after the JSON string that starts at an offset.
// As in HCL's scanner, a control character ends a string that lacks its closing quote.
func findStringEnd(data []byte, start int) int {
	isEscaped := false
	for i := start + 1; i < len(data); i++ {
		if data[i] < ' ' || data[i] == '"' && !isEscaped {
			return i + 1
		}
		isEscaped = data[i] == '\\' && !isEscaped
	}
	return len(data)
}

func templateTooDeep(text string) bool {
	if len(text) <= nestingMax {
		return false
	}
	tokens, _ := hclsyntax.LexTemplate([]byte(text), "", hcl.InitialPos)
	_, deep := tokensTooDeep(tokens)
	return deep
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
	if templateTooDeep(text) {
		return nil
	}
	expr, diags := hclsyntax.ParseTemplate([]byte(text), name, start)
	if diags.HasErrors() {
		return nil
	}
	return expr
}
