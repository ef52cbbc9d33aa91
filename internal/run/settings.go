package run

import (
	"cmp"
	"encoding/json"
	"path"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The execution modes of a stack.
const (
	ModeLocal  = "local"
	ModeRemote = "remote"
	ModeAgent  = "agent"
)

// Settings are the stored settings of a stack that remote runs use. The keys are those
// of the Terraform Cloud API, except for "tool", "terraform-release", "local-chosen" and those about migration.
type Settings struct {
	ExecutionMode       string `json:"execution-mode,omitempty"` // "" means that the mode is inherited
	LocalChosen         bool   `json:"local-chosen,omitempty"`   // a user has chosen local mode, which is otherwise only the default
	AgentPool           string `json:"agent-pool-id,omitempty"`
	Tool                string `json:"tool,omitempty"` // tofu, terraform, or "" for either
	TerraformVersion    string `json:"terraform-version"`
	TerraformRelease    bool   `json:"terraform-release,omitempty"` // the version was set as a Terraform release, through the Terraform Cloud API
	VersionFromInit     bool   `json:"version-from-init,omitempty"` // the version is that of the CLI that created the stack
	WorkingDirectory    string `json:"working-directory"`
	SSHKey              string `json:"ssh-key-id,omitempty"`
	AutoApply           bool   `json:"auto-apply"`
	AutoApplyRunTrigger bool   `json:"auto-apply-run-trigger"`
	AllowDestroyPlan    bool   `json:"allow-destroy-plan"`
	AssessmentsEnabled  bool   `json:"assessments-enabled"`
	GlobalRemoteState   bool   `json:"global-remote-state"`
	ProjectRemoteState  bool   `json:"project-remote-state"`
	SpeculativeEnabled  bool   `json:"speculative-enabled"`
	QueueAllRuns        bool   `json:"queue-all-runs"`
	MigratedFrom        string `json:"migrated-from,omitempty"`     // the workspace that assize migrate copied
	MigrationPending    bool   `json:"migration-pending,omitempty"` // assize migrate has not finished copying the workspace, so runs are refused
}

// DefaultSettings returns the settings of a new stack.
func DefaultSettings() Settings {
	return Settings{TerraformVersion: "latest", AllowDestroyPlan: true, SpeculativeEnabled: true}
}

// ChooseMode sets the execution mode that a user has asked for.
func (s *Settings) ChooseMode(mode string) { s.ExecutionMode, s.LocalChosen = mode, mode == ModeLocal }

// Directory returns the working directory, relative to the configuration.
func (s Settings) Directory() string { return path.Clean(strings.TrimLeft(s.WorkingDirectory, "/")) }

// Admit returns an error if the stack does not accept the run.
func (s Settings) Admit(q Request) error {
	switch {
	case q.Destroy && !s.AllowDestroyPlan:
		return problem.New(api.Invalid, "the stack does not allow destroy plans").WithAction(problem.SetStack.For("STACK", "--allow-destroy"))
	case len(q.Replace) > 0 && (q.Destroy || q.RefreshOnly):
		return problem.New(api.Invalid, "a destroy or refresh-only run cannot replace resources").WithHint("use the normal planning mode, or name nothing to replace")
	case q.PlanOnly && q.Commit != "" && !s.SpeculativeEnabled:
		return problem.New(api.Invalid, "the stack does not allow speculative plans of commits").WithAction(problem.SetStack.For("STACK", "--speculative-plans"))
	case strings.HasPrefix(s.Directory()+"/", "../"):
		return problem.New(api.Invalid, "the working directory %q is outside the configuration", s.WorkingDirectory).
			WithAction(problem.SetStack.For("STACK", "--working-directory", "DIR"))
	}
	return q.Validate()
}

// AutoApplies reports whether the run is confirmed without asking.
func (s Settings) AutoApplies(q Request) bool {
	switch {
	case q.PlanOnly || q.SavePlan:
		return false
	case q.AutoApply != nil:
		return *q.AutoApply
	case q.Source == FromTrigger:
		return s.AutoApplyRunTrigger
	}
	return s.AutoApply
}

var versionPattern = lazy.Regexp(`^((=|!=|>|<|>=|<=|~>)? *\d+(\.\d+){0,2}(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)? *(, *|$))+$`)

// ValidateVersion accepts a tool version, a constraint or "latest".
func ValidateVersion(version string) error {
	if version != "latest" && (len(version) > 100 || !versionPattern().MatchString(version)) {
		return problem.New(api.Invalid, "invalid tool version (terraform-version) %.40q", version).WithHint("use a version or constraint, such as 1.11.4, ~> 1.11 or latest")
	}
	return nil
}

// Validate checks only the settings that differ from their previous values in was. A value that an earlier release
// accepted therefore never blocks a change to another setting.
func (s Settings) Validate(was Settings) error {
	if s.Tool != was.Tool && s.Tool != "" && s.Tool != "tofu" && s.Tool != "terraform" {
		return problem.New(api.Invalid, "invalid tool %.40q: must be tofu or terraform", s.Tool)
	}
	if s.ExecutionMode != was.ExecutionMode || s.AgentPool != was.AgentPool {
		if err := ValidateExecution(s.ExecutionMode, s.AgentPool); err != nil {
			return err
		}
	}
	if s.TerraformVersion != was.TerraformVersion {
		if err := ValidateVersion(s.TerraformVersion); err != nil {
			return err
		}
	}
	if s.WorkingDirectory == was.WorkingDirectory {
		return nil
	}
	return cmp.Or(ValidateText("working directory", s.WorkingDirectory), s.Admit(Request{}))
}

// ValidateExecution checks an execution mode and its agent pool. An empty mode means that the mode is inherited.
// Clients of the Terraform Cloud API match the text of the errors about the pool.
func ValidateExecution(mode, pool string) error {
	switch {
	case mode != "" && mode != ModeLocal && mode != ModeRemote && mode != ModeAgent:
		return problem.New(api.Invalid, "invalid execution mode %.40q: must be local, remote or agent", mode)
	case mode == ModeAgent && pool == "":
		return problem.New(api.Invalid, "an agent pool must be specified when using 'agent' execution mode").WithAction(problem.SetStack.For("STACK", "--agent-pool", "POOL"))
	case mode != ModeAgent && pool != "":
		return problem.New(api.Invalid, "an agent pool must not be specified unless using 'agent' execution mode")
	}
	return nil
}

// EditSettings changes the settings in a stack's JSON, and keeps its other keys.
func EditSettings(stored []byte, edit func(*Settings)) ([]byte, error) {
	s, all := DefaultSettings(), map[string]json.RawMessage{}
	if err := json.Unmarshal(stored, &s); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(stored, &all); err != nil {
		return nil, err
	}
	was := s
	edit(&s)
	if s.ExecutionMode == "" && was.ExecutionMode != "" {
		return nil, problem.New(api.Invalid, `invalid execution mode "": must be local, remote or agent`)
	}
	if s.ExecutionMode != was.ExecutionMode && s.ExecutionMode != ModeAgent && s.AgentPool == was.AgentPool {
		s.AgentPool = ""
	}
	s.TerraformRelease = s.TerraformRelease && s.TerraformVersion == was.TerraformVersion
	s.VersionFromInit = s.VersionFromInit && s.TerraformVersion == was.TerraformVersion
	// Remove the keys of the old settings from the JSON first. Some settings are omitted when empty, so their old
	// values would otherwise remain.
	old := map[string]json.RawMessage{}
	if err := was.mergeInto(old); err != nil {
		return nil, err
	}
	for key := range old {
		delete(all, key)
	}
	if err := s.mergeInto(all); err != nil {
		return nil, err
	}
	return json.Marshal(all)
}

func (s Settings) mergeInto(all map[string]json.RawMessage) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, &all)
}
