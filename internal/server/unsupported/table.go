package unsupported

import (
	"slices"
	"strings"
)

const (
	noVCS          = "use assize repo connect for VCS integration"
	notLinked      = "the repository is not connected, or the stored link has not been activated; see assize repo links"
	noAutoDestroy  = "nothing is destroyed automatically"
	noSentinel     = "Sentinel is not supported"
	sentinelBlocks = "Sentinel is never evaluated, so a mandatory policy blocks remote runs"
	noRunTasks     = "run tasks are not supported"
)

var table = slices.Concat(
	settingsFor("organizations", noVCS, "aggregated-commit-status-enabled", "send-passing-statuses-for-untriggered-speculative-plans",
		"speculative-plan-management-enabled=false", "registry-monorepo-support-enabled"),
	settingsFor("organizations", "require a second factor at your identity provider", "collaborator-auth-policy=two_factor_mandatory"),
	settingsFor("organizations", "set a server-wide maximum with assize token max-lifetime", "max-ttl-enabled"),
	settingsFor("organizations", "all organisations use the server's encryption keys", "enforce-hyok"),
	settingsFor("organizations", "costs are not estimated", "cost-estimation-enabled"),
	settingsFor("organizations", "HCP Terraform Stacks are not supported", "stacks-enabled"),

	settingsFor("projects", noAutoDestroy, "auto-destroy-activity-duration"),

	settingsFor("unlinked workspaces", notLinked, "vcs-repo"),
	settingsFor("workspaces", noAutoDestroy, "auto-destroy-at", "auto-destroy-activity-duration", "inherits-project-auto-destroy"),
	settingsFor("workspaces", "migrate with assize state import", "migration-environment"),
	settingsFor("runs", "set the TF_LOG environment variable on the stack", "debugging-mode"),

	settingsFor("teams", "organisation readers see every team, though a secret one is protected from changes", "visibility=secret"),
	settingsFor("teams", "a team's tokens require manage-teams", "allow-member-token-management"),
	settingsFor("teams", "policy-overrides on a workspace or project suffices", "organization-access.delegate-policy-overrides"),
	settingsFor("teams", noRunTasks, "organization-access.manage-run-tasks"),
	settingsFor("teams", "there is no provider registry", "organization-access.manage-providers"),

	settingsFor("team-workspaces", noSentinel, "sentinel-mocks=read"),
	settingsFor("team-workspaces", noRunTasks, "run-tasks"),
	settingsFor("team-projects", noSentinel, "workspace-access.sentinel-mocks=read"),
	settingsFor("team-projects", noRunTasks, "workspace-access.run-tasks"),

	settingsFor("notification-configurations", "these events never occur",
		"triggers=assessment:check_failure|workspace:auto_destroy_reminder|workspace:auto_destroy_run_results|change_request:created"),
	settingsFor("notification-configurations", "subscribe to a workspace or project", "subscribable=teams"),

	settingsFor("policies", sentinelBlocks, "kind=sentinel"),
	settingsFor("policy-sets", sentinelBlocks, "kind=sentinel"),
	settingsFor("policy-sets", "policies run on the built-in OPA", "policy-tool-version", "agent-enabled"),
	settingsFor("unlinked policy-sets", notLinked, "vcs-repo"),
	settingsFor("vars", noSentinel, "category=policy-set"),

	settingsFor("registry-modules", "only private modules are served", "registry-name=public"),
	settingsFor("registry-modules", "no-code provisioning is not supported", "no-code"),
	settingsFor("registry-modules", "tests do not run on the server", "test-config.tests-enabled"),
	settingsFor("unlinked registry-modules", notLinked, "vcs-repo"),
	settingsFor("oauth-clients", "repositories are read with the credentials of assize forge add", ""),
)

// settingsFor returns one Setting for each attribute, written as NAME or NAME=VALUE|VALUE.
func settingsFor(resource, reason string, attributes ...string) []Setting {
	var all []Setting
	for _, attribute := range attributes {
		name, values, limited := strings.Cut(attribute, "=")
		s := Setting{Resource: resource, Attribute: name, Reason: reason}
		if limited {
			s.Values = strings.Split(values, "|")
		}
		all = append(all, s)
	}
	return all
}
