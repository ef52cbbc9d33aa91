package secret

import (
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
)

// secretName is stricter than credentialName, because no mark supports it: kms_key_arn and
// secret_name must not match.
var secretName = lazy.Regexp(`(?i)((^|[^a-z])(pw|pass|dsn)|password|passwd|passphrase|pwd|secret|token|credential|kubeconfig|` +
	`(private|api|secret|access|master|primary|secondary)_?key(_?(pem|openssh))?|connection_?string)s?$`)

// guessMin is the length of the shortest value that is taken for a secret by its name.
const guessMin = 8

// Guess takes the unmarked texts in v that are named like a secret or spell out a password.
func (c Collector) Guess(name string, v any) {
	switch v := v.(type) {
	case map[string]any:
		for key, e := range v {
			c.Guess(key, e)
		}
	case []any:
		for _, e := range v {
			c.Guess(name, e)
		}
	case string:
		isReference := strings.HasPrefix(v, "arn:")
		if len(v) >= guessMin && !isReference && secretName().MatchString(name) || urlPassword().MatchString(v) {
			c.Variable(name, v)
		}
	}
}
