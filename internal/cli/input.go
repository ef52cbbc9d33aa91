package cli

import (
	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/support/problem"
)

const inputHelp = `Print the input of a decision policy as one line of JSON, with sensitive values
removed (docs/reference/policy-input.md).

PLAN.json is the output of "tofu show -json" or "terraform show -json", or - for
standard input. Use --show for a saved plan file.

Exits with 3 and prints nothing if the input contains a --secret-env value.`

type inputOptions struct {
	from      provenanceFlags
	planFiles []string
	contract  string
}

func newPolicyInputCmd(g *globals) *cobra.Command {
	var o inputOptions
	cmd := &cobra.Command{
		Use:   "input [PLAN.json]",
		Short: "Print the input of a decision policy",
		Long:  inputHelp,
		Example: `  assize policy input plan.json
  assize policy input plan.json --stack-id infra/prod --metadata environment=production
  assize policy input plan.json --secret-env DB_PASSWORD`,
		RunE: func(cmd *cobra.Command, args []string) error {
			in, err := g.onePlan(cmd.Context(), cmd, args, o.planFiles)
			if err != nil {
				return err
			}
			return runInput(g, o, in.Plan)
		},
	}
	o.addFlags(cmd)
	return cmd
}

func (o *inputOptions) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&o.planFiles, "show", nil, "read the saved plan `PLANFILE` by running the tool's show -json")
	flags.StringVar(&o.contract, "contract", "assize", "input contract: assize or stackship")
	o.from.addFlags(cmd)
}

// runInput writes nothing unless the whole input is valid, so that a pipe never gets the first half
// of a document that was then refused.
func runInput(g *globals, o inputOptions, p *plan.Plan) error {
	contract, err := input.ContractNamed(o.contract)
	if err != nil {
		return err
	}
	run, err := o.from.resolveRun(".")
	if err != nil {
		return err
	}
	in, err := input.Build(contract, p, run.Of(p), run.Bounds)
	if err != nil {
		return err
	}
	if _, err := g.Out.Write(append(in.Text, '\n')); err != nil {
		return problem.New(api.Internal, "the input could not be written: %w", err)
	}
	return nil
}
