package initdir

import (
	"fmt"
	"os"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// checkWorkspace refuses a directory that init has left in another workspace than the target's.
func (in *Initialiser) checkWorkspace(want stack.Target) error {
	got, err := in.work.Session().Workspace()
	if err != nil || got == want.Workspace {
		return err
	}
	if want.ChosenBy <= stack.BySelection && in.work.BackendSelects() {
		return nil
	}

	refusal := problem.New(api.Conflict, "%s: after init the tool uses the workspace %q, but the stack's is %q", in.work.Key(), got, want.Workspace)
	if want.ChosenBy > stack.ByProcess {
		return refusal.WithHint("set the workspace in only one place: the stack's settings or its %s variable", stack.WorkspaceVariable)
	}
	return refusal.WithHint("set workspace in the stack's .assize.yaml to the one that you mean")
}

// impliesDefault reports whether the stack uses the default workspace only because it has
// backend_config and no workspace setting.
func (in *Initialiser) impliesDefault() bool {
	return in.env.ConfiguredTarget(in.work.Mode).ChosenBy == stack.ByBackendConfig
}

// NewWorkspaceWarnings warns of a new workspace whose name comes from the stack's key, or from
// TF_WORKSPACE in a destroy, because no setting would catch a typo in that name. A workspace without
// a state counts as new, because the local backend creates the workspace silently during init.
func (in *Initialiser) NewWorkspaceWarnings(b api.Binding) []string {
	_, fromVariable := in.env.ExternalWorkspace()
	unchecked := in.work.Settings.WorkspaceFromKey() || (fromVariable && slices.Contains(b.Flags, "-destroy"))
	if !unchecked || (!in.createdWorkspace && b.State.Lineage != "") {
		return nil
	}
	return []string{fmt.Sprintf("the workspace %q is new; check its spelling", b.Workspace)}
}

// CheckImpliedWorkspace refuses to use the default workspace that backend_config implies if
// the tool, run without Assize, would use another workspace.
func (in *Initialiser) CheckImpliedWorkspace() error {
	if !in.impliesDefault() {
		return nil
	}
	bare := stack.ResolveTarget(stack.TargetFacts{Process: in.env.InheritedValue, Selection: func(string) string { return in.work.UsersSelection() }})
	name := bare.Named()
	source := stack.WorkspaceVariable
	undo := "unset " + stack.WorkspaceVariable
	if bare.ChosenBy == stack.BySelection {
		source = "the tool"
		undo = "run " + in.work.Session().UserCommand() + " workspace select default"
	}
	if name == "" || (bare.ChosenBy == stack.BySelection && in.work.Settings.Instance != "") {
		// A workspace that was selected in an instance's data directory is ignored, because the tool uses that
		// directory only when Assize runs it.
		return nil
	}
	return problem.New(api.Conflict, "%s: %s selects the workspace %q, but with backend_config and no workspace setting the stack uses default", in.work.Key(), source, name).
		WithHint("set workspace: %s in the stack's .assize.yaml, or %s", name, undo)
}

// keepSelection returns a function that selects the user's workspace again, after an init
// has switched to the default workspace that backend_config implies.
func (in *Initialiser) keepSelection() (restore func() error) {
	name := in.work.UsersSelection()
	return func() error {
		if name == "" || name == "default" || !in.impliesDefault() {
			return nil
		}
		return os.WriteFile(in.work.SelectionFile(), []byte(name), 0o644)
	}
}
