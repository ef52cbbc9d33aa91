package unitrun

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// The instances of a unit take turns in its .terragrunt-cache, because Terragrunt would otherwise keep the
// backend and the generated files of another instance. These constants name Assize's own entries in that cache.
const (
	parkedDir    = ".assize-instances" // holds the contents that belong to the other instances
	occupantFile = ".assize-instance"  // names the instance that has the cache; absent if no instance ever had it
)

func (u *Unit) cacheOf(dir string) string {
	return filepath.Join(u.absolutePath(dir), terragrunt.CacheDir)
}

// sharesCache reports whether instances take turns in the cache of the unit in dir, so that
// the run has to call [Run.occupyCache].
func (r *Run) sharesCache(dir string) bool {
	_, err := os.Lstat(filepath.Join(r.unit.cacheOf(dir), parkedDir))
	return r.Instance != "" || err == nil
}

// occupyCache swaps the files of the run's instance into a unit's cache, which must be
// locked. If the swap is interrupted, the next call completes it.
func (r *Run) occupyCache(dir string) error {
	cache := r.unit.cacheOf(dir)
	parked := func(instance string) string { return filepath.Join(cache, parkedDir, "_"+filepath.Base(instance)) }
	occupant, err := os.ReadFile(filepath.Join(cache, occupantFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	if string(occupant) != r.Instance {
		if err := moveContents(cache, parked(string(occupant))); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(cache, occupantFile), []byte(r.Instance), 0o600); err != nil {
			return err
		}
	}
	return moveContents(parked(r.Instance), cache)
}

func moveContents(from, to string) error {
	if err := errors.Join(os.MkdirAll(from, 0o755), os.MkdirAll(to, 0o755)); err != nil {
		return err
	}
	entries, err := os.ReadDir(from)
	for _, entry := range entries {
		if name := entry.Name(); name != parkedDir && name != occupantFile {
			err = errors.Join(err, os.RemoveAll(filepath.Join(to, name)), os.Rename(filepath.Join(from, name), filepath.Join(to, name)))
		}
	}
	return err
}
