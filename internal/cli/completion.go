package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/servercmd"
	"github.com/assize-iac/assize/internal/repo"
)

// addCompletions makes a shell offer stacks and a server's other objects for cmd and the commands below it.
func (g *globals) addCompletions(cmd *cobra.Command) {
	switch {
	case takesLocalStack(cmd):
		cmd.ValidArgsFunction = completeStacks
	case cmd.Flags().Lookup("server") != nil:
		servercmd.AddCompletions(g.Globals, cmd)
	}
	for _, child := range cmd.Commands() {
		g.addCompletions(child)
	}
}

// completeStacks offers the keys of the repository's stacks.
func completeStacks(cmd *cobra.Command, args []string, prefix string) (keys []string, _ cobra.ShellCompDirective) {
	r, err := repo.Open(cmd.Context(), workingDir(cmd))
	if err != nil {
		return nil, cobra.ShellCompDirectiveDefault
	}
	for _, key := range keyNames(r.Keys()) {
		if strings.HasPrefix(key, prefix) && !slices.Contains(args, key) {
			keys = append(keys, key)
		}
	}
	if strings.Contains(cmd.Use, "FILE") {
		return keys, cobra.ShellCompDirectiveDefault
	}
	return keys, cobra.ShellCompDirectiveNoFileComp
}

// completeHelp offers the commands below the words so far, and at the top level also the topics.
func completeHelp(help *cobra.Command, args []string, prefix string) (names []string, _ cobra.ShellCompDirective) {
	cmd, _, _ := help.Root().Find(args)
	for _, child := range cmd.Commands() {
		if child.IsAvailableCommand() {
			names = append(names, cobra.CompletionWithDesc(child.Name(), child.Short))
		}
	}
	if len(args) == 0 {
		for _, t := range helpTopics {
			names = append(names, cobra.CompletionWithDesc(t.name, t.title))
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, prefix) })
	return names, cobra.ShellCompDirectiveNoFileComp
}
