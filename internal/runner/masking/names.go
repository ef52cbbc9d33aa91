package masking

import (
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tfconfig/rootmodule"
)

var secretProperty = lazy.Regexp(`(?i)_(ttl|cidrs?|arns?|names?|length|count|days|hours|minutes|seconds|enabled)$|kms_encryption_key$`)

// HoldsSecret is [settings.IsSecret], except for names such as token_ttl. Masking their values
// would hide changes.
func HoldsSecret(name string) bool {
	return settings.IsSecret(name) && !secretProperty().MatchString(name)
}

// secretNames returns [HoldsSecret] for one stack. It spares a variable such as TF_VAR_token_issuer
// that says sensitive = false, but not one that is named as the credential itself.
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
