package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/assize-iac/assize/internal/cli/servercmd"
)

// addCommands registers the commands. Each top-level command also needs a place in [helpTopics].
func addCommands(root *cobra.Command, g *globals) {
	root.AddCommand(newInitCmd(g), withRunID(g, withAssistantFlag(g, newPlanCmd(g))), withRunID(g, withAssistantFlag(g, newApplyCmd(g))), withAssistantFlag(g, newDiscardCmd(g)))
	root.AddCommand(newDestroyCmd(g), withRunID(g, newDriftCmd(g)), withJSONFlag(withAssistantFlag(g, newStatusCmd(g))), newExecCmd(g), newCICmd(g))
	root.AddCommand(withJSONFlag(newStacksCmd(g)), newGraphCmd(g), withJSONFlag(newAffectedCmd(g)), newConfigCmd(g), newSpecCmd(g))
	root.AddCommand(newPolicyCmd(g), withAssistantFlag(g, newOverrideCmd(g)), withAssistantFlag(g, newShowCmd(g)), newDiffCmd(g), newVerifyCmd(g))
	root.AddCommand(newStateCmd(g), newOutputCmd(g), newImportCmd(g), newLogCmd(g))
	root.AddCommand(servercmd.NewServerCommands(g.Globals)...)
	root.AddCommand(newResolveCmd(g), newJobCheckCmd(g), servercmd.NewUnlockCommand(g.Globals))
	root.AddCommand(servercmd.NewAccessCommands(g.Globals)...)
	root.AddCommand(newMCPCmd(g), newCacheCmd(g), newDoctorCmd(g), newManualCmd(g), newVersionCmd(g), newExitCodesCmd(g))
	root.SetGlobalNormalizationFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(strings.ReplaceAll(name, "organization", "organisation"))
	})
	g.addStackArguments(root)
	addArgumentHints(root)
	addListAliases(root)
}

// addStackArguments expands the arguments of each command that takes stacks of the repository.
func (g *globals) addStackArguments(cmd *cobra.Command) {
	if takesLocalStack(cmd) {
		cmd.PreRunE = g.expandStackArguments
	}
	for _, child := range cmd.Commands() {
		g.addStackArguments(child)
	}
}

func takesLocalStack(cmd *cobra.Command) bool {
	return strings.Contains(cmd.Use, "STACK") && (cmd.Flags().Lookup("chdir") != nil || cmd.CommandPath() == "assize show")
}

// workingDir returns the value of a command's -C, or "." if it has no such flag.
func workingDir(cmd *cobra.Command) string {
	if flag := cmd.Flag("chdir"); flag != nil {
		return flag.Value.String()
	}
	return "."
}
