package cli

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/report/page"
	reportshow "github.com/assize-iac/assize/internal/report/show"
	"github.com/assize-iac/assize/internal/support/problem"
)

const diffHelp = `Compare the changes, actions, outputs and checks of two plans of one stack.
Sensitive values are masked.

PLAN.json is the output of "tofu show -json" or "terraform show -json", or - for
standard input. Use --show for a saved plan file. JSON plans come first.

With --detailed-exitcode, exits with 2 if the plans differ.`

func newDiffCmd(g *globals) *cobra.Command {
	var planFiles []string
	var format string
	var detailed, full bool
	cmd := &cobra.Command{
		Use:   "diff [PLAN.json PLAN.json]",
		Short: "Show how two plans of one stack differ",
		Long:  diffHelp,
		Example: `  assize diff old.json new.json
  assize diff --show old.out --show new.out --detailed-exitcode`,
		RunE: func(cmd *cobra.Command, args []string) error {
			equal, err := runDiff(cmd.Context(), g, format, full, args, planFiles)
			if err == nil && !equal && detailed {
				return &command.Exit{Code: command.ExitUnknown}
			}
			return err
		},
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&planFiles, "show", nil, "read the saved plan `PLANFILE` by running the tool's show -json")
	flags.StringVar(&format, "format", "text", "output format: text or json")
	flags.BoolVar(&full, "full", false, "also print unchanged values")
	flags.BoolVar(&detailed, "detailed-exitcode", false, "exit with 2 when the plans differ")
	return cmd
}

func runDiff(ctx context.Context, g *globals, format string, full bool, paths, planFiles []string) (equal bool, err error) {
	write := reportshow.Diff
	switch format {
	case "text":
	case "json":
		write = func(w io.Writer, d compare.Result, _ reportshow.Options) error { return page.JSON(w, d.PlanDifference) }
	default:
		return false, problem.New(api.Invalid, "invalid --format %s: must be text or json", format).WithHint("use text or json")
	}
	if n := len(paths) + len(planFiles); n != 2 {
		return false, problem.New(api.Invalid, "`assize diff` takes two plans, and %d were named", n).
			WithHint("assize diff old.json new.json, or --show old.out --show new.out for saved plans; to compare the code with the infrastructure, run assize plan")
	}
	if len(paths) == 2 && paths[0] == "-" && paths[1] == "-" {
		return false, problem.New(api.Invalid, "only one plan can be read from standard input").WithHint("name a file for the other one")
	}
	in, err := g.planInputs(ctx, paths, planFiles)
	if err != nil {
		return false, err
	}
	for _, p := range in {
		if p.Err != nil {
			return false, p.Err
		}
	}
	d := compare.Plans(in[0].Plan, in[1].Plan)
	if err := write(g.Out, d, reportshow.Options{Options: g.PageOptions(), Full: full, FullCommand: "add --full"}); err != nil {
		return false, problem.New(api.Internal, "the result could not be written: %w", err)
	}
	return d.Equal, nil
}
