// Package credentials stores login tokens in an owner-only file, and can also write
// them to the credentials file of OpenTofu and Terraform.
package credentials

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Saved is the content of the credentials file.
type Saved struct {
	Default string            `json:"default,omitempty"` // address of the server that was logged in to last
	Tokens  map[string]string `json:"tokens"`            // by address
}

// Path returns the file's path in the user's configuration directory.
func Path() (string, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", problem.New(api.Invalid, "cannot locate the credentials directory: %w", err).WithHint("set HOME")
	}
	return filepath.Join(dir, "assize", "credentials.json"), nil
}

// Read loads the file at path. A missing file yields an empty result.
func Read(path string) (Saved, error) {
	saved := Saved{Tokens: map[string]string{}}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return saved, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil {
		return Saved{}, readError(path, err)
	}
	if saved.Tokens == nil {
		saved.Tokens = map[string]string{}
	}
	return saved, nil
}

// readError omits the parser's message, which could quote a token.
func readError(path string, err error) error {
	var at *fs.PathError
	p := problem.New(api.Invalid, "cannot read %s", path).WithHint("fix or remove the file, then run assize login")
	if errors.As(err, &at) {
		p.Message += ": " + at.Err.Error()
	}
	return p
}

// Write stores the credentials in the file at path.
func Write(path string, saved Saved) error {
	return writeJSON(path, saved)
}

// writeJSON atomically writes JSON to path, readable only by the owner.
func writeJSON(path string, doc any) error {
	data, err := json.MarshalIndent(doc, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return writeError(path, err)
	}
	if err := atomicfile.Write(path, 0o600, append(data, '\n')); err != nil {
		return writeError(path, err)
	}
	return nil
}

func writeError(path string, err error) error {
	return problem.New(api.Invalid, "%s cannot be written: %w", path, err)
}
