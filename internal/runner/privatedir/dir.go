// Package privatedir keeps the .assize directories, which hold secrets: it restricts them to their
// owner, hides them from Git, and removes what killed processes have left.
package privatedir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Of returns the directory where Assize keeps its files for dir.
func Of(dir string) string {
	if moved := relocatedDir(dir); moved != "" && disk.Exists(moved) {
		return moved
	}
	return filepath.Join(dir, disk.PrivateName)
}

// Create creates and returns the private directory of dir, which is a stack's directory or the
// root.
func Create(dir string) (string, error) {
	home := Of(dir)
	if err := Mkdir(home); err != nil {
		return "", err
	}
	return home, keepFromGit(filepath.Join(home, ".gitignore"))
}

// Mkdir creates a directory that only its owner can access, or restricts an existing
// directory in that way. It refuses a symbolic link.
func Mkdir(home string) error {
	if err := os.Mkdir(home, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return disk.WriteError(home, err)
	}
	if err := RefuseLink(home); err != nil {
		return err
	}
	if err := os.Chmod(home, 0o700); err != nil {
		return disk.WriteError(home, err)
	}
	return nil
}

// RefuseLink rejects a symbolic link or a file in the place of a directory. A checkout could
// use such a link to expose plans to other users or to delete unrelated files.
func RefuseLink(home string) error {
	info, err := os.Lstat(home)
	if err == nil && !info.IsDir() {
		return problem.New(api.Conflict, "%s must be a directory, not a file or symbolic link", home).WithHint("remove it")
	}
	return nil
}

// keepFromGit writes the .gitignore of a private directory, unless it has the expected content. A truncated or
// committed .gitignore could let Git track plans. The write is atomic, and replaces a link instead of following it.
func keepFromGit(path string) error {
	info, err := os.Lstat(path)
	if err == nil && info.Mode().IsRegular() {
		if data, err := os.ReadFile(path); err == nil && string(data) == ignoreText {
			return nil
		}
	}
	return disk.WriteFrom(strings.NewReader(ignoreText), path)
}

// ignoreText is the .gitignore of a private directory. It spares the hooks, because a stack
// at the repository's root shares its .assize with them.
const ignoreText = "*\n!/hooks/\n!/hooks/*\n"

// Lock locks a file in the private directory of dir until the result is closed.
// The error is [api.Locked] while another process holds it.
func Lock(dir, name string) (*os.File, error) {
	home, err := Create(dir)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(home, name)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDONLY, 0o600)
	if err != nil {
		return nil, disk.WriteError(path, err)
	}
	f.Close()
	if f, err = filelock.Acquire(path); err != nil {
		return nil, problem.New(api.Locked, "%s is locked: %w", path, err)
	}
	// If the repository's root is not a stack, nothing else removes the temporary files that killed processes have left
	// in it.
	sweepLeftovers(home)
	return f, nil
}

// IsLocked reports whether a process holds the lock of [Lock].
func IsLocked(dir, name string) bool {
	f, err := os.Open(filepath.Join(Of(dir), name))
	if err != nil {
		return false
	}
	defer f.Close()
	return filelock.TryLock(f, filelock.Shared) != nil
}

// ReadFile reads a file in the private directory of dir.
func ReadFile(dir, name string) ([]byte, error) {
	if err := RefuseLink(Of(dir)); err != nil {
		return nil, err
	}
	return disk.ReadRegular(filepath.Join(Of(dir), name))
}
