package attempt

import (
	"encoding/json"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Secrets returns the values to redact: the SSH key, every sensitive variable, and the
// strings and numbers inside those that are HCL or JSON.
func (i Inputs) Secrets() []string {
	var secrets []string
	if i.SSHKey != "" {
		secrets = append(secrets, i.SSHKey)
	}
	for _, v := range i.Variables {
		if !v.Sensitive {
			continue
		}
		// The tools normalise Unicode, as cty does.
		secrets = append(secrets, v.Value, cty.NormalizeString(v.Value))
		var document any
		if json.Unmarshal([]byte(v.Value), &document) == nil {
			secrets = appendStrings(secrets, document)
		}
		if v.HCL || v.Env && strings.HasPrefix(v.Key, "TF_VAR_") {
			secrets = append(secrets, literals(v.Value)...)
		}
	}
	return secrets
}

func appendStrings(all []string, value any) []string {
	switch value := value.(type) {
	case string:
		return append(all, value)
	case []any:
		for _, element := range value {
			all = appendStrings(all, element)
		}
	case map[string]any:
		for _, element := range value {
			all = appendStrings(all, element)
		}
	}
	return all
}

// literals returns the strings and numbers in an HCL value, without object keys. It
// only scans tokens: the server must not evaluate a user's expression.
func literals(source string) (all []string) {
	tokens, _ := hclsyntax.LexExpression([]byte(source+"\n"), "", hcl.InitialPos)
	unescape := strings.NewReplacer("$${", "${", "%%{", "%{")
	var text []byte
	for i, token := range tokens {
		switch token.Type {
		case hclsyntax.TokenNumberLit:
			all = append(all, string(token.Bytes))
		case hclsyntax.TokenQuotedLit:
			part, _ := hclsyntax.ParseStringLiteralToken(token)
			text = append(text, part...)
		case hclsyntax.TokenStringLit:
			text = append(text, unescape.Replace(string(token.Bytes))...)
		default:
			next := tokens[min(i+1, len(tokens)-1)].Type
			if len(text) > 0 && next != hclsyntax.TokenEqual && next != hclsyntax.TokenColon {
				all = append(all, cty.NormalizeString(string(text)))
			}
			text = nil
		}
	}
	return all
}
