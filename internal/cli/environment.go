package cli

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/strict"
)

// variables lists the environment variables that this version recognises.
var variables = []string{
	command.TokenVariable, ci.AcceptVariable, ci.StacksVariable, "ASSIZE_ARTIFACT_KEY", "ASSIZE_BACKEND_CONFIG", command.CAVariable, ci.TokenVariable, "ASSIZE_IMPORT_TOKEN", ci.MinutesVariable, ci.StartedVariable, ci.MaskedVariable, ci.SubjectVariable, command.OrganisationVariable, "ASSIZE_ORGANIZATION", ci.PlainVariable, ci.KeyVariable, "ASSIZE_PROVIDER_HOST", command.ServerURLVariable, "ASSIZE_TERRAFORM_BIN", "ASSIZE_TERRAGRUNT_BIN", "ASSIZE_TOFU_BIN", "ASSIZE_TOOL", "ASSIZE_TOOL_DOWNLOAD", "ASSIZE_TOOL_VERSION",
}

// serverVariables returns the environment variables that a server reads; docs/operations/server.md lists them.
func serverVariables() []string {
	names := []string{"ASSIZE_POSTGRES_BIN"}
	for _, s := range append((&daemon.Settings{}).Table(), (&daemon.AgentSettings{}).Table()...) {
		names = append(names, s.Variable)
	}
	return names
}

// hookVariables are the variables that Assize sets for hooks and checks. They may call assize, and should not be
// warned about them.
var hookVariables = []string{
	"ASSIZE_BRANCH", "ASSIZE_COMMENT", "ASSIZE_COMMIT", "ASSIZE_ENV", "ASSIZE_INSTANCE",
	"ASSIZE_PLAN_FILE", "ASSIZE_PLAN_JSON", "ASSIZE_REPORT", "ASSIZE_ROOT", "ASSIZE_RUN_ID", "ASSIZE_STACK", "ASSIZE_STACK_PATH",
}

// warnUnknown warns about unrecognised ASSIZE_ variables (docs/reference/configuration.md#precedence):
// a user who misspells ASSIZE_TOOL_VERSION would believe that a version is pinned. It ignores empty
// variables and never prints values.
func (g *globals) warnUnknown(environ []string) {
	var unknown []string
	known := slices.Concat(variables, hookVariables, serverVariables())
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		isCheckSecret := strings.HasPrefix(name, "ASSIZE_CHECK_") && strings.HasSuffix(name, "_SECRET")
		if value != "" && strings.HasPrefix(name, "ASSIZE_") && !isCheckSecret && !slices.Contains(known, name) {
			unknown = append(unknown, name+strict.Near(name, slices.Concat(variables, serverVariables())))
		}
	}
	if len(unknown) == 0 {
		return
	}
	slices.Sort(unknown)
	report.Problem(g.Err, "warning", "unknown environment variable "+strings.Join(unknown, ", ")+"; supported are "+strings.Join(variables, ", ")+", and those in `assize server --help`")
}
