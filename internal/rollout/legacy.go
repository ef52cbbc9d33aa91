package rollout

import (
	"strings"

	"github.com/assize-iac/assize/api"
)

// decodeLegacyResult completes a stack's result in a checkout's record.
func decodeLegacyResult(r *api.StackResult) {
	if cause, ok := strings.CutPrefix(r.Error, "it has no plan: "); ok && r.Cause == "" {
		r.Cause = cause
	}
	if _, options, ok := strings.Cut(r.Hint, "; repeat its "); ok && r.RepeatOptions == nil {
		r.RepeatOptions = strings.Split(options, ", ")
	}
}
