package ci

import (
	"slices"
	"strings"
	"sync"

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

// A SecretSearch collects the possible secrets that occur in a job's plans. The plan file has these
// anyway, and must not gain others, such as the value of an ephemeral variable.
// It is safe for concurrent use.
type SecretSearch struct {
	mu      sync.Mutex
	missing []string
	found   []string
}

// NewSecretSearch returns a search that has found none of the possible secrets yet.
func NewSecretSearch(possible secret.Catalog) *SecretSearch {
	return &SecretSearch{missing: possible.Texts()}
}

// ScanPlan looks in a plan's JSON for the values that no earlier plan had.
func (s *SecretSearch) ScanPlan(planJSON []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.missing) == 0 {
		return
	}

	text := string(planJSON)
	var missing []string
	for _, value := range s.missing {
		if secret.Given(value).ForMessage()(text) == text {
			missing = append(missing, value)
		} else {
			s.found = append(s.found, value)
		}
	}
	s.missing = missing
}

// Found returns the values found so far, in sorted order.
func (s *SecretSearch) Found() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(s.found)))
}
