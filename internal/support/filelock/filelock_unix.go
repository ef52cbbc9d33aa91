//go:build unix

package filelock

import (
	"os"
	"syscall"
)

// Open opens a file for reading and locking, or a directory for locking.
func Open(path string) (*os.File, error) { return os.Open(path) }

// Create opens or creates a private file for reading and writing, with additional
// [os.OpenFile] flags. It refuses a symbolic link.
func Create(path string, flag int) (*os.File, error) {
	return os.OpenFile(path, flag|os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
}

// Rename renames a file, even while this package has the file open.
func Rename(from, to string) error { return os.Rename(from, to) }

func lockFile(f *os.File, mode Mode, wait bool) error {
	how := syscall.LOCK_EX
	if mode == Shared {
		how = syscall.LOCK_SH
	}
	if !wait {
		how |= syscall.LOCK_NB
	}
	for {
		switch err := syscall.Flock(int(f.Fd()), how); err {
		case syscall.EINTR:
		case syscall.EWOULDBLOCK:
			return ErrLocked
		default:
			return err
		}
	}
}
