package attempt

import (
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Failure returns the message and the hint of the result's error.
func (r Result) Failure() problem.Notice {
	if r.MessageLength == 0 {
		return run.DecodeLegacyError(r.Error)
	}
	return problem.SplitAt(r.Error, r.MessageLength)
}
