package masking

import (
	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/settings"
)

var secretProperty = lazy.Regexp(`(?i)_(ttl|cidrs?|arns?|names?|length|count|days|hours|minutes|seconds|enabled)$|kms_encryption_key$`)

// HoldsSecret is [settings.IsSecret], except for names such as token_ttl. Masking their values
// would hide changes.
func HoldsSecret(name string) bool {
	return settings.IsSecret(name) && !secretProperty().MatchString(name)
}
