package cli

import (
	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
)

func newPolicyCmd(g *Globals) *cobra.Command {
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
			return &Exit{Code: ExitUnknown, Err: unknownCommand(cmd, args[0])}
		},
	}
	cmd.AddCommand(newPolicyBuildCmd(g), newPolicyCheckCmd(g), newPolicyCompileCmd(g), newPolicyInputCmd(g), newPolicyInspectCmd(g), newPolicyReplayCmd(g), newPolicySchemaCmd(g), newPolicyTestCmd(g))
	cmd.AddCommand(newPolicyPublishCmd(g), newPolicyListCmd(g), newPolicyDeleteCmd(g), newPolicyAttachCmd(g), newPolicyDetachCmd(g), newPolicyAttachmentsCmd(g))
	return cmd
}

// policyFlags name policies by their language and say how Rego is read.
type policyFlags struct{ repo.PolicyOptions }

// loadPolicies reads the policy set for the stack in dir and prints its warnings.
func (g *Globals) loadPolicies(dir string, flags policyFlags) (set.Set, error) {
	s, err := repo.LoadPolicies(dir, flags.PolicyOptions)
	s.Engines, s.Now = g.Engines, g.Now
	for _, warning := range s.Warnings {
		report.Problem(g.Err, "warning", warning)
	}
	return s, err
}

func (f *policyFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVarP(&f.Any, "policy", conftestShorthand(cmd, "p"), nil, "policy `FILE`, directory or bundle in any of the three languages (repeatable)")
	flags.StringArrayVar(&f.Rules, "rules", nil, "rules, JSON or YAML: `FILE` or directory (repeatable)")
	flags.StringArrayVar(&f.Rego, "rego", nil, "Rego, by conftest's convention or the decision contract: `FILE` or directory (repeatable)")
	flags.StringArrayVar(&f.CUE, "cue", nil, "CUE: `FILE` or directory (repeatable)")
	f.registerRego(cmd)
	f.registerExceptions(cmd)
}

func (f *policyFlags) registerExceptions(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.Exceptions, "exceptions", nil, "`FILE` of policy exceptions, in JSON or YAML (repeatable)")
}

// registerRego registers the flags that say how Rego is judged.
func (f *policyFlags) registerRego(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVarP(&f.Namespaces, "namespace", conftestShorthand(cmd, "n"), nil, "Rego package to evaluate, default main (repeatable)")
	flags.BoolVar(&f.AllNamespaces, "all-namespaces", false, "evaluate every Rego package that has rules")
	flags.StringArrayVarP(&f.Data, "data", conftestShorthand(cmd, "d"), nil, "JSON or YAML `FILE` or directory to load as Rego data (repeatable)")
	flags.StringVar(&f.InputShape, "input-shape", "auto", "where Rego finds the plan in its input: auto, root, plan, tfplan or terraform")
	flags.StringArrayVar(&f.Facts, "facts", nil, "JSON or YAML `FILE` whose keys, such as tfrun, are added to Rego's input (repeatable)")
	flags.StringVar(&f.BuiltinErrors, "builtin-errors", "", "`MODE` for a failing Rego built-in: error blocks (default), warn reports it and continues")
}

// exactlyOne wants one argument, and says how one is given.
func exactlyOne(noun, example string) cobra.PositionalArgs {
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

// judgingNames are the flags that say which stack it is, and who judges.
func judgingNames() []string {
	return []string{"chdir", "policy", "rules", "rego", "cue", "namespace", "all-namespaces", "data", "input-shape", "facts", "builtin-errors", "exceptions"}
}
