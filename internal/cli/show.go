package cli

import (
	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/report"
)

const showHelp = `Summarise a plan's changes and their reasons, with sensitive values masked.

PLAN.json is the output of "tofu show -json" or "terraform show -json", or - for
standard input. Use --show for a saved plan file.`

func newShowCmd(g *Globals) *cobra.Command {
	var planFiles []string
	cmd := &cobra.Command{
		Use:   "show [PLAN.json]",
		Short: "Print a readable summary of a plan",
		Long:  showHelp,
		Example: `  assize show plan.json
  assize show --show plan.out`,
		RunE: func(cmd *cobra.Command, args []string) error {
			in, err := g.onePlan(cmd.Context(), cmd, args, planFiles)
			if err != nil {
				return err
			}
			return report.Show(g.Out, in.Plan, g.reportOptions())
		},
	}
	cmd.Flags().StringArrayVar(&planFiles, "show", nil, "read the saved plan `PLANFILE` by running the tool's show -json")
	return cmd
}
