package run

import (
	"errors"
	"strings"

	"github.com/assize-iac/assize/internal/support/problem"
)

// An optionsError rejects a plan that was made with command-line options. It carries those options, because a new plan
// must repeat them.
type optionsError struct {
	error
	options []string
}

func (e optionsError) Unwrap() error { return e.error }

// WithRepeatOptions extends the advice to plan again with the options that a new plan must repeat.
func WithRepeatOptions(err *problem.Error, options []string) error {
	if len(options) == 0 {
		return err
	}
	return optionsError{err.AppendHint("; repeat its " + strings.Join(options, ", ")), options}
}

// OptionsToRepeat returns the options that [WithRepeatOptions] has added to err.
func OptionsToRepeat(err error) []string {
	e, _ := errors.AsType[optionsError](err)
	return e.options
}
