// Package cli implements the commands: flags, output, hints and exit codes. Package
// local runs the workflow, and package main supplies the policy engines.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/tofu"
)

// Globals is what every command works with; main fills it in.
type Globals struct {
	In      io.Reader
	Out     io.Writer // results: what a program may read
	Err     io.Writer // progress, errors, hints
	Engines []policy.Engine
	Version string
	Now     func() time.Time // the clock of warrants, exceptions and overrides

	tool    tofu.Options      // from the command line, in its order
	answers map[string]string // to prompts, by stack and variable

	annotated bool // failures have their own annotations in GitHub Actions
}

// Run executes one command line and returns the exit code. It is the only
// place that prints an error.
func Run(ctx context.Context, g *Globals, args []string) int {
	root := newRootCmd(g)
	root.SetArgs(expandSingleDashes(root, args))
	root.SetIn(g.In)
	root.SetOut(g.Out)
	root.SetErr(g.Err)
	g.warnUnknown(os.Environ())
	cmd, err := root.ExecuteContextC(ctx)
	g.printError(err)
	g.reportFailure(cmd, err)
	return exitCode(err)
}

func (g *Globals) printError(err error) {
	var exit *Exit
	if err == nil || errors.As(err, &exit) && exit.Err == nil {
		return
	}
	report.Problem(g.Err, "error", err.Error())
	if hint := problem.Hint(err); hint != "" {
		report.Problem(g.Err, "hint", hint)
	}
}

// Commands returns the command tree, for generating documentation.
func Commands() *cobra.Command { return newRootCmd(&Globals{}) }

func newRootCmd(g *Globals) *cobra.Command {
	version := false
	root := &cobra.Command{
		Use:   "assize",
		Short: "Plan, check and apply OpenTofu and Terraform stacks",
		Long: `Assize plans the OpenTofu and Terraform stacks that a change affects, checks each plan
against policy (rules, Rego or CUE), and applies exactly that plan in dependency order.`,
		Example: `  assize init
  assize plan --base main
  assize apply
  assize policy check plan.json --policy policy/`,
		Args:          cobra.ArbitraryArgs,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) > 0:
				return unknownCommand(cmd, args[0])
			case version:
				fmt.Fprint(g.Out, versions(g))
				return nil
			}
			return cmd.Help()
		},
	}
	root.Flags().BoolVar(&version, "version", false, "print the version")
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if strings.Contains(err.Error(), "generate-config-out") {
			return problem.New(api.Invalid, "%w", err).WithHint("generate the file with tofu or terraform plan -generate-config-out=FILE, review it, then run assize plan")
		}
		return problem.New(api.Invalid, "%w", err).WithHint("see `%s --help`", cmd.CommandPath())
	})
	addCommands(root, g)
	refuseOnWindows(root)
	return root
}

// unknownCommand fails closed: a misspelt command in a pipeline must not exit 0
// by printing help.
func unknownCommand(cmd *cobra.Command, name string) error {
	hint := fmt.Sprintf("`%s --help` lists the commands", cmd.CommandPath())
	cmd.SuggestionsMinimumDistance = 2
	if near := cmd.SuggestionsFor(name); len(near) > 0 {
		hint = fmt.Sprintf("did you mean `%s %s`?", cmd.CommandPath(), near[0])
	}
	var below []string
	for _, group := range cmd.Commands() {
		if inner, _, err := group.Find([]string{name}); err == nil && inner.HasParent() && inner.Parent() == group {
			below = append(below, "`"+inner.CommandPath()+"`")
		}
	}
	if len(below) > 0 {
		hint = fmt.Sprintf("did you mean %s?", strings.Join(below, " or "))
	}
	return problem.New(api.Invalid, "%s has no command %q", cmd.CommandPath(), name).WithHint("%s", hint)
}

// reportOptions says what the reader of the results can show.
func (g *Globals) reportOptions() report.Options {
	o := report.Options{Version: g.Version}
	if f, ok := g.Out.(*os.File); ok && isTerminal(f) {
		o.Color, o.Width = colored(f), width(f)
	}
	return o
}

// colored reports whether w is a terminal that wants colours
// (https://no-color.org).
func colored(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok || os.Getenv("NO_COLOR") != "" || os.Getenv("TERM") == "dumb" {
		return false
	}
	return isTerminal(f)
}
