package spec

import (
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// withParts rewrites "\(x)-y" into a string that also carries its parts, as #parts: ["", x, "-y"].
//
// If x is known this is an ordinary string in every respect. If it is not, this is an unknown string, and the parts
// describe it (docs/reference/spec.md#references). An interpolation of bytes, which the tools do not support, stays.
func (w *fileRewriter) withParts(n *ast.Interpolation) ast.Expr {
	first, last := n.Elts[0].(*ast.BasicLit).Value, n.Elts[len(n.Elts)-1].(*ast.BasicLit).Value
	quotes, open, _, err := literal.ParseQuotes(first, last)
	if err != nil {
		w.err = err
		return n
	}
	if !quotes.IsDouble() {
		return n
	}
	s := &snippet{at: n.Pos()}
	parts, ifAllExist := &ast.ListLit{}, ""
	for i, e := range n.Elts {
		lit, isText := e.(*ast.BasicLit)
		if !isText || i%2 == 1 {
			parts.Elts = append(parts.Elts, e)
			ifAllExist += " if " + s.arg(e) + " != _|_"
			continue
		}
		text := lit.Value
		if i == 0 {
			text = text[open:]
		} else {
			text = strings.TrimPrefix(text, ")")
		}
		plain, err := quotes.Unquote(text)
		if err != nil {
			w.err = err
			return n
		}
		parts.Elts = append(parts.Elts, &ast.BasicLit{ValuePos: e.Pos(), Kind: token.STRING, Value: literal.String.Quote(plain)})
	}
	whole := s.arg(n)
	s.when("if "+whole+" != _|_", whole)
	s.when(ifAllExist, "__string & "+schema.Unknown)
	// orElse puts the cases into a list instead of embedding them, because a loop in CUE 0.17 loses errors about a
	// value that embeds comprehensions.
	value := s.arg(s.orElse(n))
	return s.parse("{#parts: " + s.arg(parts) + ", " + value + "}")
}
