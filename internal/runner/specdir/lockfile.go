package specdir

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/workdir"
)

// LendLock copies a specification's lock file, which is kept next to its source, to the tool's
// working directory.
func (s *Source) LendLock(dir string) error {
	if !s.work.Specified() {
		return nil
	}
	return disk.CopyOver(filepath.Join(s.work.Own(), disk.LockFileName), filepath.Join(dir, disk.LockFileName))
}

// ReturnLock copies the updated lock file back.
func (s *Source) ReturnLock() error {
	if !s.work.Specified() {
		return nil
	}
	return disk.CopyOver(filepath.Join(s.work.ToolDir(), disk.LockFileName), filepath.Join(s.work.Own(), disk.LockFileName))
}

// returnGained copies back the lock file entries that the tool added while fetching schemas in dir.
// The tool had no state there, so it dropped providers that only the state needs.
func (s *Source) returnGained(dir string) error {
	path := filepath.Join(s.work.Own(), disk.LockFileName)
	was, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return disk.ReadError(path, err)
	}
	from := filepath.Join(dir, disk.LockFileName)
	now, err := os.ReadFile(from)
	if errors.Is(err, fs.ErrNotExist) { // only built-in providers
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

// mergeLockFile returns was if now changes no provider, and otherwise now plus the entries that only was
// has. The tool sorts them on its next write.
func mergeLockFile(was, now []byte) []byte {
	old := map[string]string{}
	rest := [][]byte{now}
	for _, m := range workdir.LockedProvider().FindAllSubmatch(was, -1) {
		old[string(m[1])] = string(m[0])
	}
	news := false
	kept := map[string]bool{}
	for _, m := range workdir.LockedProvider().FindAllSubmatch(now, -1) {
		kept[string(m[1])] = true
		news = news || old[string(m[1])] != string(m[0])
	}
	if !news {
		return was
	}
	for _, m := range workdir.LockedProvider().FindAllSubmatch(was, -1) {
		if !kept[string(m[1])] {
			rest = append(rest, m[0])
		}
	}
	return bytes.Join(rest, []byte("\n"))
}
