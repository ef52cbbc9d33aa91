// Package cli builds the command tree and implements the local commands: flags, output and
// hints. Package servercmd has the server commands, package checkout runs the workflow, and
// package main supplies the policy engines.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/mcp"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// Globals holds the streams, policy engines, version and clock that main supplies.
type Globals = command.Globals

// globals extends [Globals] with the state that local commands keep for one command line.
type globals struct {
	*Globals

	tool      tofu.Options      // the tool's options, in the order of the command line
	selection stackSelection    // the stack selection of a plan, apply or destroy, as the user gave it
	answers   map[string]string // the answers to prompts, by stack and variable
	emergency string            // the value of --emergency
	owner     stack.PlanOwner   // whose saved plans the command works on
	exchange  *mcp.Exchange     // nil unless assize mcp has started the command

	notedPlan bool  // see [globals.notePlanCommand]
	annotated bool  // the failures were already printed as GitHub Actions annotations
	helpErr   error // the error from --help, which cobra's help function cannot return
}

// Run executes one command line and returns the exit code. It is the only
// place that prints an error.
func Run(ctx context.Context, shared *Globals, args []string) int {
	restoreOuterEnviron()
	g := &globals{Globals: shared}
	root := newRootCmd(g)
	root.SetArgs(expandSingleDashes(root, args))
	root.SetIn(g.In)
	root.SetOut(g.Out)
	root.SetErr(g.Err)
	g.warnUnknown(os.Environ())
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		// Register completions only when needed, because cobra keeps flag completion functions until the process exits.
		g.addCompletions(root)
	}
	cmd, err := root.ExecuteContextC(ctx)
	err = suggestOtherCommand(cmd, cmp.Or(err, g.helpErr))
	g.printError(err)
	if err != nil {
		g.printError(g.notePlanCommand(cmd))
	}
	g.noteOtherPlans(ctx, cmd, err)
	g.reportFailure(cmd, err)
	return command.ExitCode(err)
}

func (g *globals) printError(err error) {
	var exit *command.Exit
	if err == nil || errors.As(err, &exit) && exit.Err == nil {
		return
	}
	report.Problem(g.Err, "error", g.addOwnerFlag(err.Error()))
	if hint := problem.Hint(err); hint != "" {
		report.Problem(g.Err, "hint", g.addOwnerFlag(hint))
	}
	g.printRefusalLinks(err)
}

func (g *globals) printRefusalLinks(err error) {
	for _, code := range run.RefusalCodes(err) {
		report.Problem(g.Err, "see", problem.RefusalLink(code))
	}
}

// Commands returns the command tree, for generating documentation.
func Commands() *cobra.Command { return newRootCmd(&globals{Globals: &Globals{}}) }

func newRootCmd(g *globals) *cobra.Command {
	version := false
	root := &cobra.Command{
		Use:   "assize",
		Short: "Plan, check and apply OpenTofu and Terraform stacks",
		Long: `Assize plans the OpenTofu and Terraform stacks that a change affects, checks each plan
against policy (rules, Rego or CUE), and applies exactly that plan in dependency order.`,
		Example: `  assize init
  assize affected --base main
  assize plan --base main
  assize apply
  assize policy check plan.json --policy policy/`,
		Args:          cobra.ArbitraryArgs,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) > 0:
				return command.RejectUnknown(cmd, args)
			case version:
				fmt.Fprint(g.Out, describeVersions(g))
				return nil
			}
			return cmd.Help()
		},
	}
	root.Flags().BoolVar(&version, "version", false, "print the version")
	root.SetFlagErrorFunc(explainFlagError)
	addCommands(root, g)
	g.setUpHelp(root)
	refuseOnWindows(root)
	return root
}
