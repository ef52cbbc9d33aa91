package tofu

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A CommandLine is a command that the user runs through Assize: a subcommand of the tool, or any other program
// (docs/reference/rollouts.md#run-any-command).
type CommandLine struct {
	Program    string // "" if the line starts with a subcommand
	Args       []string
	Subcommand string // "" for another program
}

var (
	// applyingCommands are the subcommands that are refused, because they would change resources or outputs without
	// Assize's policy checks and approval.
	applyingCommands   = []string{"apply", "destroy", "refresh"}
	standaloneCommands = []string{"fmt", "init", "login", "logout", "metadata", "version"}
	otherCommands      = []string{"console", "force-unlock", "get", "graph", "import", "modules", "output", "plan",
		"providers", "show", "state", "taint", "test", "untaint", "validate", "workspace"}
)

// ParseCommandLine parses a user's command, which must have at least one word. It refuses the subcommands that apply changes.
func ParseCommandLine(words []string) (CommandLine, error) {
	c := CommandLine{Program: words[0], Args: words[1:]}
	if slices.Contains(slices.Concat(applyingCommands, standaloneCommands, otherCommands), c.Program) {
		c.Program, c.Args = "", words
	} else if name := c.ToolName(); name == "" {
		return c, nil
	}

	c.Subcommand = "version" // without a subcommand, the tool prints its version or its help, and neither needs init
	if i := slices.IndexFunc(c.Args, func(word string) bool { return !strings.HasPrefix(word, "-") }); i >= 0 {
		c.Subcommand = c.Args[i]
	}
	if slices.Contains(applyingCommands, c.Subcommand) {
		return c, problem.New(api.Refused, "the tool's %s would bypass the policies and the saved plan", c.Subcommand).
			WithHint("run assize plan, with --destroy or --refresh-only if needed, then assize apply")
	}
	if slices.ContainsFunc(c.Args, func(word string) bool { return strings.HasPrefix(word, "-chdir=") }) {
		return c, problem.New(api.Invalid, "-chdir would give another directory this stack's settings").WithHint("name that stack before --")
	}
	return c, nil
}

// ToolName returns the tool that the line names, or "".
func (c CommandLine) ToolName() string {
	if name := strings.TrimSuffix(filepath.Base(c.Program), ".exe"); variablesSince[name] != nil {
		return name
	}
	return ""
}

// NeedsInit reports whether the command may need an initialised directory.
func (c CommandLine) NeedsInit() bool { return !slices.Contains(standaloneCommands, c.Subcommand) }

// UserEnviron returns an environment in which each command of the tool gets the session's options and variables,
// even if a script runs it. The environment gives apply, destroy and refresh an unknown option, so that they fail.
func (s Session) UserEnviron(ctx context.Context, initFlags []string) ([]string, error) {
	session, env := s, s.tool.commandEnviron()
	session.plain = false
	for _, command := range slices.Sorted(maps.Keys(variablesSince[s.tool.Name])) {
		if command == "apply" {
			continue
		}
		args, err := session.commandArguments(ctx, command)
		if err != nil {
			return nil, err
		}
		if command == "init" {
			args = append(args, initFlags...)
		}
		if options := Options(args[len(strings.Fields(command)):]); len(options) > 0 {
			env = append(env, argsVariableOf(command)+"="+options.Quote())
		}
	}

	// Pass on the user's TF_CLI_ARGS_command variables unparsed, except for the commands whose options Assize has already read.
	for name, value := range s.tool.Matching(func(name string) bool { return strings.HasPrefix(name, argsVariable+"_") }) {
		if !slices.ContainsFunc(strings.Split("init,"+writers, ","), func(command string) bool { return argsVariableOf(command) == name }) {
			env = append(env, name+"="+Tool{Env: env}.Getenv(name)+" "+value)
		}
	}
	for _, command := range applyingCommands {
		env = append(env, argsVariableOf(command)+"=-use-assize-apply-instead")
	}
	return env, nil
}

func argsVariableOf(command string) string {
	return argsVariable + "_" + strings.NewReplacer(" ", "_", "-", "_").Replace(command)
}
