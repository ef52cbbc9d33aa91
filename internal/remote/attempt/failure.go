package attempt

import (
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
)

// Failure returns the message and the hint of the result's error.
func (r Result) Failure() problem.Notice {
	if r.MessageLength == 0 {
		return run.DecodeLegacyError(r.Error)
	}
	return problem.SplitAt(r.Error, r.MessageLength)
}
