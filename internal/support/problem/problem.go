// Package problem defines errors with a code, a message that is safe to show, and a
// hint, and the typed form of refusals, warnings and next steps. Policy findings have their own type.
package problem

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// An Error is a problem with a code, a message and an optional hint. Its message is shown to users and must hold no secret;
// the cause is for operators.
type Error struct {
	Code    api.Code
	Message string
	Hint    string // the next step for the user; may be empty
	Cause   error  // unwrapped by errors.Is and errors.As; not shown

	// Actions are the alternative next steps that Hint describes, if the hint was set with [Error.WithAction].
	Actions []Action

	// Advice is the part of the hint that says what to change before a new plan. It names no command.
	Advice string

	// Refusal names the manual's entry for a refusal that has no [Notice]. It is never encoded as JSON.
	Refusal NoticeCode

	// LockHolder is the kind of principal that holds a stack's lock, if that lock causes the error.
	LockHolder string
}

// New returns an Error with a formatted message.
func New(code api.Code, format string, args ...any) *Error {
	err := fmt.Errorf(format, args...) // supports %w
	return &Error{Code: code, Message: err.Error(), Cause: errors.Unwrap(err)}
}

// WithHint returns e with a hint for the next step.
func (e *Error) WithHint(format string, args ...any) *Error {
	e.Hint, e.Actions = fmt.Sprintf(format, args...), nil
	return e
}

// WithRefusal returns e with the code of its entry in docs/reference/refusals.md.
func (e *Error) WithRefusal(code NoticeCode) *Error {
	e.Refusal = code
	return e
}

// WithAction returns e with alternative next steps. Their text, joined by "or", becomes the hint.
func (e *Error) WithAction(alternatives ...Action) *Error {
	var hints []string
	for _, a := range alternatives {
		hints = append(hints, a.String())
	}

	e.Hint, e.Actions = strings.Join(hints, "; or "), alternatives
	return e
}

// WithHintOf returns e with the hint and the actions of err.
func (e *Error) WithHintOf(err error) *Error {
	e.Hint, e.Actions = Hint(err), Actions(err)
	return e
}

// AppendHint returns e with text after its hint. It keeps the actions.
func (e *Error) AppendHint(text string) *Error {
	e.Hint += text
	if n := len(e.Actions); n > 0 {
		e.Actions = slices.Clone(e.Actions)
		e.Actions[n-1].After += text
	}
	return e
}

func (e *Error) Error() string { return e.Message }

func (e *Error) Unwrap() error { return e.Cause }

// Code returns the code of the first Error in err's tree. Any other error counts as internal, so that an unknown failure
// never lets an apply through.
func Code(err error) api.Code {
	var e *Error
	if errors.As(err, &e) {
		return e.Code
	}
	return api.Internal
}

// Hint returns the hint of the first Error in err's tree.
func Hint(err error) string {
	var e *Error
	if errors.As(err, &e) {
		return e.Hint
	}
	return ""
}

// Actions returns the actions of the first Error in err's tree.
func Actions(err error) []Action {
	var e *Error
	if errors.As(err, &e) {
		return e.Actions
	}
	return nil
}

// Count formats a number with a singular or plural noun, for messages.
func Count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// Advice returns the first non-empty [Error.Advice] in err's chain of causes, or "".
func Advice(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return cmp.Or(e.Advice, Advice(e.Cause))
	}
	return ""
}
