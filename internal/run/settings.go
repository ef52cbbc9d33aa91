package run

import (
	"path"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// The execution modes of a stack.
const (
	ModeLocal  = "local"
	ModeRemote = "remote"
	ModeAgent  = "agent"
)

// Settings are the stored settings of a stack that remote runs use. The keys are those
// of the Terraform Cloud API, except for "tool".
type Settings struct {
	ExecutionMode       string `json:"execution-mode,omitempty"` // "" inherits
	Tool                string `json:"tool,omitempty"`           // tofu, terraform, or "" for either
	TerraformVersion    string `json:"terraform-version"`
	WorkingDirectory    string `json:"working-directory"`
	SSHKey              string `json:"ssh-key-id,omitempty"`
	AutoApply           bool   `json:"auto-apply"`
	AutoApplyRunTrigger bool   `json:"auto-apply-run-trigger"`
	AllowDestroyPlan    bool   `json:"allow-destroy-plan"`
	AssessmentsEnabled  bool   `json:"assessments-enabled"`
	GlobalRemoteState   bool   `json:"global-remote-state"`
	ProjectRemoteState  bool   `json:"project-remote-state"`
	SpeculativeEnabled  bool   `json:"speculative-enabled"`
}

// DefaultSettings returns the settings of a new stack.
func DefaultSettings() Settings {
	return Settings{TerraformVersion: "latest", AllowDestroyPlan: true, SpeculativeEnabled: true}
}

// Directory returns the working directory, relative to the configuration.
func (s Settings) Directory() string { return path.Clean(strings.TrimLeft(s.WorkingDirectory, "/")) }

// Admit returns an error if the stack does not accept the run.
func (s Settings) Admit(q Request) error {
	switch {
	case q.Destroy && !s.AllowDestroyPlan:
		return problem.New(api.Invalid, "the stack does not allow destroy plans").WithHint("assize stack set STACK --allow-destroy")
	case q.PlanOnly && q.Commit != "" && !s.SpeculativeEnabled:
		return problem.New(api.Invalid, "the stack does not allow speculative plans of commits").WithHint("set its speculative-enabled attribute")
	case strings.HasPrefix(s.Directory()+"/", "../"):
		return problem.New(api.Invalid, "the working directory %q is outside the configuration", s.WorkingDirectory).
			WithHint("assize stack set STACK --working-directory DIR")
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
