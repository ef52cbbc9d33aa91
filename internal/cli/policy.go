package cli

import (
	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/servercmd"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
)

func newPolicyCmd(g *globals) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "policy",
		Short: "Check plans against policies",
		Long:  "Check plans against policies written as rules, Rego or CUE. Test and package those policies,\nand publish them to a server.",
		Example: `  assize policy check plan.json --policy policy/
  assize policy test policy/`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmd.Help()
			}
			return &command.Exit{Code: command.ExitUnknown, Err: command.RejectUnknown(cmd, args)}
		},
	}
	cmd.AddCommand(newPolicyBuildCmd(g), newPolicyCheckCmd(g), newPolicyCompileCmd(g), newPolicyInputCmd(g), newPolicyInspectCmd(g), newPolicyReplayCmd(g), newPolicySchemaCmd(g), newPolicyTestCmd(g))
	cmd.AddCommand(servercmd.NewPolicyCommands(g.Globals)...)
	return cmd
}

// loadPolicies reads the policy set for the stack in dir and prints its warnings.
func (g *globals) loadPolicies(dir string, flags command.PolicyFlags) (set.Set, error) {
	s, err := repo.LoadPolicies(dir, flags.PolicyOptions)
	s.Engines, s.Now = g.Engines, g.Now
	for _, warning := range s.Warnings {
		report.Problem(g.Err, "warning", warning)
	}
	return s, err
}

// evaluationFlagNames returns the names of the flags that select the stack and the policies.
func evaluationFlagNames() []string {
	return []string{"chdir", "policy", "add-policy", "rules", "rego", "cue", "namespace", "all-namespaces", "data", "input-shape", "facts", "builtin-errors", "exceptions"}
}
