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

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu"
)

// A localState is the file of a local backend, which the server stores between runs.
type localState struct {
	path   string
	before []byte
}

// attachState finds out where a repository stack keeps its state, and fetches the local
// state files that it needs (docs/concepts/execution.md#repository-stacks).
func (j *job) attachState() error {
	if err := j.fetchUpstreamStates(); err != nil {
		return err
	}
	kind, config, err := j.stack.Work.Backend()
	if err != nil {
		return err
	}
	workspace, err := j.stack.Session().Workspace()
	if err != nil {
		return err
	}
	switch named, _ := j.stack.Work.ServerStack(workspace); {
	case kind == "local":
		j.local.path = j.inTree(scan.StateOf(kind, config, workspace, j.dir, j.getenv).ID)
		j.local.before, err = j.fetchState(j.local.path, j.Stack)
	case kind == "http" || !strings.EqualFold(named.Host, j.server.url.Host):
		j.result.OwnBackend = true
	case !strings.EqualFold(named.Organisation+"/"+named.Name, j.Organisation+"/"+j.Stack):
		return fmt.Errorf("the backend names stack %s/%s, but the run belongs to %s/%s; correct the backend", named.Organisation, named.Name, j.Organisation, j.Stack)
	}
	return err
}

func (j *job) fetchUpstreamStates() error {
	for file, name := range j.Repository.LocalStates {
		if _, err := j.fetchState(file, name); err != nil {
			return err
		}
	}
	return nil
}

// fetchState writes a server stack's state to file. If there is none, a committed file stays.
func (j *job) fetchState(file, stack string) (state fileBuffer, err error) {
	if !filepath.IsLocal(file) {
		return nil, errors.New("a local state file is outside the repository; use a relative path or another backend")
	}
	state, err = j.downloadState(stack)
	if err == nil {
		err = j.tree.MkdirAll(path.Dir(file), 0o755)
	}
	if err == nil && len(state) > 0 {
		err = j.tree.WriteFile(file, state, 0o600)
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

// storeLocalState saves the file that an apply wrote, or else quarantines it.
func (j *job) storeLocalState() error {
	if j.local.path == "" {
		return nil
	}
	state, err := readFile(j.tree, j.local.path)
	if (err == nil || errors.Is(err, fs.ErrNotExist)) && bytes.Equal(state, j.local.before) {
		return nil
	}
	if err == nil {
		err = j.server.doWithRetry(request{route: "POST /state/", name: j.Organisation + "/" + j.Stack, token: j.server.toolToken, body: newSection(state)})
		if err == nil {
			return nil
		}
		err = errors.Join(err, j.uploadFile(run.FileEmergency, state))
	}
	return fmt.Errorf("cannot store the state: %w", err)
}

// backUpState sends a state to the server before a move changes it, unless the server has its versions.
func (j *job) backUpState(state []byte) error {
	if !j.result.OwnBackend {
		return nil
	}
	return j.uploadFile(run.FileBackup, state)
}

// initRepository initialises a repository stack and records the state that the plan starts from.
func (j *job) initRepository(ctx context.Context) error {
	if err := j.stack.Init.Run(ctx); err != nil {
		if e, ok := errors.AsType[*problem.Error](err); ok && errors.Is(err, tofu.ErrMigration) {
			e.Hint = `init wants to migrate a committed state file: for local state, remove the backend "local" block and list the directory in stacks.include; ` +
				"for another backend, migrate the state in a clone and remove the file from Git"
		}
		return err
	}
	if err := j.checkCommittedData(); err != nil {
		return err
	}
	if err := j.attachState(); err != nil {
		return err
	}
	state, raw, err := j.stack.Work.PullState(ctx)
	j.addStateSecrets(raw)
	if err != nil {
		return err
	}
	// Init ran before the state was fetched and its workspace selected.
	locked, _ := readFile(j.tree, path.Join(j.dir, lockFile))
	if slices.ContainsFunc(state.Providers, func(source string) bool { return !bytes.Contains(locked, []byte(`"`+source+`"`)) }) {
		err = j.stack.Session().Init(ctx)
	}
	if err != nil || !j.result.OwnBackend {
		return err
	}
	return j.writeJSON(stateFile, state.Digest)
}

// verifyState refuses a plan whose own backend has another state now. The server checks
// the states that it stores.
func (j *job) verifyState(ctx context.Context) error {
	if j.Repository == nil {
		return nil
	}
	if err := j.attachState(); err != nil || j.local.path != "" {
		j.addStateSecrets(j.local.before)
		return err
	}
	state, raw, err := j.stack.Work.PullState(ctx)
	j.addStateSecrets(raw)
	if err == nil && j.result.OwnBackend && state.Digest != j.plannedState {
		return errors.New("the state has changed since the plan was made; start a new run")
	}
	return err
}
