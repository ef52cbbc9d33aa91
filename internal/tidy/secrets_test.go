package tidy

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// maskBuilders lists the only places that may build a mask. Any other would choose its own sources,
// encodings or names, and show a secret that the other outputs hide.
var maskBuilders = []struct{ code, places, instead string }{
	{`redact\.New\((?:[^n]|n[^i]|ni[^l])`, "plan/secret/catalog.go tofu/relay.go", "a For method of secret.Catalog"},
	{`redact\.Forms\(`, "plan/secret/ policy/input/canary.go", "a For method of secret.Catalog"},
	// These decode a plan or a state, or add marks to one.
	{`(?s)/plan/secret".*(\.Index\(\)|secret\.Union\()`, "plan/ state/ inventory/resource.go runner/terragrunt/unitmarks/copies.go runner/terragrunt/unitrun/inherited.go", "secret.Catalog"},
	// The others match the syntax of a script or a URL, or the variables that do not select a provider's process.
	{`(Regexp|MustCompile)\(.*(secret\|token|token\|secret)`, "support/redact/names.go plan/secret/guess.go report/review/secretline.go repo/scan/source.go tofu/providerhost/", "redact.Name"},
}

func TestMaskBuilders(t *testing.T) {
	for _, rule := range maskBuilders {
		code := regexp.MustCompile(rule.code)
		err := walkGoFiles(func(path string) error {
			isAt := func(place string) bool { return strings.HasPrefix(filepath.ToSlash(path), "../../internal/"+place) }
			if strings.HasSuffix(path, "_test.go") || slices.ContainsFunc(strings.Fields(rule.places), isAt) {
				return nil
			}
			text, err := os.ReadFile(path)
			if code.Match(text) {
				t.Errorf("%s matches %s; use %s", path, rule.code, rule.instead)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
