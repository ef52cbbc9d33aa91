package providerhost

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/filelock"
)

const (
	// PackageCacheSize is the default bound of a [PackageCache], in bytes.
	PackageCacheSize = 20 << 30
	// recentUse is how long after its last use a package is exempt from the size limit. Nothing holds a package
	// between two commands of a stack, so it could otherwise be pruned in that gap.
	recentUse = time.Hour
)

// A PackageCache is a directory of unpacked providers. The modification time of a package's directory is the
// time of its last use.
type PackageCache struct {
	Dir     string
	Pattern string // matches the packages in Dir
	Size    int64
}

// MarkUsed records that a package has just been used, and reports whether the package exists.
func MarkUsed(dir string) bool { return os.Chtimes(dir, time.Time{}, time.Now()) == nil }

// Hold keeps [PackageCache.Prune] from removing a package, until release is called or
// the process ends. It needs only read access.
func Hold(dir string) (release func()) {
	if runtime.GOOS == "windows" { // on Windows, init could not replace a directory that is open
		return func() {}
	}
	f, err := os.Open(dir)
	if err != nil {
		return func() {}
	}
	// If locking fails, the package's recent time of use still keeps it from being pruned.
	_ = filelock.TryLock(f, filelock.Shared)
	return func() { _ = f.Close() }
}

// IsHeld reports whether a command uses a package; see [Hold].
func IsHeld(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return false
	}
	defer f.Close()
	return errors.Is(filelock.TryLock(f, filelock.Exclusive), filelock.ErrLocked)
}

// buildSuffix is the suffix of the file, beside a package, that lists the checksums with which the package was installed.
const buildSuffix = ".checksums"

// RecordBuild stores the checksums of the lock file with which a package entered the cache.
func RecordBuild(dir string, checksums []string) {
	// Ignore the error: a missing checksum file only means that a damaged package is not repaired.
	_ = os.WriteFile(dir+buildSuffix, []byte(strings.Join(checksums, "\n")), 0o600)
}

// IsBuild reports whether checksum is among the checksums that [RecordBuild] stored for a package.
func IsBuild(dir, checksum string) bool {
	text, _ := os.ReadFile(dir + buildSuffix)
	return slices.Contains(strings.Fields(string(text)), checksum)
}

// LacksArchiveChecksums reports whether a provider's lock file entry has no zh: checksums, although the download of the
// cached package in dir yielded some. Downloading the package again would add them to the lock file.
func LacksArchiveChecksums(dir string, lock Lock) bool {
	text, _ := os.ReadFile(dir + buildSuffix)
	isOfArchive := func(checksum string) bool { return strings.HasPrefix(checksum, "zh:") }
	return slices.ContainsFunc(strings.Fields(string(text)), isOfArchive) && !slices.ContainsFunc(lock.Hashes, isOfArchive)
}

// RemovePackage removes a package from the cache. It renames the directory first, so that nothing finds a
// partly removed package.
func RemovePackage(dir string) error {
	removed := strings.TrimSuffix(dir, "~") + "~"
	if removed != dir {
		// An earlier, interrupted removal may have left a directory with this temporary name, so remove it first.
		_ = os.RemoveAll(removed)
		if err := os.Rename(dir, removed); err != nil {
			return err
		}
	}
	_ = os.Remove(dir + buildSuffix)
	return os.RemoveAll(removed)
}

// Prune removes the packages that were not used within age, and the least recently used packages beyond the
// size limit. It keeps packages that are in use, and links to a mirror.
func (c PackageCache) Prune(age time.Duration) (p Pruned, err error) {
	type entry struct {
		dir  string
		used time.Time
	}
	var entries []entry
	names, _ := fs.Glob(os.DirFS(c.Dir), c.Pattern)
	for _, name := range names {
		dir := filepath.Join(c.Dir, name)
		if info, err := os.Lstat(dir); err == nil && info.IsDir() {
			entries = append(entries, entry{dir, info.ModTime()})
		}
	}
	slices.SortFunc(entries, func(a, b entry) int { return b.used.Compare(a.used) })
	running := c.packagesOfRunningTools()
	for _, e := range entries {
		size, idle := PackageSize(e.dir), max(0, time.Since(e.used))
		unpacking := strings.HasPrefix(filepath.Base(e.dir), "tmp-") && idle < recentUse
		if wanted := idle < age && (idle < recentUse || p.KeptBytes+size <= c.Size); wanted || unpacking || running[e.dir] || IsHeld(e.dir) {
			p.Kept, p.KeptBytes = p.Kept+1, p.KeptBytes+size
		} else if failure := RemovePackage(e.dir); failure == nil {
			p.Removed, p.RemovedBytes = p.Removed+1, p.RemovedBytes+size
		} else if !errors.Is(failure, fs.ErrNotExist) {
			err = failure
		}
	}
	c.removeDanglingLinks()
	return p, err
}

// usersDir is the cache's subdirectory that records which stacks use the cache's packages. It holds a link to the providers
// directory of each such stack.
const usersDir = ".assize-users"

// AddUser records a stack's providers directory, which has the cache's layout and links to its packages. Prune
// then removes that directory's dangling links.
func (c PackageCache) AddUser(dir string) {
	record := filepath.Join(c.Dir, usersDir, fmt.Sprintf("%x", sha256.Sum256([]byte(dir))))
	if os.MkdirAll(filepath.Dir(record), 0o700) == nil {
		_ = os.Symlink(dir, record) // usually fails because the link already exists
	}
}

// packagesOfRunningTools returns the packages that are linked from the stacks in which a tofu or terraform
// process is running. A tool that Assize did not start calls no [Hold] to protect its packages.
func (c PackageCache) packagesOfRunningTools() map[string]bool {
	packages := map[string]bool{}
	for _, dir := range runningDataDirs() {
		names, _ := fs.Glob(os.DirFS(filepath.Join(dir, "providers")), c.Pattern)
		for _, name := range names {
			if c.isLinkedFrom(filepath.Join(dir, "providers"), name) {
				packages[filepath.Join(c.Dir, name)] = true
			}
		}
	}
	return packages
}

// isLinkedFrom reports whether a stack's providers directory (the parameter user) links to the named package in this
// cache.
func (c PackageCache) isLinkedFrom(user, name string) bool {
	target := LinkTarget(filepath.Join(user, name))
	resolved, _ := filepath.EvalSymlinks(c.Dir)
	return target == filepath.Join(c.Dir, name) || target == filepath.Join(resolved, name)
}

// removeDanglingLinks removes the stacks' links to pruned packages. Without Assize, the tool's init would fail
// on such a link instead of installing the package again.
func (c PackageCache) removeDanglingLinks() {
	records, _ := os.ReadDir(filepath.Join(c.Dir, usersDir))
	for _, record := range records {
		user := filepath.Join(c.Dir, usersDir, record.Name())
		if isMissing(user) {
			_ = os.Remove(user)
		}
		names, _ := fs.Glob(os.DirFS(user), c.Pattern)
		for _, name := range names {
			// Remove only links to this cache's entries. Other links may dangle for a moment, while an init moves its
			// packages into the cache.
			if c.isLinkedFrom(user, name) && isMissing(filepath.Join(c.Dir, name)) {
				_ = os.RemoveAll(filepath.Join(user, name))
			}
		}
	}
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}
