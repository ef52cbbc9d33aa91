package cli

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file has --stack and --plan-file. Unlike an argument, neither can be mistaken for the other.

var errEmptyFlag = errors.New("must not be empty")

// addStackFlag adds --stack. An empty value is refused, so that an unset shell variable does not select other stacks.
func (c *stackSelection) addStackFlag(cmd *cobra.Command) {
	cmd.Flags().Func("stack", "select the stack `KEY`, as an argument does (repeatable)", func(key string) error {
		if key == "" {
			return errEmptyFlag
		}
		c.flagged = append(c.flagged, key)
		return nil
	})
	completeFlag := func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return completeStacks(cmd, nil, prefix)
	}
	_ = cmd.RegisterFlagCompletionFunc("stack", completeFlag) // the flag exists, and has no other completion
}

// A onceFlag is a string flag that refuses an empty value, and a second one, which would silently replace the first.
type onceFlag struct{ value *string }

func (f onceFlag) Set(value string) error {
	if value == "" {
		return errEmptyFlag
	}
	if *f.value != "" {
		return errors.New("can be given only once")
	}
	*f.value = value
	return nil
}

func (f onceFlag) String() string { return *f.value }

func (f onceFlag) Type() string { return "string" }

// selectForApply sets the selection's arguments. file is the value of --plan-file. If the command applies a single
// plan, selectForApply returns its stack and its file, which is "" for the default file; otherwise at is nil.
func (c *stackSelection) selectForApply(args []string, file string) (at *stackRef, _ string, _ error) {
	c.args = slices.Concat(args, c.flagged)
	mayStartWithFile := file == "" && len(args) > 0
	if mayStartWithFile && (c.literal && len(c.args) == 2 || fileOf(c.dir, c.args)) {
		file = c.args[0]
		c.args = c.args[1:]
	}

	switch {
	case file != "" && len(c.environments) > 0:
		return nil, "", problem.New(api.Invalid, "--environment cannot be combined with a plan file").WithHint("leave out one of them")
	case file != "":
		return c.selectWithFile(file)
	case !c.isSingleStack():
		return nil, "", nil
	case len(c.flagged) > 0:
		return new(c.singleStack()), "", nil
	}
	only, file := savedPlan(c.dir, args)
	return &only, file, nil
}

func (c *stackSelection) selectWithFile(file string) (*stackRef, string, error) {
	probe := *c
	if len(c.args) == 0 { // outside a stack's directory, the apply explains that the stack is missing
		probe.args = []string{"."}
	}
	if !probe.isSingleStack() {
		return nil, "", problem.New(api.Invalid, "a plan file requires a single stack").WithHint("name its stack, without --all, --skip or a pattern")
	}
	return new(c.singleStack()), c.locatePlanFile(file), nil
}

// locatePlanFile also accepts a path from the working directory, as assize plan prints it, if the stack has no such file.
func (c stackSelection) locatePlanFile(file string) string {
	if len(c.args) == 0 || filepath.IsAbs(file) || fileOf(c.dir, []string{file, c.args[0]}) {
		return file
	}
	absolute, err := filepath.Abs(filepath.Join(c.dir, file))
	if err != nil || !fileOf(c.dir, []string{absolute, c.args[0]}) {
		return file
	}
	return absolute
}
