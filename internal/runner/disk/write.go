package disk

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TempFilePrefix is the prefix of a temporary file awaiting its rename, possibly in a directory that
// Assize does not own.
const TempFilePrefix = ".assize-tmp-"

// WriteFile atomically replaces a file, with access for its owner only.
func WriteFile(path string, data []byte) error { return WriteFrom(bytes.NewReader(data), path) }

// WriteFrom atomically writes a file that only its owner can read. It does not follow a link at path.
func WriteFrom(r io.Reader, path string) error { return WriteWithMode(0o600, r, path) }

// WriteWithMode writes a file with the given mode, for files that other users may read.
func WriteWithMode(mode fs.FileMode, r io.Reader, path string) error {
	tmp, err := filelock.Create(filepath.Join(filepath.Dir(path), TempFilePrefix+rand.Text()), os.O_EXCL)
	if err != nil {
		return WriteError(path, err)
	}
	defer tmp.Close() // closing also unlocks the file, which must wait until it has been renamed
	// The lock keeps the cleanup of leftover files from removing this file. Where locks are
	// unsupported, that cleanup removes nothing.
	_ = filelock.TryLock(tmp, filelock.Exclusive)
	_, err = io.Copy(tmp, r)
	err = errors.Join(err, tmp.Chmod(mode), tmp.Sync())
	if err == nil {
		err = filelock.Rename(tmp.Name(), path)
	}
	if err != nil {
		_ = os.Remove(tmp.Name())
		return WriteError(path, err)
	}
	return nil
}

// CopyOver copies the file from to the path to. If from does not exist, it removes the file at to.
func CopyOver(from, to string) error {
	data, err := os.ReadFile(from)
	if errors.Is(err, fs.ErrNotExist) {
		if err := os.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return WriteError(to, err)
		}
		return nil
	}
	if err != nil {
		return ReadError(from, err)
	}
	if was, err := os.ReadFile(to); err == nil && bytes.Equal(was, data) {
		return nil
	}
	return WriteWithMode(0o644, bytes.NewReader(data), to)
}

// WriteError explains a failed write, and names no other file than path.
func WriteError(path string, err error) error {
	var pe *fs.PathError
	if errors.As(err, &pe) {
		err = pe.Err
	}
	var le *os.LinkError
	if errors.As(err, &le) {
		err = le.Err // omit a rename's two paths as well; one of them is temporary
	}
	return problem.New(api.Unavailable, "%s cannot be written: %w", path, err)
}
