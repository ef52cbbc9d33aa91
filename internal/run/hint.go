package run

import (
	"errors"
	"strings"

	"github.com/assize-iac/assize/api"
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

// RemindOfInvoke extends the advice of a refusal to plan again, if the refused plan b was made with -invoke. A new
// plan without it would not run the action.
func RemindOfInvoke(err error, b api.Binding) error {
	refusal, ok := errors.AsType[*problem.Error](err)
	if !ok || len(refusal.Actions) == 0 || refusal.Actions[len(refusal.Actions)-1].Verb != problem.Plan {
		return err
	}
	for _, flag := range b.Flags {
		if address, found := strings.CutPrefix(flag, "-invoke="); found {
			refusal.AppendHint("; repeat its --invoke " + problem.ShellWord(address))
		}
	}
	return err
}

// OptionsToRepeat returns the options that [WithRepeatOptions] has added to err.
func OptionsToRepeat(err error) []string {
	e, _ := errors.AsType[optionsError](err)
	return e.options
}
