package providerhost

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/dirhash"

	"github.com/assize-iac/assize/internal/support/filelock"
)

// settleTime is how old a file's last change must be before its checksum is cached. A later change then gets a
// different timestamp, even on a file system that counts in seconds.
const settleTime = time.Second

// A Package is an installed provider that matches its lock file.
type Package struct {
	Address    string
	Dir        string // the package's directory, with symbolic links resolved
	Executable string
	Hash       string // the package's checksum, as the lock file writes it
	Stamp      string // changes whenever any file of the package changes
}

// A stamp describes the files of a package without reading them.
type stamp struct {
	digest  string
	size    int64
	changed time.Time
}

func stampOf(dir string) (s stamp, err error) {
	names, err := dirhash.DirFiles(dir, "")
	if err != nil {
		return s, err
	}
	var parts []string
	for _, name := range names {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			return s, err
		}
		identity, changed := fileIdentity(info)
		parts = append(parts, name, identity, fmt.Sprint(info.Size(), info.ModTime().UnixNano(), changed.UnixNano()))
		s.size += info.Size()
		if changed.After(s.changed) {
			s.changed = changed
		}
	}
	s.digest = cacheKey("package", parts...)
	return s, nil
}

// PackageSize returns the bytes in a package's directory, or 0 if it cannot be read.
func PackageSize(dir string) int64 {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return 0
	}
	s, _ := stampOf(dir)
	return s.size
}

// Inspect returns the directory, stamp and checksum of a package. It reads the package
// only if a file has changed since its checksum was cached.
func (c Cache) Inspect(ctx context.Context, dir string) (pkg Package, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return pkg, err
	}
	if pkg.Dir, err = filepath.EvalSymlinks(dir); err != nil {
		return pkg, err
	}
	s, err := stampOf(pkg.Dir)
	if err != nil {
		return pkg, err
	}
	pkg.Stamp, pkg.Hash = s.digest, string(c.readEntry(s.digest))
	if pkg.Hash == "" {
		pkg.Hash, err = c.hashPackage(ctx, pkg.Dir, s)
	}
	return pkg, err
}

// Record caches the checksum of a package that the caller has just verified.
func (c Cache) Record(dir, hash string) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return
	}
	if s, err := stampOf(dir); err == nil {
		c.writeEntry(s.digest, []byte(hash))
	}
}

// FileDigest returns the digest of a file, and calls compute only if the file has changed since its digest was
// cached. The caller reads info before compute runs, so a change during compute makes the new entry outdated.
func (c Cache) FileDigest(info fs.FileInfo, compute func() (string, error)) (string, error) {
	identity, changed := fileIdentity(info)
	key := cacheKey("file", identity, fmt.Sprint(info.Size(), info.ModTime().UnixNano(), changed.UnixNano()))
	if digest := c.readEntry(key); digest != nil {
		return string(digest), nil
	}
	// Do not cache the digest if the timestamp is a whole second. Read-only images give all files the same round timestamp,
	// which identifies nothing.
	cacheable := identity != "" && changed.Nanosecond() != 0 && time.Since(changed) > settleTime
	digest, err := compute()
	if err == nil && cacheable {
		c.writeEntry(key, []byte(digest))
	}
	return digest, err
}

// Verify checks the package in dir against the lock file, as the tool would.
func (c Cache) Verify(ctx context.Context, lock Lock, dir string) (pkg Package, err error) {
	if pkg, err = c.Inspect(ctx, dir); err != nil {
		return pkg, err
	}
	pkg.Address = lock.Address
	if !slices.Contains(lock.Hashes, pkg.Hash) {
		return pkg, errors.New("the package matches no h1 checksum in the lock file")
	}
	if pkg.Executable, err = findExecutable(pkg.Dir, lock.Type()); err != nil {
		return pkg, err
	}
	// Check now that the provider can be run. Without the provider host, the tool would fail before it changes anything, but
	// the host may start a provider only later.
	_, err = exec.LookPath(pkg.Executable)
	return pkg, err
}

func (c Cache) hashPackage(ctx context.Context, dir string, before stamp) (string, error) {
	// Lock the cache, so that the stacks of a wave hash a package only once.
	defer c.lockEntry(ctx)()
	if hash := c.readEntry(before.digest); hash != nil || ctx.Err() != nil {
		return string(hash), ctx.Err()
	}
	settled := time.Since(before.changed) > settleTime
	hash, err := dirhash.HashDir(dir, "", dirhash.Hash1)
	if err != nil {
		return "", err
	}
	if after, err := stampOf(dir); err != nil || after.digest != before.digest {
		return "", errors.New("the package changed while it was verified")
	}
	if settled {
		c.writeEntry(before.digest, []byte(hash))
	}
	return hash, nil
}

// lockEntry locks the cache while a package is hashed. The lock only avoids duplicate work, so lockEntry gives up on any error.
func (c Cache) lockEntry(ctx context.Context) (unlock func()) {
	for ctx.Err() == nil {
		f, err := filelock.Acquire(string(c))
		if err == nil {
			return func() { _ = f.Close() }
		}
		if !errors.Is(err, filelock.ErrLocked) {
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	return func() {}
}

// findExecutable picks the file that the tools would run.
func findExecutable(dir, providerType string) (string, error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if !entry.IsDir() && isExecutableOf(entry.Name(), providerType) {
			return filepath.Join(dir, entry.Name()), nil
		}
	}
	return "", errors.Join(errors.New("the package has no executable"), err)
}

// LacksExecuteBit reports whether a package has provider executables, but none with execute permission. A
// package's checksum does not cover permissions.
func LacksExecuteBit(dir string) bool {
	files, _ := fs.Glob(os.DirFS(dir), executablePrefix+"*")
	return len(files) > 0 && !slices.ContainsFunc(files, func(name string) bool {
		info, err := os.Stat(filepath.Join(dir, name))
		return err == nil && info.Mode()&0o100 != 0
	})
}

const executablePrefix = "terraform-provider-"

func isExecutableOf(name, providerType string) bool {
	rest, ok := strings.CutPrefix(name, executablePrefix+providerType)
	return ok && (rest == "" || rest[0] == '_' || rest[0] == '.')
}
