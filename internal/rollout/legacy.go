package rollout

import (
	"strings"

	"github.com/assize-iac/assize/api"
)

// decodeLegacyResult fills in the fields that an older release did not store in a stack's result, in the rollout record
// of a local checkout.
func decodeLegacyResult(r *api.StackResult) {
	if cause, ok := strings.CutPrefix(r.Error, "it has no plan: "); ok && r.Cause == "" {
		r.Cause = cause
	}
	if _, options, ok := strings.Cut(r.Hint, "; repeat its "); ok && r.RepeatOptions == nil {
		r.RepeatOptions = strings.Split(options, ", ")
	}
}
