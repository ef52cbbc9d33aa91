package run

import (
	"errors"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// A PolicyError reports that policies block a plan or cannot be used.
type PolicyError struct {
	Err      error         // nil if the verdicts explain it
	Refusals []api.Refusal // the gate's reasons, at an apply
}

func (e *PolicyError) Error() string {
	if e.Err == nil {
		return ""
	}
	return e.Err.Error()
}

func (e *PolicyError) Unwrap() error { return e.Err }

// A RefusedError carries the gate's reasons against an apply.
type RefusedError struct {
	Refusals []api.Refusal
	err      error
}

func (e *RefusedError) Error() string { return e.err.Error() }

func (e *RefusedError) Unwrap() error { return e.err }

// Refuse returns a [RefusedError] with every reason and hint, or nil if there are none.
func Refuse(refusals []api.Refusal) error {
	if len(refusals) == 0 {
		return nil
	}
	var messages, hints []string
	for _, r := range refusals {
		messages = append(messages, r.Message)
		if r.Hint != "" && !strings.Contains(strings.Join(hints, "\n"), r.Hint) {
			hints = append(hints, r.Hint)
		}
	}
	separator := " "
	if len(messages) > 1 {
		separator = "\n  "
	}
	err := problem.New(api.Stale, "the apply is refused:%s%s", separator, strings.Join(messages, separator))
	return &RefusedError{refusals, err.WithHint("%s", strings.Join(hints, "; or "))}
}

// NewResult returns the result of an apply that has not started.
func NewResult() api.Applied {
	return api.Applied{Outcome: api.ApplyFailed, Refusals: []api.Refusal{}, Policies: []api.Verdict{}, Findings: []api.Finding{}, Overrides: []api.Override{}}
}

// RecordError sets the outcome and refusals of an apply that ended with err.
func RecordError(result *api.Applied, err error) {
	if violation, ok := errors.AsType[*PolicyError](err); ok {
		result.Outcome, result.Refusals = api.ApplyViolated, append(result.Refusals, violation.Refusals...)
	} else if refused, ok := errors.AsType[*RefusedError](err); ok {
		result.Outcome, result.Refusals = api.ApplyRefused, refused.Refusals
	} else if problem.Code(err) == api.Conflict && result.Outcome != api.ApplyDone {
		result.Outcome = api.ApplyRefused
	}
}
