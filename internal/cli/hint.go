package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/support/problem"
)

// renderAction rewrites the suggested actions of err that have this verb and no arguments, so that they show command.
// That command works from the current directory, with the same stack and policies.
func renderAction(verb problem.Verb, command string, err error) error {
	e, ok := errors.AsType[*problem.Error](err)
	if !ok || len(e.Actions) == 0 || command == verb.Action().Command() {
		return err
	}

	actions := slices.Clone(e.Actions)
	for i, a := range actions {
		switch {
		case a.Verb != verb || a.Target != "" || len(a.Flags) > 0:
		case len(actions) == 1 && a.Before+a.After == "":
			actions[i] = problem.Action{Before: command}
		default: // put the command in backticks, because the hint also has prose that the user must not type
			actions[i] = problem.Action{Before: a.Before + "`" + command + "`" + a.After}
		}
	}
	e.WithAction(actions...)
	return err
}

// renderReplan is [renderAction] for a new plan. args come from [hintFlags].
func renderReplan(args string, err error) error {
	return renderAction(problem.Plan, "assize plan"+args, err)
}

// everyName returns the names of all stack, policy and provenance flags.
func everyName() []string {
	return slices.Concat(evaluationFlagNames(), provenanceFlagNames(), forgottenNames())
}

// hintFlags returns the arguments that repeat a plan saved in file.
func hintFlags(cmd *cobra.Command, at stackRef, file string) string {
	return quoteAll(at.key) + repeatFlags(cmd, everyName()) + formatFlag("--out", file)
}

// repeatFlags repeats those of the named flags that were given, ready to be typed.
func repeatFlags(cmd *cobra.Command, names []string) string {
	var b strings.Builder
	for _, name := range names {
		f := cmd.Flags().Lookup(name)
		if f == nil || !f.Changed {
			continue
		}
		values := []string{f.Value.String()}
		if list, ok := f.Value.(interface{ GetSlice() []string }); ok {
			values = list.GetSlice()
		}
		flag := "--" + name
		if f.Shorthand != "" {
			flag = "-" + f.Shorthand
		}
		if f.Value.Type() == "bool" { // a Boolean flag takes its value only after =
			b.WriteString(" " + flag + "=" + f.Value.String())
			continue
		}
		for _, value := range values {
			b.WriteString(formatFlag(flag, value))
		}
	}
	return b.String()
}

// formatFlag returns a flag with its value, or nothing without one.
func formatFlag(flag, value string) string {
	if value == "" {
		return ""
	}
	return " " + flag + quoteAll(value)
}

// quoteAll shell-quotes words and prefixes each with a space. It skips empty words.
func quoteAll(words ...string) string {
	var b strings.Builder
	for _, word := range words {
		if word != "" {
			b.WriteString(" " + problem.ShellWord(word))
		}
	}
	return b.String()
}

// overrideCommandLine completes a command that overrides the saved plan in file.
func overrideCommandLine(file string, at stackRef) string {
	return "assize override" + quoteAll(file) + at.commandArgs() + " --justification TEXT"
}

// applyCommandLine returns the command that applies the saved plan in file, under the policies in assize.yaml.
func applyCommandLine(file string, at stackRef, overrides ...string) string {
	command := "assize apply" + quoteAll(file) + at.commandArgs()
	for _, path := range overrides {
		command += formatFlag("--override", path)
	}
	return command
}
