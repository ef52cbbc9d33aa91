package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
)

const exitHelp = `Exit codes:
  0  success
  1  error, including a held lock of the state backend
     policy check, test and replay: the policy failed
  2  policy check, test and replay: evaluation was not possible
     drift: a stack has drifted
     with --detailed-exitcode: there are changes
  3  refused: stale plan, a lock of Assize, missing permission or confirmation
  5  a policy denies the plan or cannot be used
  6  invalid specification

With several stacks, the first of 1, 5 and 3 that occurs is returned.`

// asExitCode turns a policy violation whose verdicts were printed into a bare exit code.
func asExitCode(err error) error {
	if isDenial(err) {
		return &command.Exit{Code: command.ExitPolicy}
	}
	return err
}

// newExitCodesCmd is runnable, because cobra lists a plain help topic in a different
// format, which breaks scripts that walk the help.
func newExitCodesCmd(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:     "exit-codes",
		Short:   "List the exit codes of all commands",
		Long:    exitHelp,
		Example: "  assize help exit-codes",
		Args:    cobra.NoArgs,
		Run:     func(*cobra.Command, []string) { fmt.Fprintln(g.Out, exitHelp) },
	}
}
