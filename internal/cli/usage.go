package cli

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/habit"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file gives each mistaken command line a next step.

// takesArguments reports whether a command's usage has a word after the command's name.
func takesArguments(cmd *cobra.Command) bool { return strings.Contains(cmd.Use, " ") }

// isGroup reports whether any word after cmd has to be one of its commands.
func isGroup(cmd *cobra.Command) bool { return cmd.HasSubCommands() && !takesArguments(cmd) }

// explainFlagError adds a hint to an error of the flag parser.
func explainFlagError(cmd *cobra.Command, err error) error {
	// Report the unknown subcommand instead, because the flag may be valid for the command that was meant.
	if words := cmd.Flags().Args(); isGroup(cmd) && len(words) > 0 {
		return command.RejectUnknown(cmd, words)
	}

	var hint string
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		hint = habit.SuggestFlag(cmd, unknown.GetSpecifiedName())
	}
	return problem.New(api.Invalid, "%w", err).WithHint("%s", cmp.Or(hint, fmt.Sprintf("see `%s --help`", cmd.CommandPath())))
}

// addArgumentHints adds hints to the errors of cobra's own argument checks, for cmd and the commands below it.
func addArgumentHints(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		addArgumentHints(child)
	}
	check := cmd.Args
	if check == nil {
		return
	}

	cmd.Args = func(cmd *cobra.Command, args []string) error {
		err := check(cmd, args)
		_, hasExitCode := errors.AsType[*command.Exit](err)
		switch {
		case err == nil || hasExitCode:
			return err
		case problem.Hint(err) != "":
			return addAlternative(cmd, err)
		case isGroup(cmd) && len(args) > 0:
			return command.RejectUnknown(cmd, args)
		case !takesArguments(cmd) && len(args) > 0:
			return problem.New(api.Invalid, "%s takes no arguments", cmd.CommandPath()).WithHint("see `%s --help`", cmd.CommandPath())
		}
		return addAlternative(cmd, problem.New(api.Invalid, "%w", err).WithHint("the usage is `%s`", cmd.UseLine()))
	}
}

// suggestOtherCommand changes the hint of a failed command if its user has probably meant another command.
func suggestOtherCommand(cmd *cobra.Command, err error) error {
	if errors.Is(err, command.ErrNoServer) {
		return addAlternative(cmd, err)
	}
	explained, ok := errors.AsType[*problem.Error](err)
	if !ok || explained.Code != api.NotFound && explained.Code != api.Invalid {
		return err
	}

	arg := cmd.Flags().Arg(0)
	hint := habit.SuggestForArgument(cmd, arg)
	if hint == "" {
		return err
	}
	cfg, _ := repo.Settings(workingDir(cmd)) // without settings, the root is the working directory
	// Give the hint only if the argument is not a directory, because a stack may have the same name.
	if !isDirectory(filepath.Join(cfg.Root, arg)) {
		explained.WithHint("%s", hint)
	}
	return err
}

// addAlternative extends the hint of err with the command that a user of cmd may have meant, if there is one.
func addAlternative(cmd *cobra.Command, err error) error {
	explained, ok := errors.AsType[*problem.Error](err)
	if alternative := habit.SuggestAlternative(cmd); ok && alternative != "" {
		explained.AppendHint("; " + alternative)
	}
	return err
}

// addListAliases lets ls stand for every list command.
func addListAliases(cmd *cobra.Command) {
	if cmd.Name() == "list" {
		cmd.Aliases = append(cmd.Aliases, "ls")
	}
	for _, child := range cmd.Commands() {
		addListAliases(child)
	}
}
