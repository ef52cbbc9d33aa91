package repo

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/support/atomicfile"
)

// WriteFile atomically writes a world-readable file, because a partial policy would be more
// permissive. A link is replaced rather than followed, so that a checkout cannot choose the file to
// overwrite. An existing non-regular file, such as a pipe, is written to directly. Missing parent
// directories are created.
func WriteFile(path string, data []byte) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return os.WriteFile(path, data, 0o644)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(path, 0o644, data)
}

// AppendFile appends data to path, as GitHub Actions step files require: they may already have
// content.
func AppendFile(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}
