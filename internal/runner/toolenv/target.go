package toolenv

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// ConfiguredTarget returns the workspace and data directory that the settings and the
// process's environment select in a mode. The tool's environment is built from them.
func (l *Layers) ConfiguredTarget(mode settings.Mode) stack.Target {
	facts := l.work.Settings.TargetFacts(mode)
	facts.Process = l.InheritedValue
	if facts.Instance != "" {
		facts.InstanceDir = filepath.Join(l.work.Home(), "terraform")
	}
	return stack.ResolveTarget(facts)
}

// CurrentTarget returns the workspace and data directory that the tool would use now, after
// any choices by hooks, Terragrunt or a server.
func (l *Layers) CurrentTarget() stack.Target {
	facts := l.work.Settings.TargetFacts(l.work.Mode)
	facts.Instance = "" // The instance is left out, because the tool's environment already names the instance's data directory.
	facts.Process = l.tool().Getenv
	delete(facts.Env, stack.DataDirVariable)
	facts.Selection = func(string) string { return l.work.UsersSelection() }
	facts.UnitWorkspace = l.unitVariables()[stack.WorkspaceVariable]
	return stack.ResolveTarget(facts)
}

// ScanSettings returns the settings for scanning the configuration in dir. With them, the
// scan gives each state the same address as the dependency graph does.
func (l *Layers) ScanSettings(dir string) settings.Effective {
	e := l.work.Settings
	e.Path = filepath.ToSlash(dir)
	e.Workspace = l.CurrentTarget().Named()
	e.Env = l.AddressEnv()
	for name, value := range l.work.Settings.Env {
		if _, resolved := e.Env[name]; !resolved {
			e.Env[name] = value
		}
	}
	return e
}

// AddressEnv returns the environment variables that are part of a state's address, such as
// TF_HTTP_ADDRESS, with the values that the dependency graph uses.
func (l *Layers) AddressEnv() map[string]settings.PerMode {
	facts := l.work.Settings.TargetFacts(settings.Plan)
	maps.Copy(facts.Env, l.unitVariables())
	if l.work.Revision == nil { // only in a checkout: a server builds its graph without a run's environment
		facts.Process = l.InheritedValue
	}

	env := map[string]settings.PerMode{}
	for _, name := range scan.AddressVariables() {
		env[name] = settings.PerMode{Plan: new(facts.Getenv(name))}
	}
	return env
}

// ConfiguresWorkspace reports whether the settings select the stack's workspace.
func (l *Layers) ConfiguresWorkspace() bool {
	return l.ConfiguredTarget(l.work.Mode).ChosenBy > stack.ByProcess
}

// ExternalWorkspace returns the stack's workspace if the user's TF_WORKSPACE or the tool's "workspace select"
// has chosen it. It returns "" if the settings choose the workspace, or if it is the default workspace.
func (l *Layers) ExternalWorkspace() (name string, fromVariable bool) {
	t := l.CurrentTarget()
	if t.ChosenBy > stack.ByProcess || t.Named() == "" {
		return "", false
	}
	return t.Workspace, t.ChosenBy == stack.ByProcess
}

// steering lists the environment variables that can change a backend's state location
// regardless of its settings. A name that ends in * is a prefix. Credentials are not listed,
// because a pipeline's plan and apply jobs have different credentials.
var steering = []string{
	"TF_HTTP_ADDRESS", "TF_HTTP_LOCK_ADDRESS", "TF_HTTP_UNLOCK_ADDRESS", "TF_CLOUD_*",
	"AWS_PROFILE", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL*",
	"PG_CONN_STR", "PG_SCHEMA_NAME", "PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGSERVICE", "CONSUL_HTTP_ADDR",
	"ARM_SUBSCRIPTION_ID", "ARM_TENANT_ID", "ARM_ENVIRONMENT",
	"KUBE_HOST", "KUBE_CTX", "KUBE_CTX_CLUSTER", "KUBE_NAMESPACE", "KUBE_CONFIG_PATH", "KUBE_CONFIG_PATHS",
}

// SteersBackend reports whether an environment variable can change a state's location.
func SteersBackend(name string) bool { return MatchesVariable(steering, name) }

// MatchesVariable reports whether the name of an environment variable matches one of the
// patterns. A pattern that ends in * is a prefix.
func MatchesVariable(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(s string) bool {
		if prefix, ok := strings.CutSuffix(s, "*"); ok {
			return strings.HasPrefix(name, prefix)
		}
		return name == s
	})
}
