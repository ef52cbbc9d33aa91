package filelock

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/support/testkit"
)

func TestLocksConflictUntilClosed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	testkit.Must(t, os.WriteFile(file, nil, 0o600))
	for _, path := range []string{file, t.TempDir()} {
		first, err := Acquire(path)
		testkit.Must(t, err)
		second, err := Open(path)
		testkit.Must(t, err)
		if err := TryLock(second, Shared); !errors.Is(err, ErrLocked) {
			t.Errorf("%s: shared lock beside an exclusive one: %v", path, err)
		}
		go first.Close()
		testkit.Must(t, Lock(second, Shared))
		third, err := Open(path)
		testkit.Must(t, err)
		testkit.Must(t, TryLock(third, Shared))
		if _, err := Acquire(path); !errors.Is(err, ErrLocked) {
			t.Errorf("%s: exclusive lock beside shared ones: %v", path, err)
		}
		testkit.Must(t, errors.Join(second.Close(), third.Close()))
	}
}

func TestLockedFileCanBeReadRenamedAndRemoved(t *testing.T) {
	t.Chdir(t.TempDir())
	f, err := Create("old", os.O_EXCL)
	testkit.Must(t, err)
	defer f.Close()
	_, err = f.WriteString("text")
	testkit.Must(t, errors.Join(err, Lock(f, Exclusive), Rename(f.Name(), "new")))
	if data, err := os.ReadFile("new"); string(data) != "text" {
		t.Errorf("read %q, %v", data, err)
	}
	if _, err := Acquire("new"); !errors.Is(err, ErrLocked) {
		t.Errorf("the rename dropped the lock: %v", err)
	}
	testkit.Must(t, os.Remove("new"))
}
