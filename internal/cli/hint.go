package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/problem"
)

// completeReplanHint completes a replan hint so that the command works from the current directory, with the
// same stack and policies. flags come from [hintFlags].
func completeReplanHint(flags string, err error) error {
	const command = "assize plan"
	var e *problem.Error
	if flags == "" || !errors.As(err, &e) {
		return err
	}
	if strings.Contains(e.Hint, command+" --") { // already complete
		return err
	}
	full := command + flags
	if strings.TrimSpace(strings.Replace(e.Hint, command, "", 1)) != "" {
		full = "`" + full + "`" // prose follows, which is not to be typed
	}
	e.Hint = strings.ReplaceAll(strings.ReplaceAll(e.Hint, "`"+command+"`", command), command, full)
	return err
}

// completeCommandHint completes a hint that is command and nothing else.
func completeCommandHint(command, full string, err error) error {
	var e *problem.Error
	if errors.As(err, &e) && e.Hint == command {
		e.Hint = full
	}
	return err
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
		if f.Value.Type() == "bool" { // which takes its value only with =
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

// applyCommandLine completes a command that applies the saved plan in file, evaluated with the policies in
// assize.yaml.
func applyCommandLine(file string, at stackRef, overrides ...string) string {
	command := "assize apply" + quoteAll(file) + at.commandArgs()
	for _, path := range overrides {
		command += formatFlag("--override", path)
	}
	return command
}
