package filelock

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/windows"
)

// Open opens a file for reading and locking, or a directory for locking. Windows cannot
// lock a directory, so a file inside it holds the lock.
func Open(path string) (*os.File, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return Create(filepath.Join(path, ".assize-directory-lock"), 0)
	}
	return openFile(path, os.O_RDONLY)
}

// Create opens or creates a file for reading and writing, with additional [os.OpenFile]
// flags. It refuses a symbolic link. The file inherits its directory's ACL.
func Create(path string, flag int) (*os.File, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSymlink != 0 {
		return nil, &fs.PathError{Op: "open", Path: path, Err: errors.New("is a symbolic link")}
	}
	return openFile(path, flag|os.O_RDWR|os.O_CREATE)
}

// openFile opens a file so that it can still be renamed or removed. It uses os.Root, which sets
// FILE_SHARE_DELETE, unlike os.OpenFile.
func openFile(path string, flag int) (*os.File, error) {
	dir, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return dir.OpenFile(filepath.Base(path), flag, 0o600)
}

// Rename renames a file, even while this package has the file open. It waits up to two seconds for other readers, such as
// virus scanners, which block a rename.
func Rename(from, to string) (err error) {
	for range 100 {
		err = os.Rename(from, to)
		if !errors.Is(err, windows.ERROR_ACCESS_DENIED) && !errors.Is(err, windows.ERROR_SHARING_VIOLATION) {
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	return err
}

func lockFile(f *os.File, mode Mode, wait bool) error {
	var flags uint32
	if mode == Exclusive {
		flags |= windows.LOCKFILE_EXCLUSIVE_LOCK
	}
	if !wait {
		flags |= windows.LOCKFILE_FAIL_IMMEDIATELY
	}
	// On Windows, a lock blocks access to its byte range, so this lock covers one byte far beyond the end of the file.
	err := windows.LockFileEx(windows.Handle(f.Fd()), flags, 0, 1, 0, &windows.Overlapped{OffsetHigh: math.MaxInt32})
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return ErrLocked
	}
	return err
}
