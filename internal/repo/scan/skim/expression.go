package skim

import (
	"bytes"
	"strings"
	"unicode/utf8"
)

// maxDepth limits the nesting of blocks and expressions.
const maxDepth = 100

// A checker recognizes expressions without allocating. Its methods return false for
// anything that is not certainly valid. With multiline, line breaks are white space.
type checker struct {
	src   []byte
	at    int
	end   int // the offset at which the last operand ends, without the white space after it
	depth int
}

// peek returns 0 beyond the end.
func (c *checker) peek(ahead int) byte {
	if c.at+ahead < len(c.src) {
		return c.src[c.at+ahead]
	}
	return 0
}

func (c *checker) hasPrefix(text string) bool {
	return c.peek(0) == text[0] && string(c.src[c.at:min(c.at+len(text), len(c.src))]) == text
}

func (c *checker) accept(text string, multiline bool) bool {
	c.skipSpace(multiline)
	if !c.hasPrefix(text) {
		return false
	}
	c.at += len(text)
	return true
}

func (c *checker) restOfLine() []byte {
	line, _, _ := bytes.Cut(c.src[c.at:], []byte("\n"))
	return line
}

// skipSpace passes white space and comments.
func (c *checker) skipSpace(multiline bool) {
	for {
		switch b := c.peek(0); {
		case b == ' ', b == '\t', multiline && (b == '\n' || b == '\r'):
			c.at++
		case b != '#' && b != '/':
			return
		case multiline && (b == '#' || c.hasPrefix("//")):
			c.at += len(c.restOfLine())
		case c.hasPrefix("/*"):
			text, _, closed := bytes.Cut(c.src[c.at+2:], []byte("*/"))
			if last := text[bytes.LastIndexByte(text, '\n')+1:]; !closed || utf8.RuneCount(last) != len(last) { // see parser.pos
				return
			}
			c.at += len(text) + 4
		default:
			return
		}
	}
}

func (c *checker) atLineEnd() bool {
	c.skipSpace(false)
	return c.at == len(c.src) || c.hasPrefix("\n") || c.hasPrefix("\r") || c.hasPrefix("#") || c.hasPrefix("//")
}

func isLetter(b byte) bool { return 'a' <= b && b <= 'z' || 'A' <= b && b <= 'Z' || b == '_' }

func isDigit(b byte) bool { return '0' <= b && b <= '9' }

func (c *checker) readIdentifier(multiline bool) []byte {
	c.skipSpace(multiline)
	start := c.at
	for b := c.peek(0); isLetter(b) || c.at > start && (isDigit(b) || b == '-'); b = c.peek(0) {
		c.at++
	}
	return c.src[start:c.at]
}

func (c *checker) acceptKeyword(word string) bool {
	start := c.at
	if string(c.readIdentifier(true)) == word {
		return true
	}
	c.at = start
	return false
}

func (c *checker) readExpression(multiline bool) bool {
	c.depth++
	ok := c.depth < maxDepth && c.readOperand(multiline)
	for ok && c.readOperator() {
		ok = c.readOperand(multiline)
	}
	if ok && c.accept("?", multiline) {
		ok = c.readExpression(multiline) && c.accept(":", multiline) && c.readExpression(multiline)
	}
	c.depth--
	return ok
}

func (c *checker) readOperator() bool {
	switch {
	case c.hasPrefix("=="), c.hasPrefix("!="), c.hasPrefix("<="), c.hasPrefix(">="), c.hasPrefix("&&"), c.hasPrefix("||"):
		c.at += 2
	case strings.IndexByte("+-*/%<>", c.peek(0)) >= 0 && !c.hasPrefix("//"):
		c.at++
	default:
		return false
	}
	return true
}

// readOperand reads a term with its sign and traversals, and the white space after it.
func (c *checker) readOperand(multiline bool) bool {
	if !c.accept("-", multiline) {
		c.accept("!", multiline)
	}
	splats := 0
	for ok := c.readTerm(multiline); ok; {
		c.end = c.at
		switch {
		case c.accept("[", multiline):
			ok = c.accept("*]", false) || c.readExpression(true) && c.accept("]", true)
		case c.hasPrefix("...") || !c.accept(".", multiline):
			return true
		case c.accept("*", false):
			splats++
			ok = splats == 1
		case isDigit(c.peek(0)): // HCL reads 0.1 and 0.e1 as one number
			ok = c.readDigits() && (!c.hasPrefix(".") || isLetter(c.peek(1)) && isLetter(c.peek(2)))
		default:
			ok = len(c.readIdentifier(false)) > 0
		}
	}
	return false
}

