package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// groupedFlagsMin is the number of flags from which a command that plans or applies lists them in groups.
const groupedFlagsMin = 30

// flagGroups are the groups that the help lists after the common flags. A flag that is in no group is a common flag.
var flagGroups = []struct {
	title string
	names []string
}{
	{"Several stacks", []string{"environment", "ignore-dependents", "parallel", "skip"}},
	{"Output", []string{"compact-warnings", "concise", "detailed-exitcode", "no-color", "quiet", "show-sensitive"}},
	{"Tool", []string{"backend-config", "exclude", "exclude-file", "input", "invoke", "lock", "lock-timeout", "minimal-refresh",
		"parallelism", "reconfigure", "refresh", "refresh-only", "replace", "target-file", "upgrade"}},
	{"Policy", []string{"add-policy", "all-namespaces", "bound", "builtin-errors", "cue", "data", "exceptions", "facts", "input-shape",
		"namespace", "policy", "rego", "rules", "secret-env"}},
	{"Provenance", []string{"actor", "assistant", "commit", "kind", "metadata", "reason", "repository", "stack-id", "trace-id", "working-directory"}},
	{"Other", []string{"auto-approve", "help", "reserve", "run-id", "stack"}},
}

func init() { cobra.AddTemplateFunc("describeFlags", describeFlags) }

// describeFlags returns the part of a command's help that follows "Flags:".
func describeFlags(cmd *cobra.Command) string {
	var flags []*pflag.Flag
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
	if len(flags) < groupedFlagsMin || cmd.Flag("var-file") == nil {
		return formatFlags(flags)
	}

	var groups string
	for _, group := range flagGroups {
		var members []*pflag.Flag
		for _, name := range group.names {
			if i := slices.Index(flags, cmd.Flag(name)); i >= 0 {
				members = append(members, flags[i])
				flags = slices.Delete(flags, i, i+1)
			}
		}
		if len(members) > 0 {
			// Indented, because programs that read the help take other headings for groups of commands.
			groups += "\n  " + group.title + ":\n" + formatFlags(members)
		}
	}
	return formatFlags(flags) + groups
}

// A plainSwitch wraps a Boolean flag's value to hide the method that makes pflag print [=true|false] after the flag in
// the help.
type plainSwitch struct{ pflag.Value }

func formatFlags(flags []*pflag.Flag) string {
	var set pflag.FlagSet
	for _, f := range flags {
		shown := *f
		if f.Value.Type() == "bool" {
			shown.Value = plainSwitch{f.Value}
		}
		set.AddFlag(&shown)
	}
	return set.FlagUsages()
}
