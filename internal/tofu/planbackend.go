package tofu

import (
	"archive/zip"
	"errors"
	"fmt"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// The fields of an encoded plan that hold its backend.
const (
	backendField = 13 // of the plan

	typeField, configField, workspaceField = 1, 2, 3 // of the backend

	msgpackField = 1 // of its configuration
)

// UseCurrentLogin gives a plan file the settings of the initialised backend, which must have the plan's
// address. The tools would use the login that the plan was made with. A file that is encrypted or
// has an unknown format keeps that login.
func (s Session) UseCurrentLogin(file string) error {
	_, backend, _ := s.readBackendRecord() // a state store has no such record
	if backend == nil || backend["type"] == "local" || s.usesCloud() {
		return nil
	}
	entries, err := readArchive(file)
	if errors.Is(err, zip.ErrFormat) {
		return nil
	} else if err != nil {
		return err
	}

	stored, _ := providerrpc.Lookup(entries[planEntry], backendField)
	kind, _ := providerrpc.Lookup(stored, typeField)
	value, _ := providerrpc.Lookup(stored, configField)
	encoded, _ := providerrpc.Lookup(value, msgpackField)
	var config map[string]any
	isKnownFormat := backend["type"] == string(kind) && msgpack.Unmarshal(encoded, &config) == nil
	if !isKnownFormat || jsonText(config) == jsonText(backend["config"]) {
		return nil
	}

	if entries[planEntry], err = replaceBackend(entries[planEntry], backend); err != nil {
		return err
	}
	return writeArchive(file, entries)
}

// replaceBackend returns an encoded plan with a recorded backend, in the plan's workspace.
func replaceBackend(planned []byte, backend map[string]any) (replaced []byte, _ error) {
	config, err := msgpack.Marshal(backend["config"]) // numbers become strings, which the tools accept for them
	if err != nil {
		return nil, err
	}

	stored, _ := providerrpc.Lookup(planned, backendField)
	workspace, _ := providerrpc.Lookup(stored, workspaceField)
	real := providerrpc.AppendField(nil, typeField, fmt.Append(nil, backend["type"]))
	real = providerrpc.AppendField(real, configField, providerrpc.AppendField(nil, msgpackField, config))
	real = providerrpc.AppendField(real, workspaceField, workspace)

	fields, err := providerrpc.Fields(planned)
	for _, f := range fields {
		if f.Number != backendField {
			replaced = append(replaced, f.Encoded...)
		}
	}
	return providerrpc.AppendField(replaced, backendField, real), err
}
