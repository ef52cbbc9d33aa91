// Package samecode decides whether two versions of a file have the same code, so that the approval of one version
// also holds for the other (docs/reference/pull-requests.md#keep-approvals-after-a-push). In case of doubt, the
// versions count as different.
package samecode

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// SizeMax is the size of the largest file that callers should compare.
const SizeMax = 1 << 20

// Equal reports whether two versions of a file differ at most in comments, formatting and the order of top-level blocks. It
// can tell that only for configuration in HCL's native syntax; other files must have the same bytes.
func Equal(name string, a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	if !IsCode(name) {
		return false
	}
	first, firstValid := listItems(name, a)
	second, secondValid := listItems(name, b)
	return firstValid && secondValid && slices.Equal(first, second)
}

// IsCode reports whether a file is configuration in HCL's native syntax.
func IsCode(name string) bool {
	return tfconfig.IsNative(name) || slices.Contains([]string{".tfvars", ".tfbackend"}, path.Ext(name)) || isTerragrunt(name)
}

func isTerragrunt(name string) bool {
	return path.Base(name) == "terragrunt.hcl" || path.Base(name) == "root.hcl"
}

// isOrdered reports whether the order of a file's blocks matters, because a later block takes precedence or runs later.
func isOrdered(name string) bool {
	return isTerragrunt(name) || tfconfig.IsOverride(name)
}

// listItems returns the tokens of each top-level block or attribute, sorted unless their order matters.
func listItems(name string, source []byte) (items []string, valid bool) {
	parsed, diagnostics := tfconfig.Parse(source, name)
	if diagnostics.HasErrors() {
		return nil, false
	}
	body := parsed.(*hclsyntax.Body)
	isEnd := map[int]bool{}
	for _, block := range body.Blocks {
		isEnd[block.Range().End.Byte] = true
	}
	for _, attribute := range body.Attributes {
		isEnd[attribute.SrcRange.End.Byte] = true
	}

	tokens, _ := hclsyntax.LexConfig(source, name, hcl.InitialPos) // the source has already been parsed without errors
	tokens = slices.DeleteFunc(tokens, isLayout)
	var item strings.Builder
	for i, token := range tokens {
		// Skip trailing commas. A comma always has a next token, because the last token is EOF.
		if token.Type != hclsyntax.TokenComma || !closesList(tokens[i+1]) {
			fmt.Fprintf(&item, "%d:%s", len(token.Bytes), token.Bytes)
		}
		if isEnd[token.Range.End.Byte] || token.Type == hclsyntax.TokenEOF {
			items = append(items, item.String())
			item.Reset()
		}
	}
	items = slices.DeleteFunc(items, func(item string) bool { return item == "0:" })
	if !isOrdered(name) {
		slices.Sort(items)
	}
	return items, true
}

// isLayout reports whether a token is a line break or a comment without effect. A comment that
// silences a scanner counts as code.
func isLayout(token hclsyntax.Token) bool {
	return token.Type == hclsyntax.TokenNewline || token.Type == hclsyntax.TokenComment && !check.HasIgnores(token.Bytes)
}

func closesList(token hclsyntax.Token) bool {
	return token.Type == hclsyntax.TokenCBrack || token.Type == hclsyntax.TokenCBrace || token.Type == hclsyntax.TokenCParen
}
