package runner

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// impliesDefault reports whether the workspace is default only because of backend_config.
func (s *Stack) impliesDefault() bool {
	return s.settings.Workspace == "" && s.selectedWorkspace() != ""
}

func (s *Stack) selectionFile() string { return filepath.Join(s.Session.DataDir(), "environment") }

// usersSelection returns the workspace that the user has selected with the tool, or "".
// An instance has its own data directory, and a cloud backend selects by itself.
func (s *Stack) usersSelection() string {
	if kind, _, _ := s.recordedBackend(); s.settings.Instance != "" || kind == "cloud" || kind == "remote" {
		return ""
	}
	data, _ := readRegular(s.selectionFile()) // there is none for the default workspace
	return strings.TrimSpace(string(data))
}

// ConfiguresWorkspace reports whether the settings select the stack's workspace.
func (s *Stack) ConfiguresWorkspace() bool {
	_, own := s.settings.Env[workspaceVariable]
	return own || s.selectedWorkspace() != ""
}

// ExternalWorkspace returns the stack's workspace if the user's TF_WORKSPACE or the tool's
// "workspace select" chooses it instead of the settings, and "" for the default one.
func (s *Stack) ExternalWorkspace() (name string, fromVariable bool) {
	if s.ConfiguresWorkspace() {
		return "", false
	}
	variable := s.Session.Tool.Getenv(workspaceVariable)
	name = cmp.Or(variable, s.usersSelection())
	if name == "default" {
		return "", false
	}
	return name, variable != ""
}

// newWorkspaceWarnings reports a new workspace that the stack's key names, or TF_WORKSPACE in a
// destroy, because no setting would catch a typo. The local backend creates it in init, without a state.
func (s *Stack) newWorkspaceWarnings(b api.Binding) []string {
	_, fromVariable := s.ExternalWorkspace()
	unchecked := s.settings.WorkspaceFromKey() || fromVariable && slices.Contains(b.Flags, "-destroy")
	if !unchecked || !s.createdWorkspace && b.State.Lineage != "" {
		return nil
	}
	return []string{fmt.Sprintf("the workspace %q is new; check its spelling", b.Workspace)}
}

// checkImpliedWorkspace refuses to use the default workspace where the bare tool would use another.
func (s *Stack) checkImpliedWorkspace() error {
	if !s.impliesDefault() {
		return nil
	}
	name, source, undo := tofu.Tool{Env: append([]string{}, s.process...)}.Getenv(workspaceVariable), workspaceVariable, "unset "+workspaceVariable
	if name == "" {
		name, source, undo = s.usersSelection(), "the tool", "run "+s.Session.UserCommand()+" workspace select default"
	}
	if name == "" || name == "default" {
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
