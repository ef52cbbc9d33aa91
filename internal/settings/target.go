package settings

import (
	"strings"

	"github.com/assize-iac/assize/internal/stack"
)

// TargetFacts returns the settings that decide the stack's target in a mode. A caller on the
// machine that runs the tool adds the other facts.
func (e Effective) TargetFacts(mode Mode) stack.TargetFacts {
	_, hasWorkspace := e.Env[stack.WorkspaceVariable]
	return stack.TargetFacts{
		Instance: e.Instance, Workspace: e.Workspace, Env: e.EnvFor(mode),
		EnvHasWorkspace: hasWorkspace, HasBackendConfig: len(e.BackendConfig) > 0,
	}
}

// ExtraBackendConfig returns the entries of ASSIZE_BACKEND_CONFIG.
func ExtraBackendConfig(getenv func(string) string) (entries []string) {
	for entry := range strings.SplitSeq(getenv("ASSIZE_BACKEND_CONFIG"), ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}
