package attempt

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// Secrets returns the values to redact: the SSH key, every sensitive variable, and the
// strings and numbers inside those that are HCL or JSON, except for plain members such as a host.
func (i Inputs) Secrets() secret.Catalog {
	var secrets []string
	collected := i.CollectSecrets()
	i.visitSecrets(func(path []string, text string) {
		if len(path) <= 1 || !collected.IsPlain(text) {
			secrets = append(secrets, text)
		}
	})
	return secret.Given(secrets...).Classified(collected)
}

// CollectSecrets returns the values of [Inputs.Secrets], each classified by the variable name and
// object keys that lead to it.
func (i Inputs) CollectSecrets() secret.Collector {
	collected, others := secret.Collector{}, Inputs{SSHKey: i.SSHKey}
	for _, v := range i.Variables {
		// Teams often mark every environment variable as sensitive, even a region or a stage, so a variable with such a
		// common value is not treated as an ordinary secret.
		if v.Sensitive && v.Env && !strings.HasPrefix(v.Key, "TF_VAR_") && secret.IsCommon(v.Value) {
			collected.MarkedAs(v.Key, v.Value, true)
		} else {
			others.Variables = append(others.Variables, v)
		}
	}
	siblings := map[string][]string{}
	others.visitSecrets(func(path []string, _ string) {
		if parent, key := splitPath(path); !slices.Contains(siblings[parent], key) {
			siblings[parent] = append(siblings[parent], key)
		}
	})
	others.visitSecrets(func(path []string, text string) {
		parent, _ := splitPath(path)
		collected.Part(path, text, siblings[parent]...)
	})
	return collected
}

// splitPath splits the path of a member in a nested value into an identifier of the enclosing object and the member's
// own key.
func splitPath(path []string) (parent, key string) {
	if len(path) <= 1 {
		return "", ""
	}
	return strings.Join(path[:len(path)-1], "\x00"), path[len(path)-1]
}

// SensitiveNames returns the names of the input variables that sensitive variables set.
func (i Inputs) SensitiveNames() (names []string) {
	for _, v := range i.Variables {
		if name, prefixed := strings.CutPrefix(v.Key, "TF_VAR_"); v.Sensitive && v.Env && prefixed {
			names = append(names, name)
		} else if v.Sensitive && !v.Env {
			names = append(names, v.Key)
		}
	}
	return names
}

// A visitor receives a secret with its variable's name and the object keys that lead to it.
type visitor func(path []string, text string)

func (i Inputs) visitSecrets(visit visitor) {
	if i.SSHKey != "" {
		visit(nil, i.SSHKey)
	}
	for _, v := range i.allVariables() {
		if !v.Sensitive {
			continue
		}
		// Visit a secret both as given and in normalised Unicode, because OpenTofu and Terraform normalise strings as
		// cty does.
		path := []string{v.Key}
		visit(path, v.Value)
		visit(path, cty.NormalizeString(v.Value))
		var document any
		if json.Unmarshal([]byte(v.Value), &document) == nil {
			visitStrings(path, document, visit)
		}
		if v.HCL || v.Env && strings.HasPrefix(v.Key, "TF_VAR_") {
			visitLiterals(v.Key, v.Value, visit)
		}
	}
}

func visitStrings(path []string, value any, visit visitor) {
	switch value := value.(type) {
	case string:
		visit(path, value)
	case []any:
		for _, element := range value {
			visitStrings(path, element, visit)
		}
	case map[string]any:
		for key, element := range value {
			visitStrings(append(slices.Clip(path), key), element, visit)
		}
	}
}

// visitLiterals visits the strings and numbers in an HCL value, without object keys. It
// only scans tokens: the server must not evaluate a user's expression.
func visitLiterals(name, source string, visit visitor) {
	tokens, _ := hclsyntax.LexExpression([]byte(source+"\n"), "", hcl.InitialPos)
	unescape := strings.NewReplacer("$${", "${", "%%{", "%{")
	path := []string{name}
	var text []byte
	for i, token := range tokens {
		next := tokens[min(i+1, len(tokens)-1)].Type
		isKey := next == hclsyntax.TokenEqual || next == hclsyntax.TokenColon
		switch token.Type {
		case hclsyntax.TokenNumberLit:
			visit(path, string(token.Bytes))
		case hclsyntax.TokenQuotedLit:
			part, _ := hclsyntax.ParseStringLiteralToken(token)
			text = append(text, part...)
			continue
		case hclsyntax.TokenStringLit:
			text = append(text, unescape.Replace(string(token.Bytes))...)
			continue
		}
		switch {
		case isKey && len(path) > 1:
			path[len(path)-1] = string(text) + strings.Trim(string(token.Bytes), `"`)
		case !isKey && len(text) > 0:
			visit(path, cty.NormalizeString(string(text)))
		case token.Type == hclsyntax.TokenOBrace:
			path = append(path, "")
		case token.Type == hclsyntax.TokenCBrace && len(path) > 1:
			path = path[:len(path)-1]
		}
		text = nil
	}
}
