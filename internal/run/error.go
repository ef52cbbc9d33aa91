package run

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A PolicyError reports that policies block a plan or cannot be used.
type PolicyError struct {
	Err      error            // the underlying error; nil if the policies' verdicts explain the failure
	Refusals []problem.Notice // the gate's reasons for refusing, if the error occurred at an apply
}

func (e *PolicyError) Error() string {
	if e.Err == nil {
		return ""
	}
	return e.Err.Error()
}

func (e *PolicyError) Unwrap() error { return e.Err }

// An AfterApplyError is the failure of a step that follows a complete apply.
type AfterApplyError struct{ Err error }

func (e *AfterApplyError) Error() string { return e.Err.Error() }

func (e *AfterApplyError) Unwrap() error { return e.Err }

// A RefusedError carries the gate's reasons against an apply.
type RefusedError struct {
	Refusals []problem.Notice
	err      error
}

func (e *RefusedError) Error() string { return e.err.Error() }

func (e *RefusedError) Unwrap() error { return e.err }

// Refuse returns a [RefusedError] with every reason and hint, or nil if there are none.
func Refuse(refusals []problem.Notice) error {
	if len(refusals) == 0 {
		return nil
	}
	var actions []problem.Action
	for _, r := range refusals {
		next := r.Action
		if next.Verb == "" {
			next.Before = r.Hint
		}
		repeats := func(earlier problem.Action) bool {
			return next.String() == earlier.String() || next.String() == earlier.Command()
		}
		if r.Hint != "" && !slices.ContainsFunc(actions, repeats) {
			actions = append(actions, next)
		}
	}

	messages := problem.Messages(refusals)
	separator := " "
	if len(messages) > 1 {
		separator = "\n  "
	}
	err := problem.New(api.Stale, "the apply is refused:%s%s", separator, strings.Join(messages, separator))
	if slices.ContainsFunc(refusals, func(r problem.Notice) bool { return r.What == "backend" }) {
		err.Advice = "give the plan and the apply the same address or target in their variables, kubeconfigs and backend settings"
	}
	return &RefusedError{Refusals: refusals, err: err.WithAction(actions...)}
}

// RefuseWithAdvice is [Refuse] for a single refusal that a new plan alone would not resolve. advice must not name a
// command.
func RefuseWithAdvice(refusal problem.Notice, advice string) error {
	err := Refuse([]problem.Notice{refusal})
	if worded, ok := errors.AsType[*problem.Error](err); ok {
		worded.Advice = advice
	}
	return err
}

// WithAdvice returns the error with a hint that tells the user to follow advice, and then to plan again.
func (e *RefusedError) WithAdvice(advice string) error {
	refusals := slices.Clone(e.Refusals)
	refusals[0] = refusals[0].WithAction(problem.Plan.Action().Between(advice+"; then run ", ""))
	err := Refuse(refusals)
	if worded, ok := errors.AsType[*problem.Error](err); ok {
		worded.Advice = advice
	}
	return err
}

// RefuseAs returns a [RefusedError] that has the given refusals, and takes its message from err.
func RefuseAs(err error, refusals []problem.Notice) error {
	return &RefusedError{Refusals: refusals, err: err}
}

// RefusalCodes returns the distinct codes of the refusals that err carries.
func RefusalCodes(err error) (codes []string) {
	var refusals []problem.Notice
	if violation, ok := errors.AsType[*PolicyError](err); ok {
		refusals = violation.Refusals
	}
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		refusals = slices.Concat(refusals, refused.Refusals)
	}
	if len(refusals) == 0 {
		refusals = []problem.Notice{{Code: findRefusal(err)}}
	}

	for _, r := range refusals {
		if code := r.RefusalCode(); code != "" && !slices.Contains(codes, code) {
			codes = append(codes, code)
		}
	}
	return codes
}

// findRefusal returns the first refusal code in err or its causes, so that wrapping an error to add a hint does not
// hide its code.
func findRefusal(err error) problem.NoticeCode {
	if e, ok := errors.AsType[*problem.Error](err); ok {
		return cmp.Or(e.Refusal, findRefusal(e.Cause))
	}
	return ""
}

// NewResult returns the result of an apply that has not started.
func NewResult() api.Applied {
	return api.Applied{Outcome: api.ApplyFailed, Refusals: []api.Refusal{}, Policies: []api.Verdict{}, Findings: []api.Finding{}, Overrides: []api.Override{}}
}

// RecordError sets the outcome and refusals of an apply that ended with err.
func RecordError(result *api.Applied, err error) {
	if violation, ok := errors.AsType[*PolicyError](err); ok {
		result.Outcome, result.Refusals = api.ApplyViolated, append(result.Refusals, problem.Refusals(violation.Refusals)...)
	} else if refused, ok := errors.AsType[*RefusedError](err); ok {
		result.Outcome, result.Refusals = api.ApplyRefused, problem.Refusals(refused.Refusals)
	} else if problem.Code(err) == api.Conflict && result.Outcome != api.ApplyDone {
		result.Outcome = api.ApplyRefused
	}
}
