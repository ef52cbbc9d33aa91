package workdir

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// Backend returns the type and settings of the initialised backend.
func (w *Dir) Backend() (kind string, config map[string]any, err error) {
	var record struct {
		Backend *struct {
			Type   string
			Config map[string]any
		}
	}
	data, err := os.ReadFile(filepath.Join(w.Session().DataDir(), "terraform.tfstate"))
	if errors.Is(err, fs.ErrNotExist) {
		return "local", nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &record)
	}
	if err != nil { // the error is dropped, because it may quote a secret
		return "", nil, problem.New(api.Unavailable, "the backend configuration in %s cannot be read", w.Session().DataDir()).
			WithHint("%s init -reconfigure", w.Session().UserCommand())
	}
	if record.Backend == nil {
		return "local", nil, nil
	}
	return record.Backend.Type, record.Backend.Config, nil
}

// InitialisedState returns the address of the state that the tool now uses, or the zero
// value if the address cannot be determined.
func (w *Dir) InitialisedState() stack.State {
	kind, config, errBackend := w.Backend()
	workspace, errWorkspace := w.Session().Workspace()
	dir, errDir := filepath.Rel(w.Root, w.toolDir)
	if cmp.Or(errBackend, errWorkspace, errDir) != nil {
		return stack.State{}
	}
	return w.StateFromRoot(scan.StateOf(kind, config, workspace, filepath.ToSlash(dir), w.Tool().Getenv))
}

// StateFromRoot makes the path of a Terragrunt unit's local state relative to the root, as
// in the dependency graph. Units use absolute state paths, because they run in a cache.
func (w *Dir) StateFromRoot(state stack.State) stack.State {
	if rel, inside := strings.CutPrefix(state.ID, filepath.ToSlash(w.Root)+"/"); inside && w.IsUnit() && state.Type == "local" {
		state.ID = rel
	}
	return state
}

// PullState returns the stack's current state, whose secrets are in clear, and remembers its snapshot for [Dir.UpdatesState].
func (w *Dir) PullState(ctx context.Context) (tofu.Snapshot, []byte, error) {
	snapshot, raw, err := w.Session().Pull(ctx)
	if err == nil {
		w.pulled = &snapshot
	}
	return snapshot, raw, err
}

// UpdatesState reports whether applying a plan without changes would still update the state; see [tofu.UpdatesState].
// It compares with [Dir.LastPulled].
func (w *Dir) UpdatesState(ctx context.Context, saved []byte) (bool, error) {
	return tofu.UpdatesState(saved, func() (tofu.Snapshot, error) { return w.LastPulled(ctx) })
}

// LastPulled returns the result of the last [Dir.PullState], and pulls the state if there is none.
func (w *Dir) LastPulled(ctx context.Context) (tofu.Snapshot, error) {
	if w.pulled != nil {
		return *w.pulled, nil
	}
	snapshot, _, err := w.PullState(ctx)
	return snapshot, err
}

// stateReadTimeout limits reading the state after an interrupted apply. The user wants to exit, but also
// needs to know the result.
const stateReadTimeout = 30 * time.Second

// ReadState pulls the state of a session, even if ctx was cancelled by an interrupt of the previous command.
func (w *Dir) ReadState(ctx context.Context, session tofu.Session) (*api.State, []byte, error) {
	w.ReportStep("reading the state")
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stateReadTimeout)
	defer cancel()
	// A second Ctrl-C that forced the previous command to stop must not stop this read of the state too.
	snapshot, raw, err := session.WithoutForce().Pull(ctx)
	if err != nil {
		return nil, nil, err
	}
	return &snapshot.State, raw, nil
}

// UnlockCommand returns the shell command that releases a lock of this instance's state.
// id is "" if it is not known. The result is "" for a local state, whose lock ends with its holder.
func (w *Dir) UnlockCommand(id string) string {
	if kind, _, _ := w.Backend(); kind == "local" {
		return ""
	}
	return w.Session().CommandWithDirs() + " force-unlock " + cmp.Or(id, "LOCK_ID")
}

// BackendSelects reports whether init chooses the workspace from the backend's settings.
func (w *Dir) BackendSelects() bool {
	kind, _, _ := w.Backend()
	return kind == "cloud" || kind == "remote"
}

// OwnsDataDir reports whether Assize provides the data directory. Only the settings select a workspace in such a directory.
func (w *Dir) OwnsDataDir() bool {
	return w.Settings.Instance != "" && disk.IsInside(w.Home(), disk.RealPath(w.Session().DataDir()))
}

// SelectionFile returns the file in which the tool records the selected workspace.
func (w *Dir) SelectionFile() string {
	return filepath.Join(w.Session().DataDir(), stack.SelectionFile)
}

// UsersSelection returns the workspace that the user has selected with the tool, or "".
func (w *Dir) UsersSelection() string {
	if w.OwnsDataDir() || w.BackendSelects() {
		return ""
	}
	data, _ := disk.ReadRegular(w.SelectionFile()) // the default workspace has no such file
	return strings.TrimSpace(string(data))
}

// LocateReads returns the address of the state behind each read. It omits a read whose address cannot be determined.
func (w *Dir) LocateReads(reads []plan.StateRead) (states []stack.State) {
	dir, _ := filepath.Rel(w.Root, w.ToolDir()) // Rel cannot fail, because both paths are absolute
	dir = filepath.ToSlash(dir)
	for _, r := range reads {
		if state := scan.StateOf(r.Backend, r.Config, r.Workspace, dir, w.Tool().Getenv).Address(); state != (stack.State{}) && r.Backend != "" {
			states = append(states, w.StateFromRoot(state))
		}
	}
	return states
}
