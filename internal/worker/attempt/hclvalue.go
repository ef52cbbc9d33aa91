package attempt

import (
	"fmt"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// The parser is recursive, so a value's nesting is limited before it is parsed.
const (
	hclDepthMax     = 100
	hclOperatorsMax = 10_000
)

// CheckHCL returns why a variable's value is not an HCL literal. The error does not quote the value.
func CheckHCL(value string) error {
	source := []byte(value + "\n") // a heredoc must end with a newline
	tokens, _ := hclsyntax.LexExpression(source, "", hcl.InitialPos)
	depth, operators := 0, 0
	for _, token := range tokens {
		switch token.Type {
		case hclsyntax.TokenOBrace, hclsyntax.TokenOBrack, hclsyntax.TokenOParen, hclsyntax.TokenTemplateInterp:
			depth++
		case hclsyntax.TokenCBrace, hclsyntax.TokenCBrack, hclsyntax.TokenCParen, hclsyntax.TokenTemplateSeqEnd:
			depth = max(0, depth-1)
		case hclsyntax.TokenBang, hclsyntax.TokenMinus, hclsyntax.TokenQuestion, hclsyntax.TokenStar, hclsyntax.TokenTemplateControl:
			operators++
		}
		if depth > hclDepthMax || operators > hclOperatorsMax {
			return fmt.Errorf("it has more than %d levels or %d operators", hclDepthMax, hclOperatorsMax)
		}
	}
	expression, diagnostics := hclsyntax.ParseExpression(source, "", hcl.InitialPos)
	if diagnostics.HasErrors() {
		if at := diagnostics[0].Subject; at != nil {
			return fmt.Errorf("syntax error on line %d", at.Start.Line)
		}
		return fmt.Errorf("syntax error in its %d bytes", len(value))
	}
	if references := expression.Variables(); len(references) > 0 {
		return fmt.Errorf("line %d has a reference or an unquoted string", references[0].SourceRange().Start.Line)
	}
	var err error
	_ = hclsyntax.VisitAll(expression, func(node hclsyntax.Node) hcl.Diagnostics {
		if _, isCall := node.(*hclsyntax.FunctionCallExpr); isCall && err == nil {
			err = fmt.Errorf("line %d has a function call", node.Range().Start.Line)
		}
		return nil
	})
	return err
}
