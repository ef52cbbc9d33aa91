package command

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/habit"
	"github.com/assize-iac/assize/internal/support/problem"
)

// RequireOneArg accepts exactly one argument; its error shows the example.
func RequireOneArg(noun, example string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) == 0:
			return problem.New(api.Invalid, "no %s was named", noun).WithHint("%s", example)
		case len(args) > 1:
			return problem.New(api.Invalid, "more than one %s was named", noun).WithHint("one at a time: %s", example)
		}
		return nil
	}
}

// OptionalArg returns args[i], or "" if there is none.
func OptionalArg(args []string, i int) string {
	if i < len(args) {
		return args[i]
	}
	return ""
}

// NewGroup returns a command that only holds other commands.
func NewGroup(name, short string, commands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:     name,
		Short:   short,
		Long:    short + ".",
		Example: firstExamples(commands),
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmd.Help()
			}
			return RejectUnknown(cmd, args)
		},
	}
	cmd.AddCommand(commands...)
	return cmd
}

// firstExamples returns the first example line of each command.
func firstExamples(commands []*cobra.Command) string {
	var lines []string
	for _, c := range commands {
		if line, _, _ := strings.Cut(c.Example, "\n"); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// RejectUnknown returns the error for words whose first is not a command of cmd. It fails closed: a misspelt
// command in a pipeline must not exit 0 by printing help.
func RejectUnknown(cmd *cobra.Command, words []string) error {
	return problem.New(api.Invalid, "%s has no command %q", cmd.CommandPath(), words[0]).WithHint("%s", habit.SuggestCommand(cmd, words))
}
