package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/manual"
)

// A helpTopic is a section of the help. Each top-level command is in exactly one.
type helpTopic struct {
	name     string // the argument of assize help, which must not be the name of a command
	title    string
	commands string // the topic's command names, separated by spaces, in display order
}

// commonCommands are the commands that the top-level help lists first.
var commonCommands = helpTopic{title: "Common commands", commands: "init stacks affected plan show apply status destroy drift output state exec policy"}

var helpTopics = []helpTopic{
	{"repository", "Dependencies, settings and imports", "graph config import log spec"},
	{"review", "Overrides, comparisons and evidence of plans", "override discard diff verify"},
	{"pipelines", "CI pipelines and pull requests", "ci rollout unlock repo forge resolve check"},
	{"remote", "Stacks, runs and variables on a server", "login logout stack run search variable variable-set credential project module notification run-trigger ssh-key"},
	{"access", "Users, teams, roles and tokens", "whoami member team grant token organisation user administrator"},
	{"operations", "Running a server, and migrating to it", "server agent migrate audit artifact signing-key"},
	{"tools", "The manual, shell completion and diagnostics", "manual help completion doctor cache mcp exit-codes version"},
}

// allTopics is the argument of assize help that lists every command.
const allTopics = "all"

// setUpHelp replaces cobra's help command and its list of the top-level commands.
func (g *globals) setUpHelp(root *cobra.Command) {
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), ".LocalFlags.FlagUsages", "describeFlags .", 1))
	printDefault := root.HelpFunc()
	show := func(from *cobra.Command, words []string) error {
		cmd, rest, _ := from.Find(words) // Find fails only if the root command has no argument check
		cmd.InitDefaultHelpFlag()
		switch {
		case len(rest) > 0 && cmd == root && printTopic(g.Out, root, rest[0]):
		case len(rest) > 0 && isGroup(cmd):
			return command.RejectUnknown(cmd, rest)
		case cmd == root:
			printFirstScreen(g.Out, root)
		default:
			cmd.Long = manual.WithCommands(cmd.Long)
			printDefault(cmd, nil)
		}
		return nil
	}

	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) { g.helpErr = show(cmd, cmd.Flags().Args()) })
	root.SetHelpCommand(&cobra.Command{
		Use:               "help [COMMAND | TOPIC]",
		Short:             "Show the help of a command, or the commands of a topic",
		ValidArgsFunction: completeHelp,
		RunE:              func(_ *cobra.Command, args []string) error { return show(root, args) },
	})
}

// printFirstScreen prints the top-level help: the common commands and the help topics.
func printFirstScreen(w io.Writer, root *cobra.Command) {
	fmt.Fprintf(w, "%s\n\nUsage:\n  assize COMMAND [flags]\n\nExamples:\n%s\n\n", root.Long, root.Example)
	commonCommands.printCommands(w, root)
	fmt.Fprint(w, "\nMore commands, with \"assize help TOPIC\":\n")
	for _, t := range helpTopics {
		printHelpRow(w, t.name, t.title)
	}
	printHelpRow(w, allTopics, "Every command")
	fmt.Fprintf(w, "\nFlags:\n%s\nUse \"assize COMMAND --help\" for more information about a command.\n", describeFlags(root))
}

// printTopic prints the commands of the topic with a name, and reports whether the topic exists.
func printTopic(w io.Writer, root *cobra.Command, name string) bool {
	if name == allTopics {
		printAllCommands(w, root)
		return true
	}
	i := slices.IndexFunc(helpTopics, func(t helpTopic) bool { return t.name == name })
	if i >= 0 {
		helpTopics[i].printCommands(w, root)
	}
	return i >= 0
}

func printAllCommands(w io.Writer, root *cobra.Command) {
	commonCommands.printCommands(w, root)
	for _, t := range helpTopics {
		fmt.Fprintln(w)
		t.printCommands(w, root)
	}
}

func (t helpTopic) printCommands(w io.Writer, root *cobra.Command) {
	fmt.Fprintf(w, "%s:\n", t.title)
	for name := range strings.FieldsSeq(t.commands) {
		cmd, _, _ := root.Find([]string{name})
		printHelpRow(w, name, cmd.Short)
	}
}

func printHelpRow(w io.Writer, name, description string) {
	fmt.Fprintf(w, "  %-13s %s\n", name, description)
}
