package stack

import (
	"cmp"
	"path/filepath"
)

// The tools' names for the workspace and the data directory.
const (
	WorkspaceVariable = "TF_WORKSPACE"
	DataDirVariable   = "TF_DATA_DIR"
	DefaultWorkspace  = "default"
	SelectionFile     = "environment"       // in the data directory: the result of "workspace select"
	BackendFile       = "terraform.tfstate" // in the data directory: the backend of the last init
)

// A Chooser is the source of a stack's workspace.
type Chooser int

// The sources of a workspace. A later one overrides an earlier one.
const (
	ByDefault       Chooser = iota
	BySelection             // the tool's "workspace select"
	ByProcess               // TF_WORKSPACE in the environment that Assize inherits
	ByBackendConfig         // backend_config implies the default workspace
	ByEnv                   // TF_WORKSPACE in the env setting
	BySetting               // the workspace setting
	ByUnit                  // TF_WORKSPACE in Terragrunt's extra_arguments
)

// A Target is the workspace and data directory in which the tool runs for a stack. Together with
// the backend's settings and [TargetFacts.Getenv], it decides the stack's [State].
type Target struct {
	Workspace string // never empty
	ChosenBy  Chooser
	// DataDir is absolute, or relative to the tool's working directory. It is "" if it would be
	// [TargetFacts.InstanceDir] and that is unknown.
	DataDir string
}

// TargetFacts are the inputs of [ResolveTarget]. Any of them may be zero.
type TargetFacts struct {
	Instance         string
	Workspace        string            // the workspace setting
	Env              map[string]string // the stack's env setting, for either plan or apply
	EnvHasWorkspace  bool              // the env setting has TF_WORKSPACE in any mode
	HasBackendConfig bool
	UnitWorkspace    string

	InstanceDir string                      // the data directory that Assize provides for an instance
	Process     func(name string) string    // returns an inherited variable
	Selection   func(dataDir string) string // returns the workspace that is selected in a data directory
}

// Getenv returns the value that the env setting or else the process gives a variable.
func (f TargetFacts) Getenv(name string) string {
	if value, set := f.Env[name]; set || f.Process == nil {
		return value
	}
	return f.Process(name)
}

// ResolveTarget applies the precedence rules for scans, runs and checks
// (docs/concepts/scan.md#state-addresses).
func ResolveTarget(f TargetFacts) Target {
	t := Target{DataDir: f.dataDir()}
	t.Workspace, t.ChosenBy = f.chooseWorkspace(t.DataDir)
	return t
}

func (f TargetFacts) dataDir() string {
	switch dir := f.Getenv(DataDirVariable); {
	case f.Instance == "":
		return cmp.Or(dir, ".terraform")
	case dir != "":
		return filepath.Join(dir, f.Instance)
	}
	return f.InstanceDir
}

func (f TargetFacts) chooseWorkspace(dataDir string) (string, Chooser) {
	switch {
	case f.UnitWorkspace != "":
		return f.UnitWorkspace, ByUnit
	case f.Workspace != "":
		return f.Workspace, BySetting
	case f.Env[WorkspaceVariable] != "":
		return f.Env[WorkspaceVariable], ByEnv
	case f.HasBackendConfig && !f.EnvHasWorkspace:
		// Use the default workspace, because an earlier "workspace select" may have been for another backend.
		return DefaultWorkspace, ByBackendConfig
	case f.Getenv(WorkspaceVariable) != "":
		return f.Getenv(WorkspaceVariable), ByProcess
	}

	if f.Selection != nil && dataDir != "" {
		if name := f.Selection(dataDir); name != "" {
			return name, BySelection
		}
	}
	return DefaultWorkspace, ByDefault
}

// Named returns the workspace's name. It returns "" for the default workspace, unless the repository asks for that
// workspace by name.
func (t Target) Named() string {
	if t.Workspace == DefaultWorkspace && t.ChosenBy < ByEnv {
		return ""
	}
	return t.Workspace
}

// Enforced returns the workspace if Assize must select it, and "" if the tool finds it by itself.
func (t Target) Enforced() string {
	if t.ChosenBy == BySetting || t.ChosenBy == ByBackendConfig {
		return t.Workspace
	}
	return ""
}
