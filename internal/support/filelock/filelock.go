// Package filelock provides advisory locks on open files and directories, with Unix
// semantics on every system: a lock ends when its file is closed or its process exits,
// and it prevents no read, rename or removal.
package filelock

import (
	"errors"
	"os"
)

// Mode is the kind of a lock.
type Mode int

const (
	Exclusive Mode = iota
	Shared
)

// ErrLocked reports that another open file holds a conflicting lock.
var ErrLocked = errors.New("held by another process")

// Lock waits for a lock on f.
func Lock(f *os.File, mode Mode) error { return lockFile(f, mode, true) }

// TryLock locks f, or returns [ErrLocked].
func TryLock(f *os.File, mode Mode) error { return lockFile(f, mode, false) }

// Acquire opens an existing file or directory and locks it exclusively, or returns [ErrLocked].
func Acquire(path string) (*os.File, error) {
	f, err := Open(path)
	if err != nil {
		return nil, err
	}
	if err := TryLock(f, Exclusive); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}
