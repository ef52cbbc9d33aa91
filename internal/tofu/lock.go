package tofu

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
)

// lockTick is the retry interval for a held lock.
const lockTick = 20 * time.Millisecond

// Lock acquires the lock at path, excluding other processes and other callers in this process. path is a
// directory, or a file that Lock creates. If ctx ends first, the error wraps [ErrInterrupted]. The lock is
// released when the process exits for any reason.
func Lock(ctx context.Context, path string) (unlock func(), err error) {
	return LockAs(ctx, path, filelock.Exclusive)
}

// LockAs is [Lock] with a choice of mode.
func LockAs(ctx context.Context, path string, mode filelock.Mode) (unlock func(), err error) {
	f, err := filelock.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		f, err = os.OpenFile(path, os.O_CREATE|os.O_RDONLY, 0o600)
	}
	if err != nil {
		return nil, err
	}
	for {
		err := filelock.TryLock(f, mode)
		if err == nil {
			return func() { _ = f.Close() }, nil
		}
		if !errors.Is(err, filelock.ErrLocked) {
			f.Close()
			return nil, err
		}
		if !retry.Sleep(ctx, lockTick) {
			f.Close()
			return nil, &problem.Error{Code: api.Unavailable, Message: "interrupted while waiting for another process's lock", Cause: ErrInterrupted}
		}
	}
}
