package runner

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
)

// inheritedValue returns a variable of this process.
func (s *Stack) inheritedValue(name string) string {
	return tofu.Tool{Env: append([]string{}, s.process...)}.Getenv(name) // a nil Env would mean the real environment
}

// configuredTarget returns the target from which the tool's environment is built.
func (s *Stack) configuredTarget(mode settings.Mode) stack.Target {
	facts := s.settings.TargetFacts(mode)
	facts.Process = s.inheritedValue
	if facts.Instance != "" {
		facts.InstanceDir = filepath.Join(s.homeDir(), "terraform")
	}
	return stack.ResolveTarget(facts)
}

// currentTarget returns the target after the choices that hooks, Terragrunt and a server have made so far.
func (s *Stack) currentTarget() stack.Target {
	facts := s.settings.TargetFacts(s.mode)
	facts.Instance = "" // the tool's environment already has an instance's data directory
	facts.Process = s.Session.Tool.Getenv
	delete(facts.Env, stack.DataDirVariable)
	facts.Selection = func(string) string { return s.usersSelection() }
	facts.UnitWorkspace = s.unitVariables()[workspaceVariable]
	return stack.ResolveTarget(facts)
}

// unitVariables returns the variables that Terragrunt has set.
func (s *Stack) unitVariables() map[string]string {
	if s.unit == nil || len(s.unit.env) == 0 {
		return nil
	}
	return tofu.Tool{Env: s.unit.env}.Matching(func(string) bool { return true })
}

// checkWorkspace refuses a directory that init has left in another workspace than the target's.
func (s *Stack) checkWorkspace(want stack.Target) error {
	got, err := s.Session.Workspace()
	if err != nil || got == want.Workspace {
		return err
	}
	if want.ChosenBy <= stack.BySelection && s.backendSelects() {
		return nil
	}

	refusal := problem.New(api.Conflict, "%s: after init the tool uses the workspace %q, but the stack's is %q", s.keyString(), got, want.Workspace)
	if want.ChosenBy > stack.ByProcess {
		return refusal.WithHint("set the workspace in only one place: the stack's settings or its %s variable", workspaceVariable)
	}
	return refusal.WithHint("set workspace in the stack's .assize.yaml to the one that you mean")
}

// ScanSettings returns the settings with which a scan of dir names states as the graph does.
func (s *Stack) ScanSettings(dir string) settings.Effective {
	e := s.settings
	e.Path = filepath.ToSlash(dir)
	e.Workspace = s.currentTarget().Named()
	e.Env = s.addressEnv()
	for name, value := range s.settings.Env {
		if _, resolved := e.Env[name]; !resolved {
			e.Env[name] = value
		}
	}
	return e
}

// addressEnv returns the variables that complete the addresses of states in the graph.
func (s *Stack) addressEnv() map[string]settings.PerMode {
	facts := s.settings.TargetFacts(settings.Plan)
	maps.Copy(facts.Env, s.unitVariables())
	if s.Revision == nil { // a server's graph is built without its variables
		facts.Process = s.inheritedValue
	}

	env := map[string]settings.PerMode{}
	for _, name := range scan.AddressVariables() {
		env[name] = settings.PerMode{Plan: new(facts.Getenv(name))}
	}
	return env
}

// impliesDefault reports whether the workspace is default only because of backend_config.
func (s *Stack) impliesDefault() bool {
	return s.configuredTarget(s.mode).ChosenBy == stack.ByBackendConfig
}

// backendSelects reports whether init chooses the workspace from the backend's settings.
func (s *Stack) backendSelects() bool {
	kind, _, _ := s.recordedBackend()
	return kind == "cloud" || kind == "remote"
}

// ownsDataDir reports whether Assize provides the data directory. Only the settings select a workspace there.
func (s *Stack) ownsDataDir() bool {
	return s.settings.Instance != "" && disk.IsInside(s.homeDir(), disk.RealPath(s.Session.DataDir()))
}

func (s *Stack) selectionFile() string {
	return filepath.Join(s.Session.DataDir(), stack.SelectionFile)
}

// usersSelection returns the workspace that the user has selected with the tool, or "".
func (s *Stack) usersSelection() string {
	if s.ownsDataDir() || s.backendSelects() {
		return ""
	}
	data, _ := disk.ReadRegular(s.selectionFile()) // there is none for the default workspace
	return strings.TrimSpace(string(data))
}

// ConfiguresWorkspace reports whether the settings select the stack's workspace.
func (s *Stack) ConfiguresWorkspace() bool {
	return s.configuredTarget(s.mode).ChosenBy > stack.ByProcess
}

// ExternalWorkspace returns the stack's workspace if the user's TF_WORKSPACE or the tool's
// "workspace select" chooses it instead of the settings, and "" for the default one.
func (s *Stack) ExternalWorkspace() (name string, fromVariable bool) {
	t := s.currentTarget()
	if t.ChosenBy > stack.ByProcess || t.Named() == "" {
		return "", false
	}
	return t.Workspace, t.ChosenBy == stack.ByProcess
}

// newWorkspaceWarnings reports a new workspace that the stack's key names, or TF_WORKSPACE in a
// destroy, because no setting would catch a typo. The local backend creates it in init, without a state.
func (s *Stack) newWorkspaceWarnings(b api.Binding) []string {
	_, fromVariable := s.ExternalWorkspace()
	unchecked := s.settings.WorkspaceFromKey() || (fromVariable && slices.Contains(b.Flags, "-destroy"))
	if !unchecked || (!s.createdWorkspace && b.State.Lineage != "") {
		return nil
	}
	return []string{fmt.Sprintf("the workspace %q is new; check its spelling", b.Workspace)}
}

// checkImpliedWorkspace refuses to use the default workspace where the bare tool would use another.
func (s *Stack) checkImpliedWorkspace() error {
	if !s.impliesDefault() {
		return nil
	}
	bare := stack.ResolveTarget(stack.TargetFacts{Process: s.inheritedValue, Selection: func(string) string { return s.usersSelection() }})
	name := bare.Named()
	source := workspaceVariable
	undo := "unset " + workspaceVariable
	if bare.ChosenBy == stack.BySelection {
		source = "the tool"
		undo = "run " + s.Session.UserCommand() + " workspace select default"
	}
	if name == "" || (bare.ChosenBy == stack.BySelection && s.settings.Instance != "") { // the bare tool has another data directory
		return nil
	}
	return problem.New(api.Conflict, "%s: %s selects the workspace %q, but with backend_config and no workspace setting the stack uses default", s.keyString(), source, name).
		WithHint("set workspace: %s in the stack's .assize.yaml, or %s", name, undo)
}

// keepSelection returns a function that restores the user's selection after an init for
// the implied default workspace.
func (s *Stack) keepSelection() (restore func() error) {
	name := s.usersSelection()
	return func() error {
		if name == "" || name == "default" || !s.impliesDefault() {
			return nil
		}
		return os.WriteFile(s.selectionFile(), []byte(name), 0o644)
	}
}
