package tofu

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/symlink"
	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// This file plans against a private copy of the state, and turns the result into a plan for the real state. An apply
// starts from the state inside its plan file, after it has locked the real state and compared lineage and serial. So
// the tool itself writes Assize's edit of the state, and refuses to overwrite a concurrent change.

// backendRecordName is the file in the data directory in which init records the backend.
const backendRecordName = "terraform.tfstate"

// readBackendRecord returns the data directory's record of the initialised backend, and the record's backend
// object. Both are nil if the configuration has no backend.
func (s Session) readBackendRecord() (record, backend map[string]any, err error) {
	data, err := os.ReadFile(filepath.Join(s.DataDir(), backendRecordName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	if err != nil || decoder.Decode(&record) != nil || record["state_store"] != nil {
		return nil, nil, errors.New("the initialised backend cannot be read")
	}
	backend, _ = record["backend"].(map[string]any)
	return record, backend, nil
}

// usesCloud reports whether the stack may use the cloud or remote backend, where a write of the state can need
// the providers' schemas.
func (s Session) usesCloud() bool {
	_, backend, err := s.readBackendRecord()
	return err != nil || backend["type"] == "cloud" || backend["type"] == "remote"
}

// WithBackend returns a session that uses another backend, which it records in the new data directory dir. The record keeps the
// original hash, because the tools use a recorded backend for as long as the configuration's backend block has that hash.
func (s Session) WithBackend(dir, kind string, config map[string]any) (Session, error) {
	record, backend, err := s.readBackendRecord()
	if backend == nil {
		return Session{}, cmp.Or(err, errors.New("the stack has no backend"))
	}
	backend["type"], backend["config"] = kind, config
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, backendRecordName), []byte(jsonText(record)), 0o600)); err != nil {
		return Session{}, err
	}
	for _, name := range []string{"modules", "providers", stack.SelectionFile} {
		if target, _ := filepath.Abs(filepath.Join(s.DataDir(), name)); pathExists(target) {
			if err := symlink.Create(target, filepath.Join(dir, name)); err != nil {
				return Session{}, err
			}
		}
	}

	return s.WithEnv(stack.DataDirVariable + "=" + dir), nil
}

// Stage writes a private copy of a state into the directory dir. It returns the session and the arguments for
// a plan against that copy.
func (s Session) Stage(dir string, state []byte) (staged Session, args []string, err error) {
	_, backend, errBackend := s.readBackendRecord()
	workspace, errWorkspace := s.Workspace()
	if err := cmp.Or(errBackend, errWorkspace); err != nil {
		return Session{}, nil, err
	}
	states := filepath.Join(dir, "states")
	file := filepath.Join(states, filepath.Base(workspace), "terraform.tfstate")
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, state, 0o600)); err != nil {
		return Session{}, nil, err
	}
	// A stack without a backend needs only the -state option to use the copy of the state, and the plan file does not
	// store that option.
	if backend == nil {
		return s, []string{"-state=" + file}, nil
	}

	staged, err = s.WithBackend(filepath.Join(dir, "data"), "local", map[string]any{"path": file, "workspace_dir": states})
	return staged, nil, err
}

// Unstage turns a plan from [Session.Stage] into a plan for the real state. It gives the plan file the
// session's backend and a note, and passes the state that the apply starts from through editState.
func (s Session) Unstage(file string, note []byte, editState func([]byte) ([]byte, error)) error {
	entries, err := readArchive(file)
	if err != nil {
		return err
	}
	if unknown := findUnknownFormat(entries); unknown != "" {
		return s.unknownFormatError(unknown)
	}
	if entries[planEntry], err = s.restoreBackend(entries[planEntry]); err != nil {
		return err
	}
	edited, err := editState(entries[stateEntry])
	if err != nil {
		return err
	}

	if !bytes.Equal(edited, entries[stateEntry]) {
		entries[stateEntry], entries[plannedStateEntry] = edited, entries[stateEntry]
	}
	entries[noteEntry] = note
	delete(entries, schemasEntry)
	return writeArchive(file, entries)
}

func (s Session) unknownFormatError(part string) error {
	return problem.New(api.Invalid, "this version of %s writes a plan file with %s, which Assize cannot edit for a move", s.tool.Name, part).
		WithHint("upgrade Assize, set an earlier tool_version for the move, or use import and removed blocks")
}

// restoreBackend replaces the temporary local backend in a staged, encoded plan with the session's real backend.
func (s Session) restoreBackend(planned []byte) ([]byte, error) {
	_, backend, err := s.readBackendRecord()
	if backend == nil {
		return planned, err
	}
	staged, _ := providerrpc.Lookup(planned, backendField)
	if kind, _ := providerrpc.Lookup(staged, typeField); string(kind) != "local" {
		return nil, s.unknownFormatError("an unknown backend record")
	}
	return replaceBackend(planned, backend)
}
