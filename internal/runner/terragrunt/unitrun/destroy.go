package unitrun

import (
	"maps"
	"regexp"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var declaresState = lazy.Regexp(`\bbackend\s+"|\bcloud\s*\{`)

// CheckStateMocks is like [Unit.CheckMocks], but checks only the parts of the unit that select its state,
// module or role. With a mock in such a part, a destroy would find an empty state and report success.
func (u *Unit) CheckStateMocks(given Outputs, allows func(dependency, output string) bool) error {
	u, err := u.reload()
	if err != nil {
		return err
	}
	var refs []terragrunt.Ref
	for _, block := range slices.Sorted(maps.Keys(u.Blocks)) {
		if block != "generate" && block != "hooks" && block != "dependency" {
			refs = append(refs, u.Blocks[block]...)
		}
	}
	for _, block := range u.findBlocks("generate") {
		if contents := block.Body.Attributes["contents"]; contents != nil && hasLiteral(contents.Expr, declaresState()) {
			for _, t := range contents.Expr.Variables() {
				if names := append(partial.Names(t), "", "", ""); names[0] == "dependency" {
					refs = append(refs, terragrunt.Ref{Dependency: names[1], Key: names[3]})
				}
			}
		}
	}
	for _, ref := range refs {
		if err := u.checkReference(ref, given, allows); err != nil {
			return err
		}
	}
	return nil
}

// hasLiteral reports whether a constant text in an expression matches a pattern.
func hasLiteral(contents hclsyntax.Expression, pattern *regexp.Regexp) (found bool) {
	_ = hclsyntax.VisitAll(contents, func(node hclsyntax.Node) hcl.Diagnostics {
		if literal, ok := node.(*hclsyntax.LiteralValueExpr); ok && literal.Val.Type() == cty.String && !literal.Val.IsNull() {
			found = found || pattern.MatchString(literal.Val.AsString())
		}
		return nil
	})
	return found
}
