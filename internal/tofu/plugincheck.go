package tofu

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/dirhash"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// This file keeps the provider cache from changing a command's result. The cache's entries are named by
// version, but an entry may be damaged, or may be a different build from the one in the stack's lock file.

// checksumOf returns the h1 checksum of a package that can be run, or "".
func checksumOf(ctx context.Context, dir string) string {
	pkg, err := HostCache().Inspect(ctx, dir)
	if err != nil || providerhost.LacksExecuteBit(dir) {
		return ""
	}
	return pkg.Hash
}

// usablePackages returns the locked packages whose cached copy has a checksum in the lock file. It removes the
// stack's links to cached copies with other checksums, so that init installs those packages again.
func (s Session) usablePackages(ctx context.Context, cache string) (usable []string) {
	// Checksums go unchecked only if the user has set plugin_cache_may_break_dependency_lock_file, and only in the
	// user's own plugin cache, never in Assize's.
	unchecked := s.plugins != DownloadCache().Dir && s.tool.trustsCache()
	for _, lock := range s.providerLocks() {
		cached, installed := filepath.Join(cache, lock.Path()), filepath.Join(s.providersDir(), lock.Path())
		target := providerhost.LinkTarget(installed)
		if !isLink(installed) && target == cached && !sameFiles(installed, target) {
			// Remove the stack's links to the cached package's files, because that package was removed or replaced.
			_ = os.RemoveAll(installed)
		}
		// OpenTofu takes a cached package without asking any installation method. The user has not chosen Assize's own
		// cache, so that cache must not supply a provider that the user's CLI configuration rules out.
		if !pathExists(cached) || s.plugins == DownloadCache().Dir && s.isUnavailable(lock) || s.extendsLock(lock) {
			continue
		}
		if unchecked || slices.Contains(lock.Hashes, checksumOf(ctx, cached)) {
			usable = append(usable, lock.Path())
		} else if target == cached && ctx.Err() == nil {
			_ = os.RemoveAll(installed)
		}
	}
	return usable
}

// extendsLock reports whether the tool, if run without Assize, would now download a package and add checksums
// to its lock file entry.
func (s Session) extendsLock(lock providerhost.Lock) bool {
	return findPackage(lock, s.providersDir()) == "" && providerhost.LacksArchiveChecksums(filepath.Join(s.plugins, lock.Path()), lock)
}

// trustsCache reports whether the user lets init take packages that the lock file does not list.
func (t Tool) trustsCache() bool {
	const setting = "plugin_cache_may_break_dependency_lock_file"
	if value := t.Getenv("TF_" + strings.ToUpper(setting)); value != "" {
		return value != "0"
	}
	return slices.ContainsFunc(t.ConfigFiles(), func(file string) bool {
		text, _ := os.ReadFile(file)
		return bytes.Contains(text, []byte(setting))
	})
}

// samePackage reports whether a package that init installed equals the package in the cache.
func samePackage(ctx context.Context, installed, cached string) bool {
	a, errA := os.Stat(installed)
	b, errB := os.Stat(cached)
	if errA == nil && errB == nil && os.SameFile(a, b) {
		return true
	}
	checksum := checksumOf(ctx, cached)
	return checksum != "" && checksum == checksumOf(ctx, installed)
}

// sameFiles reports whether two packages have files of the same names.
func sameFiles(a, b string) bool {
	first, errA := dirhash.DirFiles(a, "")
	second, errB := dirhash.DirFiles(b, "")
	return errA == nil && errB == nil && slices.Equal(first, second)
}

func isLink(path string) bool {
	_, err := os.Readlink(path)
	return err == nil
}

// leadsInto reports whether path is a link to something below dir.
func leadsInto(path, dir string) bool {
	target, errTarget := filepath.EvalSymlinks(path)
	dir, errDir := filepath.EvalSymlinks(dir)
	return isLink(path) && errTarget == nil && errDir == nil && strings.HasPrefix(target, dir+string(filepath.Separator))
}

// movePackage moves a package from an init's private cache into a stack's data directory, so that no other stack shares it.
func movePackage(from, to string) error {
	if isLink(from) {
		target, err := filepath.EvalSymlinks(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	}
	if os.Rename(from, to) == nil {
		return nil
	}
	return os.CopyFS(to, os.DirFS(from)) // a rename fails across file systems
}
