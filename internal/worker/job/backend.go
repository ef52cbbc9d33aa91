package job

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// A localState is the file of a local backend, which the server stores between runs.
type localState struct {
	path     string
	before   []byte
	uploaded stateStamp // of the last snapshot that was uploaded during the apply
}

// attachState finds out where a repository stack keeps its state, and fetches the local
// state files that it needs (docs/concepts/execution.md#repository-stacks).
func (w *stackWorkspace) attachState() error {
	if err := w.fetchUpstreamStates(); err != nil {
		return err
	}
	kind, config, err := w.stack.Work.Backend()
	if err != nil {
		return err
	}
	workspace, err := w.stack.Session().Workspace()
	if err != nil {
		return err
	}
	switch named, _ := w.stack.Work.ServerStack(workspace); {
	case kind == "local":
		w.local.path = w.inTree(scan.StateOf(kind, config, workspace, w.dir, w.getenv).ID)
		w.local.before, err = w.fetchState(w.local.path, w.Stack)
	case kind == "http" || !strings.EqualFold(named.Host, w.server.url.Host):
		w.result.OwnBackend = true
	case !strings.EqualFold(named.Organisation+"/"+named.Name, w.Organisation+"/"+w.Stack):
		return fmt.Errorf("the backend names stack %s/%s, but the run belongs to %s/%s; correct the backend", named.Organisation, named.Name, w.Organisation, w.Stack)
	}
	return err
}

func (w *stackWorkspace) fetchUpstreamStates() error {
	for file, name := range w.Repository.LocalStates {
		if _, err := w.fetchState(file, name); err != nil {
			return err
		}
	}
	return nil
}

// fetchState downloads the state that the server stores for a stack, and writes it to file. If the server has no state,
// a state file that was committed to Git is left in place.
func (w *stackWorkspace) fetchState(file, stack string) (state fileBuffer, err error) {
	if !filepath.IsLocal(file) {
		return nil, errors.New("a local state file is outside the repository; use a relative path or another backend")
	}
	state, err = w.downloadState(stack)
	if err == nil {
		err = w.tree.MkdirAll(path.Dir(file), 0o755)
	}
	if err == nil && len(state) > 0 {
		err = w.tree.WriteFile(file, state, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot fetch the state of stack %s: %w", stack, err)
	}
	return state, nil
}

func (j *job) downloadState(stack string) (state fileBuffer, err error) {
	err = j.server.doWithRetry(request{route: "GET /state/", name: j.Organisation + "/" + stack, token: j.server.toolToken, receive: func(r io.Reader) error {
		state = nil
		_, err := io.Copy(&state, r)
		return err
	}})
	return state, err
}

// storeLocalState uploads the local backend's state file that an apply wrote. If the server does not accept it as the
// stack's state, the file is uploaded as the run's emergency state instead.
func (ph *applyPhase) storeLocalState() error {
	if ph.local.path == "" {
		return nil
	}
	state, err := readFile(ph.tree, ph.local.path)
	if (err == nil || errors.Is(err, fs.ErrNotExist)) && bytes.Equal(state, ph.local.before) {
		return nil
	}
	// An encrypted state differs each time that it is written, and the server would refuse the same serial again.
	if ph.local.uploaded.Encryption != "" && readStamp(state) == ph.local.uploaded {
		return nil
	}
	if err == nil {
		if err = ph.postState(state); err == nil {
			return nil
		}
		err = errors.Join(err, ph.uploadFile(run.FileEmergency, state))
	}
	return fmt.Errorf("cannot store the state: %w", err)
}

func (ph *applyPhase) postState(state []byte) error {
	return ph.server.doWithRetry(request{route: "POST /state/", name: ph.Organisation + "/" + ph.Stack, token: ph.server.toolToken, body: newSection(state)})
}

// backUpState uploads a copy of a state before objects are moved into or out of it. A state that the server stores needs
// no backup, because the server keeps its earlier versions.
func (w *stackWorkspace) backUpState(state []byte) error {
	if !w.result.OwnBackend {
		return nil
	}
	return w.uploadFile(run.FileBackup, state)
}

// initRepository initialises a repository stack and records the state that the plan starts from.
func (ph *planPhase) initRepository(ctx context.Context) error {
	if err := ph.withProviders(func() error { return ph.stack.Init.Run(ctx) }); err != nil {
		if e, ok := errors.AsType[*problem.Error](err); ok && errors.Is(err, tofu.ErrMigration) {
			e.Hint = `init wants to migrate a committed state file: for local state, remove the backend "local" block and list the directory in stacks.include; ` +
				"for another backend, migrate the state in a clone and remove the file from Git"
		}
		return err
	}
	if err := ph.checkCommittedData(); err != nil {
		return err
	}
	if err := ph.attachState(); err != nil {
		return err
	}
	state, raw, err := ph.stack.Work.PullState(ctx)
	ph.addStateSecrets(raw)
	if err != nil {
		return err
	}
	// Init ran before the state was fetched and its workspace selected, so it may have missed
	// providers that only the state needs.
	locked, _ := readFile(ph.tree, path.Join(ph.dir, lockFile))
	if slices.ContainsFunc(state.Providers, func(source string) bool { return !bytes.Contains(locked, []byte(`"`+source+`"`)) }) {
		err = ph.stack.Session().Init(ctx)
	}
	if err != nil || !ph.result.OwnBackend {
		return err
	}
	return ph.writeJSON(stateFile, state.Digest)
}

// verifyState refuses a plan if the state in the stack's own backend has changed since the plan was made. If the server
// stores the state, the server makes this check.
func (ph *applyPhase) verifyState(ctx context.Context) error {
	if ph.Repository == nil {
		return nil
	}
	if err := ph.attachState(); err != nil || ph.local.path != "" {
		ph.addStateSecrets(ph.local.before)
		return err
	}
	state, raw, err := ph.stack.Work.PullState(ctx)
	ph.addStateSecrets(raw)
	if err == nil && ph.result.OwnBackend && state.Digest != ph.plannedState {
		return errors.New("the state has changed since the plan was made; start a new run")
	}
	return err
}
