package masking

import (
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

var secretProperty = lazy.Regexp(`(?i)_(ttl|cidrs?|arns?|names?|length|count|days|hours|minutes|seconds|enabled)$|kms_encryption_key$`)

// HoldsSecret reports whether a name suggests a secret value, as [settings.IsSecret] does. It excludes
// names such as token_ttl, which only describe a secret, because masking their values would hide changes.
func HoldsSecret(name string) bool {
	return settings.IsSecret(name) && !secretProperty().MatchString(name)
}

// secretNames returns a version of [HoldsSecret] that knows the stack's variables. A variable such as TF_VAR_token_issuer is
// not masked if it is declared with sensitive = false. A variable that is named like the credential itself is always masked.
func (s *Secrets) secretNames() func(name string) bool {
	module := sync.OnceValue(s.work.Module)
	return func(name string) bool {
		if !HoldsSecret(name) {
			return false
		}
		variable, isInput := strings.CutPrefix(name, rootmodule.EnvPrefix)
		return !isInput || redact.Attribute.IsSecret(variable) || !module().Variables[variable].Public
	}
}
