package tofu

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// This file builds the arguments and environment of every command of the tools.

// A release is the major and minor number of a version.
type release struct{ major, minor int }

// variablesSince holds the first release of each tool in which a command accepts -var and -var-file. Earlier releases reject
// the options, or evaluate no variables in that command. A command that is not listed for a tool never gets these options.
var variablesSince = map[string]map[string]release{
	"tofu": {
		"plan": {}, "import": {}, "apply": {1, 11},
		"init": {1, 8}, "show": {1, 8}, "providers schema": {1, 8}, "workspace select": {1, 8},
		"providers": {1, 8}, "state pull": {1, 8}, "state mv": {1, 8}, "state rm": {1, 8}, "state push": {1, 8},
		"force-unlock": {1, 8}, "console": {}, "test": {1, 6}, "validate": {1, 8}, "output": {1, 8}, "graph": {1, 8}, "get": {1, 8},
		"providers lock": {1, 8}, "providers mirror": {1, 8}, "state list": {1, 8}, "state show": {1, 8},
		"state replace-provider": {1, 8}, "taint": {1, 8}, "untaint": {1, 8}, "workspace list": {1, 8},
	},
	"terraform": {
		"plan": {}, "import": {}, "apply": {1, 10},
		"init": {1, 15}, "show": {1, 15}, "providers schema": {1, 15},
		"providers": {1, 15}, "state pull": {1, 15}, "state mv": {1, 15}, "state rm": {1, 15},
		"console": {}, "test": {1, 6}, "validate": {1, 15}, "graph": {1, 15}, "get": {1, 15}, "modules": {1, 15},
		"providers lock": {1, 15}, "providers mirror": {1, 15}, "state replace-provider": {1, 15}, "taint": {1, 15},
	},
}

// TakesVariables reports whether the session's tool accepts -var and -var-file for a command. For apply, the
// answer is about applying a saved plan.
func (s Session) TakesVariables(ctx context.Context, command string) (bool, error) {
	since, ok := variablesSince[s.tool.Name][command]
	if !ok || since == (release{}) {
		return ok, nil
	}
	version, err := s.CachedVersion(ctx)
	if err != nil {
		return false, err
	}
	var have release
	_, _ = fmt.Sscanf(version, "%d.%d", &have.major, &have.minor) // a version that cannot be parsed counts as old
	return have.major > since.major || have.major == since.major && have.minor >= since.minor, nil
}

// EnvironmentOptions returns the options that TF_CLI_ARGS and TF_CLI_ARGS_command add to a command. The plan
// and the apply of a destroy also get the options of the tool's destroy command.
func (s Session) EnvironmentOptions(command string) (Options, error) {
	if s.destroying && (command == "plan" || command == "apply") {
		return s.tool.EnvironmentOptions(command, "destroy")
	}
	return s.tool.EnvironmentOptions(command)
}

// Effective returns the options for a command from every source: the session's defaults,
// then TF_CLI_ARGS, then the session's options.
func (s Session) Effective(command string) (Options, error) {
	var fromEnvironment Options
	// Only init, plan, apply, import, state mv and state rm get the options of TF_CLI_ARGS. The other commands do not,
	// because only Assize reads their output.
	if slices.Contains(strings.Split("init,"+writers, ","), command) {
		var err error
		if fromEnvironment, err = s.EnvironmentOptions(command); err != nil {
			return nil, err
		}
	}
	return slices.Concat(s.defaults, fromEnvironment, s.options).Without(s.withheld...).Compact(), nil
}

// commandArguments returns the arguments for a command: its name, the session's options and variables that the
// command accepts, and then the caller's arguments in own.
func (s Session) commandArguments(ctx context.Context, command string, own ...string) ([]string, error) {
	effective, err := s.Effective(command)
	if err != nil {
		return nil, err
	}
	options := effective.filterByName(func(name string) bool {
		return slices.Contains(strings.Split(knownOptions[name].commands, ","), command)
	})
	if s.plain && command != "state pull" && !slices.Contains(options, "-no-color") {
		options = append(options, "-no-color")
	}
	variables := s.variables
	if command != "plan" && command != "apply" {
		// Also pass the variables from the environment's options, such as TF_CLI_ARGS_init=-var-file=backend.tfvars.
		variables = slices.Concat(effective.Of(Variables).Except(s.options).Except(variables), variables)
	}
	if len(variables) > 0 {
		if ok, err := s.TakesVariables(ctx, command); err != nil {
			return nil, err
		} else if ok {
			options = append(options, variables...)
		}
	}
	return slices.Concat(strings.Fields(command), options, own), nil
}

// runQuery runs a command and returns its JSON, which is parsed by Assize and not shown to the user.
func (s Session) runQuery(ctx context.Context, command string, own ...string) ([]byte, error) {
	out, err := s.runCaptured(ctx, command, own...)
	return skipWarnings(out), err
}

// runCaptured runs a command and returns all its output.
func (s Session) runCaptured(ctx context.Context, command string, own ...string) ([]byte, error) {
	args, err := s.commandArguments(ctx, command, own...)
	if err != nil {
		return nil, err
	}
	return s.captureOutput(ctx, args...)
}

// commandEnviron returns the tool's environment without TF_CLI_ARGS, whose options are
// already among the arguments.
func (t Tool) commandEnviron() []string {
	return slices.DeleteFunc(slices.Clone(t.Environ()), func(entry string) bool {
		return strings.HasPrefix(variableName(entry), argsVariable)
	})
}
