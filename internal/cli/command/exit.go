package command

import (
	"errors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Exit codes, one table for every command (docs/reference/exit-codes.md).
const (
	ExitDone    = 0
	ExitError   = 1 // for policy check: a policy denied the plan
	ExitUnknown = 2 // for policy check: evaluation failed; with --detailed-exitcode: there are changes
	ExitRefused = 3
	ExitPolicy  = 5 // plan, apply: a policy is violated or cannot be used
	ExitSpec    = 6 // a specification does not evaluate
)

// An Exit ends the command with a code. Err is nil if the failure has already been reported.
type Exit struct {
	Code int
	Err  error
}

func (e *Exit) Error() string {
	if e.Err == nil {
		return ""
	}
	return e.Err.Error()
}

func (e *Exit) Unwrap() error { return e.Err }

// ProblemExitCodes maps problem codes to exit codes, for errors that have no exit code of their own.
var ProblemExitCodes = map[api.Code]int{
	api.Invalid:         ExitError,
	api.Unauthenticated: ExitRefused,
	api.Forbidden:       ExitRefused,
	api.NotFound:        ExitError,
	api.Conflict:        ExitRefused,
	api.Refused:         ExitRefused,
	api.Locked:          ExitRefused,
	api.Stale:           ExitRefused,
	api.TooLarge:        ExitError,
	api.Limited:         ExitError,
	api.Unavailable:     ExitError,
	api.Internal:        ExitError,
}

// ExitCode returns the exit code for err; an unknown problem is
// an error, never a success.
func ExitCode(err error) int {
	var exit *Exit
	var specification *spec.Error
	var violation *run.PolicyError
	switch {
	case err == nil:
		return ExitDone
	case errors.As(err, &exit):
		return exit.Code
	case errors.As(err, &violation):
		return ExitPolicy
	case errors.As(err, &specification):
		return ExitSpec
	}
	if code, ok := ProblemExitCodes[problem.Code(err)]; ok {
		return code
	}
	return ExitError
}