func (c *checker) readDigits() bool {
	start := c.at
	for isDigit(c.peek(0)) {
		c.at++
	}
	return c.at > start && !isLetter(c.peek(0))
}

func (c *checker) readTerm(multiline bool) bool {
	switch {
	case len(c.readIdentifier(multiline)) > 0:
		end := c.at
		if c.accept("(", multiline) {
			return c.readList(")")
		}
		c.at = end
		return true
	case isDigit(c.peek(0)):
		ok := c.readDigits()
		if ok && c.hasPrefix(".") {
			c.at++
			ok = c.readDigits() && !c.hasPrefix(".")
		}
		return ok
	case c.accept(`"`, false):
		return c.readTemplate('"')
	case c.accept("(", false):
		return c.readExpression(true) && c.accept(")", true)
	case c.accept("[", false):
		if c.acceptKeyword("for") {
			return c.readFor("]")
		}
		return c.readList("]")
	case c.accept("{", false):
		if c.acceptKeyword("for") {
			return c.readFor("}")
		}
		return c.readObject()
	}
	return (c.accept("<<-", false) || c.accept("<<", false)) && c.readHeredoc()
}

// readList reads the elements of a tuple or the arguments of a call.
func (c *checker) readList(closer string) bool {
	for !c.accept(closer, true) {
		if !c.readExpression(true) {
			return false
		}
		if closer == ")" && c.accept("...", true) || !c.accept(",", true) {
			return c.accept(closer, true)
		}
	}
	return true
}

func (c *checker) readObject() bool {
	for !c.accept("}", true) {
		ok := c.readExpression(false) && (c.accept("=", false) || c.accept(":", false)) && c.readExpression(false)
		if !ok || !c.accept(",", false) && !c.hasPrefix("}") && !c.atLineEnd() {
			return false
		}
	}
	return true
}

// readFor parses the tokens after the keyword for.
func (c *checker) readFor(closer string) bool {
	ok := len(c.readIdentifier(true)) > 0 && (!c.accept(",", true) || len(c.readIdentifier(true)) > 0) &&
		c.acceptKeyword("in") && c.readExpression(true) && c.accept(":", true) && c.readExpression(true)
	if closer == "}" {
		ok = ok && c.accept("=>", true) && c.readExpression(true)
		c.accept("...", true)
	}
	return ok && (!c.acceptKeyword("if") || c.readExpression(true)) && c.accept(closer, true)
}

func (c *checker) readHeredoc() bool {
	marker := bytes.TrimSuffix(c.restOfLine(), []byte("\r"))
	if len(marker) == 0 || !bytes.Equal(c.readIdentifier(false), marker) {
		return false
	}
	for c.readTemplate('\n') {
		if line := c.restOfLine(); bytes.Equal(bytes.TrimSpace(line), marker) {
			c.at += len(line)
			return c.hasPrefix("\n")
		}
	}
	return false
}

// readTemplate reads the rest of a quoted string or of a line in a heredoc.
func (c *checker) readTemplate(closer byte) bool {
	for c.at < len(c.src) {
		b := c.src[c.at]
		c.at++
		switch {
		case b == closer:
			return true
		case b == '\n':
			return false
		case b == '\\' && closer == '"':
			if strings.IndexByte(`nrt"\`, c.peek(0)) < 0 {
				return false
			}
			c.at++
		case b != '$' && b != '%':
		case b == '$' && c.hasPrefix("{"):
			c.at++
			if !c.readExpression(true) || !c.accept("}", true) {
				return false
			}
		case c.peek(0) == b && c.peek(1) == '{' && isLetter(c.peek(2)): // an escaped $${ or %%{
			c.at += 2
		case strings.IndexByte("{$%\r", c.peek(0)) >= 0: // a directive, or a rare sequence
			return false
		}
	}
	return false
}
