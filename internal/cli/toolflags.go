package cli

import (
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/tofu"
)

// toolFlagUsage describes the flags that become options of the tool (docs/reference/tool-options.md).
// Those without a back-quoted word are Boolean.
var toolFlagUsage = map[string]string{
	"var":              "set a variable, `NAME=VALUE` (repeatable)",
	"var-file":         "read variables from `FILE`, relative to the stack (repeatable)",
	"lock":             "lock the state; --lock=false works with read-only credentials",
	"lock-timeout":     "wait up to `DURATION` for the state lock",
	"parallelism":      "run up to `N` operations at a time within a stack",
	"refresh":          "refresh the state first; --refresh=false skips that",
	"minimal-refresh":  "refresh only the objects that the plan's changes depend on",
	"upgrade":          "upgrade modules and providers first",
	"input":            "on a terminal, ask for missing variables; --input=false never asks",
	"no-color":         "turn off colours in the tool's output",
	"compact-warnings": "show only a summary of the tool's warnings",
	"concise":          "leave progress messages out of OpenTofu's output",
	"target-file":      "read --target addresses from `FILE`, one per line",
	"exclude-file":     "read --exclude addresses from `FILE`, one per line",
	"backend-config":   "pass `SETTING`, NAME=VALUE or a file, to init (repeatable)",
	"reconfigure":      "let init accept changed backend settings, without migrating the state",
	"auto-approve":     "same as --yes",
}

var (
	runningFlags  = []string{"var", "var-file", "lock", "lock-timeout", "parallelism", "input", "no-color", "compact-warnings", "concise", "backend-config", "reconfigure"}
	planningFlags = slices.Concat(runningFlags, []string{"refresh", "minimal-refresh", "upgrade", "target-file", "exclude-file"})
)

// addToolFlags adds flags that are collected in the order of the command line, because the
// last value of a variable counts.
func (g *globals) addToolFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		usage := toolFlagUsage[name]
		value := toolFlag{options: &g.tool, name: name, boolean: !strings.Contains(usage, "`")}
		flag := cmd.Flags().VarPF(value, name, "", usage)
		if value.boolean {
			flag.NoOptDefVal, flag.DefValue = "true", "false"
		}
	}
}

// passDisabledFlags makes Boolean flags that were set to false override TF_CLI_ARGS.
func (g *globals) passDisabledFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if flag := cmd.Flag(name); flag.Changed && flag.Value.String() == "false" {
			g.tool = append(g.tool, "-"+name+"=false")
		}
	}
}

type toolFlag struct {
	options *tofu.Options
	name    string
	boolean bool
}

func (f toolFlag) Set(value string) error {
	if value == "" {
		return errEmptyFlag
	}
	option, err := tofu.ParseOptions("the command line", []string{"-" + f.name + "=" + value})
	*f.options = append(*f.options, option...)
	return err
}

func (f toolFlag) String() string { return "" }

func (f toolFlag) Type() string {
	if f.boolean {
		return "bool"
	}
	return "string"
}

// isColorless reports whether the tool's output to w must not have colours.
func (g *globals) isColorless(w io.Writer) bool {
	return !command.UsesColor(w) || g.tool.Enabled("-no-color", false)
}

// expandSingleDashes rewrites the tools' spelling of flags, such as -var-file=FILE, to two
// dashes. As in the tools, -chdir may precede the command.
func expandSingleDashes(root *cobra.Command, args []string) []string {
	args = slices.Clone(args)
	if len(args) > 1 && strings.HasPrefix(args[0], "-chdir=") {
		if cmd, rest, err := root.Find(args[1:]); err == nil && cmd != root {
			args = slices.Concat(strings.Fields(cmd.CommandPath())[1:], args[:1], rest)
		}
	}
	words := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") })
	if words < 0 {
		return args
	}
	cmd, _, err := root.Find(args[:words])
	if err != nil {
		return args
	}
	cmd.InitDefaultHelpFlag()
	for i := words; i < len(args) && args[i] != "--"; i++ {
		name, _, hasValue := strings.Cut(args[i], "=")
		flag := cmd.Flag(strings.TrimLeft(name, "-"))
		if len(name) == 2 {
			flag = cmd.Flags().ShorthandLookup(name[1:])
		}
		if !strings.HasPrefix(name, "-") {
			continue
		}
		// Add a dash to an unknown flag too, so that the error names the whole word, unless the word starts with a
		// shorthand flag, as in -Cdir.
		if len(name) > 2 && unicode.IsLetter(rune(name[1])) && (flag != nil || cmd.Flags().ShorthandLookup(name[1:2]) == nil) {
			args[i] = "-" + args[i]
		}
		if flag != nil && !hasValue && flag.NoOptDefVal == "" {
			i++ // skip the flag's value, which may start with a dash
		}
	}
	return args
}
