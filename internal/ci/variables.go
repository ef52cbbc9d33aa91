package ci

import (
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// maskedMin is the length of the shortest value that GitLab and the GitHub pipelines mask in a log.
const maskedMin = 8

// PossibleSecrets returns the values of a job's TF_VAR_ variables, which its comments and reports must omit.
// A CI service masks only its logs, and does not tell a job which variables are secrets.
func PossibleSecrets(environ []string) secret.Catalog {
	var values []string
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "TF_VAR_") && len(value) >= maskedMin {
			values = append(values, value)
		}
	}
	return secret.Given(values...)
}

// ExceptStackNames drops the values that name a stack's directory or instance. A comment shows these
// anyway, and its hints need them.
func ExceptStackNames(possible secret.Catalog, keys []string) secret.Catalog {
	names := map[string]bool{}
	for _, key := range keys {
		for name := range strings.FieldsFuncSeq(key, func(r rune) bool { return r == '/' || r == ':' }) {
			names[name] = true
		}
	}
	return possible.Except(func(value string) bool { return names[value] }).Keeping(keys)
}

// FindInPlan returns the possible secrets that occur in a plan's JSON. The plan file has these
// anyway, and must not gain others, such as the value of an ephemeral variable.
func FindInPlan(possible secret.Catalog, planJSON []byte) (found []string) {
	for _, value := range possible.Texts() {
		text := string(planJSON)
		if secret.Given(value).ForMessage()(text) != text {
			found = append(found, value)
		}
	}
	return found
}
