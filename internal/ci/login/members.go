package login

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// Members returns the parts of a secret that are long enough to mask, in sorted order: the strings in a map, list or object,
// or the passwords in other text, such as YAML or a URL. A configuration can copy a member alone, and the mask of the whole
// value does not match that copy.
func Members(text string) (members []string) {
	collection := parseCollection(text)
	if !collection.IsKnown() {
		return listPasswords(text)
	}
	_ = cty.Walk(collection, func(_ cty.Path, v cty.Value) (bool, error) { // the callback never fails
		if !v.IsKnown() || v.IsNull() || v.Type() != cty.String {
			return true, nil
		}
		if member := v.AsString(); len(member) >= MaskedMin {
			members = append(members, member)
			members = append(members, Members(member)...)
		}
		return true, nil
	})
	return slices.Compact(slices.Sorted(slices.Values(members)))
}

// listPasswords returns the passwords inside a secret's text. It omits whole lines, because masking the text already
// masks each line.
func listPasswords(text string) (passwords []string) {
	lines := map[string]bool{text: true, strings.TrimSpace(text): true}
	for line := range strings.Lines(text) {
		lines[strings.TrimSpace(line)] = true
	}
	parts := secret.Given(text).Collect().Without(lines)
	for part := range parts {
		if len(part) >= MaskedMin && !parts.IsPlain(part) {
			passwords = append(passwords, part)
		}
	}
	slices.Sort(passwords)
	return passwords
}

// parseCollection reads JSON or HCL. It returns an unknown value for any other text.
func parseCollection(text string) cty.Value {
	if !strings.ContainsAny(text, "{[") {
		return cty.DynamicVal
	}
	var document ctyjson.SimpleJSONValue
	if document.UnmarshalJSON([]byte(text)) == nil { // try JSON first, because HCL lacks some of JSON's escapes
		return document.Value
	}
	expression, diags := hclsyntax.ParseExpression([]byte(text+"\n"), "", hcl.InitialPos)
	if diags.HasErrors() {
		return cty.DynamicVal
	}
	value, _ := expression.Value(nil) // an invalid member is unknown, and the others are still secrets
	return value
}
