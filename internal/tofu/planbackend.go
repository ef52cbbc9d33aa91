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
	backendField = 13 // the field of the plan that holds the backend

	typeField, configField, workspaceField = 1, 2, 3 // the fields within the backend

	msgpackField = 1 // the field of the backend's configuration that holds the encoded value
)

// UseCurrentLogin gives a plan file the settings of the initialised backend, whose address must be the same as
// the plan's. Otherwise the tools would apply the plan with the backend credentials that it was made with. A
// plan file that is encrypted or has an unknown format keeps those credentials.
func (s Session) UseCurrentLogin(file string) error {
	// Ignore the error, because init records no backend for a stack that has a state_store block.
	_, backend, _ := s.readBackendRecord()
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

// replaceBackend returns the encoded plan with its backend replaced by backend, a record from the data
// directory. The plan keeps its workspace.
func replaceBackend(planned []byte, backend map[string]any) (replaced []byte, _ error) {
	config, err := msgpack.Marshal(backend["config"]) // numbers become strings, which the tools convert back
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
