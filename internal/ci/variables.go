package ci

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// maskedMin is the length of the shortest value that GitLab and the GitHub pipelines mask in a log.
const maskedMin = 8

// PossibleSecrets returns the values of a job's TF_VAR_ variables, which its comments and reports must omit.
// A CI service masks only its logs, and does not tell a job which variables are secrets.
// keys are those of the repository's stacks, if they are known.
func PossibleSecrets(environ, keys []string) secret.Catalog {
	var values []string
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "TF_VAR_") && MayBeSecret(value, keys) {
			values = append(values, value)
		}
	}
	return secret.Given(values...).Keeping(keys)
}

// MayBeSecret reports whether a job masks a variable's value. It spares the name of a stack's directory
// or instance, which a comment shows anyway, and which its hints need.
func MayBeSecret(value string, keys []string) bool {
	isPartOf := func(key string) bool {
		return slices.Contains(strings.FieldsFunc(key, func(r rune) bool { return r == '/' || r == ':' }), value)
	}
	return len(value) >= maskedMin && !slices.ContainsFunc(keys, isPartOf)
}
