package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/local"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
)

const showHelp = `Summarise a plan's changes and their reasons, with sensitive values masked.

PLAN.json is the output of "tofu show -json" or "terraform show -json", or - for
standard input. Use --show for a saved plan file. With STACK, shows the plan or
preview that assize plan saved for it.`

func newShowCmd(g *Globals) *cobra.Command {
	var planFiles []string
	cmd := &cobra.Command{
		Use:   "show [PLAN.json | STACK]",
		Short: "Print a readable summary of a plan",
		Long:  showHelp,
		Example: `  assize show plan.json
  assize show infra/network:prod
  assize show --show plan.out`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if at, _ := savedPlan(".", args); len(args) == 1 && len(planFiles) == 0 && at.key != "" {
				if j, err := at.open(g, settings.Plan); err == nil {
					return g.showSaved(cmd.Context(), j)
				}
			}
			in, err := g.onePlan(cmd.Context(), cmd, args, planFiles)
			if err != nil {
				return err
			}
			return report.Show(g.Out, in.Plan, g.reportOptions())
		},
	}
	cmd.Flags().StringArrayVar(&planFiles, "show", nil, "read the saved plan `PLANFILE` by running the tool's show -json")
	g.addToolFlags(cmd, "var", "var-file")
	return cmd
}

func (g *Globals) showSaved(ctx context.Context, j *local.Job) error {
	ctx, _, stop := g.attach(ctx, j, true)
	p, err := j.SavedPlan(ctx)
	stop()
	if refused, ok := errors.AsType[*run.RefusedError](err); ok {
		var reasons []string
		for _, r := range refused.Refusals {
			reasons = append(reasons, r.Message)
		}
		err = problem.New(api.Stale, "the saved plan is out of date: %s", strings.Join(reasons, "; ")).WithHint("%s", problem.Hint(err))
	}
	if err != nil {
		return retyped(quoteAll(j.Key.String()), err)
	}
	return report.Show(g.Out, p, g.reportOptions())
}
