package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/graph"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

const stacksHelp = `List each stack and its state address. By default, a stack is a directory with a
backend, cloud block or lock file that no other stack calls as a module.
If assize.yaml lists environments, the stacks are grouped by them, in order.

If a file is invalid, the command lists the other stacks and exits with 1.`

func newStacksCmd(g *globals) *cobra.Command {
	var dir, format string
	var c stackSelection
	cmd := &cobra.Command{
		Use:   "stacks [STACK...]",
		Short: "List the stacks of the repository",
		Long:  stacksHelp,
		Example: `  assize stacks
  assize stacks --format json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if format != "text" && format != "json" {
				return problem.New(api.Invalid, "invalid --format %s", format).WithHint("use text or json")
			}
			e, err := repo.Open(cmd.Context(), dir)
			if err != nil {
				return err
			}
			g.warnScan(e)
			if e.PatternErr != nil { // only warn, because the list of stacks helps to correct the pattern
				report.Problem(g.Err, "warning", e.PatternErr.Error())
			}
			keeps, err := c.newFilter(e, args)
			if err != nil {
				return err
			}
			stacks := slices.DeleteFunc(e.Stacks(), func(s api.Stack) bool { return !keeps(s.Key) })
			if format == "json" {
				return g.finishScan(e, page.JSON(g.Out, stacks))
			}
			return g.finishScan(e, graph.Stacks(g.Out, stacks, e.Scan.Stateless, g.PageOptions()))
		},
	}
	cmd.Flags().StringVarP(&dir, "chdir", "C", ".", "run in `DIR`, which determines the assize.yaml to use")
	cmd.Flags().StringVar(&format, "format", "text", "output format: text or json")
	c.addFilterFlags(cmd)
	return cmd
}

// warnScan prints the scan's warnings, for output that does not include them.
func (g *globals) warnScan(e *repo.Repository) {
	for _, warning := range slices.Concat(e.Graph.Shape().Warnings, e.Warnings) {
		report.Problem(g.Err, "warning", warning)
	}
}

// finishScan ends a command whose result has been written. It fails if unreadable files left the
// result incomplete (docs/concepts/scan.md#parsing-and-errors).
func (g *globals) finishScan(e *repo.Repository, err error) error {
	if err != nil {
		return problem.New(api.Internal, "cannot write the result: %w", err)
	}
	for _, p := range e.Scan.Problems {
		report.Problem(g.Err, "error", p.Message)
		if p.Hint != "" {
			report.Problem(g.Err, "hint", p.Hint)
		}
		g.annotateError("Cannot read the configuration", p)
	}
	if len(e.Scan.Problems) > 0 {
		return &command.Exit{Code: command.ExitError}
	}
	return nil
}
