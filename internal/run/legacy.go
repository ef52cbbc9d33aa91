package run

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/problem"
)

// DecodeLegacyError returns the parts of an error that an older runner has sent, or that an earlier
// release has stored. The wording in this file is that of those releases, so it never changes.
func DecodeLegacyError(line string) problem.Notice {
	if message, hint, _ := strings.Cut(line, "; "); message != "" && hint != "" {
		return problem.Notice{Message: message, Hint: hint}
	}
	return problem.Notice{Message: line}
}

// decodeLegacyFailure returns the parts of Error for a run that was stored without them.
func (r *Remote) decodeLegacyFailure() problem.Notice {
	failure := DecodeLegacyError(r.Error)
	if r.Stage == StageUncertain {
		cause := strings.TrimPrefix(r.Error, "the result of the apply is unknown: ")
		failure.Summary = strings.TrimSuffix(cause, " The stack stays locked; run: assize run recover "+r.ID)
	}
	return failure
}
