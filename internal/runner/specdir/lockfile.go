package specdir

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// LendLock copies a specification's lock file, which is kept next to its source, to the tool's
// working directory.
func (s *Source) LendLock(dir string) error {
	if !s.work.Specified() {
		return nil
	}
	return disk.CopyOver(filepath.Join(s.work.Own(), tfconfig.LockFileName), filepath.Join(dir, tfconfig.LockFileName))
}

// ReturnLock copies the lock file that init has updated from the tool's working directory
// back to the specification's directory.
func (s *Source) ReturnLock() error {
	if !s.work.Specified() {
		return nil
	}
	return disk.CopyOver(filepath.Join(s.work.ToolDir(), tfconfig.LockFileName), filepath.Join(s.work.Own(), tfconfig.LockFileName))
}

// returnGained merges the lock file entries that the tool added while fetching schemas in dir into the specification's
// lock file. A plain copy would lose the providers that only the state needs, because the tool had no state in dir.
func (s *Source) returnGained(dir string) error {
	path := filepath.Join(s.work.Own(), tfconfig.LockFileName)
	was, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return disk.ReadError(path, err)
	}
	from := filepath.Join(dir, tfconfig.LockFileName)
	now, err := os.ReadFile(from)
	if errors.Is(err, fs.ErrNotExist) { // the specification uses only built-in providers
		return nil
	}
	if err != nil {
		return disk.ReadError(from, err)
	}
	if gained := mergeLockFile(was, now); !bytes.Equal(was, gained) {
		return disk.WriteWithMode(0o644, bytes.NewReader(gained), path)
	}
	return nil
}

// mergeLockFile merges an old lock file, was, and a new lock file, now. If now adds or
// changes no provider, the result is was. Otherwise it is now, followed by the providers
// that only was has. The tool sorts the providers when it next writes the file.
func mergeLockFile(was, now []byte) []byte {
	before, _ := tfconfig.ParseLock(was) // errors are ignored, because the tool has already parsed both lock files
	after, _ := tfconfig.ParseLock(now)
	isNew := func(p tfconfig.LockedProvider) bool {
		return !slices.ContainsFunc(before.Providers, func(old tfconfig.LockedProvider) bool { return old.Text == p.Text })
	}
	if !slices.ContainsFunc(after.Providers, isNew) {
		return was
	}

	merged := slices.Clone(now)
	for _, old := range before.Providers {
		if !slices.ContainsFunc(after.Providers, func(p tfconfig.LockedProvider) bool { return p.Address == old.Address }) {
			merged = append(merged, "\n"+old.Text+"\n"...)
		}
	}
	return merged
}
