package executor

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// providerIdleMax is how long an unused package stays in the cache.
const providerIdleMax = 14 * 24 * time.Hour

// unpacking keeps concurrent attempts from unpacking the same provider twice. Its keys are the target directories.
var unpacking singleflight.Group

// mountProviders fills the organisation's cache, and returns the host paths from which
// an attempt reads providers (docs/concepts/execution.md#providers).
func (l *Local) mountProviders(ctx context.Context, s Sandbox, digests []string, b *attempt.Bootstrap) ([]string, error) {
	b.ProviderCache = l.organisationCache(s.Organisation)
	if err := os.MkdirAll(b.ProviderCache, 0o700); err != nil {
		return nil, err
	}
	if err := os.Chmod(b.ProviderCache, 0o755); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(string(l.checksumCache()), 0o700); err != nil {
		return nil, err
	}
	if err := l.removeChangedProviders(ctx, b.ProviderCache); err != nil {
		return nil, problem.New(api.Unavailable, "cannot verify the cached providers: %w", err)
	}
	for _, digest := range digests {
		dir := filepath.Join(b.ProviderCache, digest)
		if _, err, _ := unpacking.Do(dir, func() (any, error) { return nil, l.cacheProvider(ctx, s, digest, dir) }); err != nil {
			l.Log.Warn("cannot cache a provider; the run downloads its own copy", "run", s.Run, "digest", digest, "error", err)
		}
	}
	if s.Phase != run.PhasePlan || !filepath.IsAbs(b.ProviderMirror) {
		return []string{b.ProviderCache}, nil
	}
	paths := []string{b.ProviderCache, b.ProviderMirror}
	// The trailing slash makes WalkDir follow the mirror's path if that is a symbolic link.
	err := filepath.WalkDir(b.ProviderMirror+"/", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type() == fs.ModeSymlink {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read the provider mirror: %w", err).WithHint("check --provider-mirror")
	}
	return paths, nil
}

// ProviderCache returns the cache of unpacked providers in a [Local.Dir], with one
// directory for each organisation.
func ProviderCache(dir string, size int64) providerhost.PackageCache {
	return providerhost.PackageCache{Dir: filepath.Join(dir, "providers"), Pattern: "*/*", Size: cmp.Or(size, providerhost.PackageCacheSize)}
}

func (l *Local) organisationCache(organisation string) string {
	return filepath.Join(ProviderCache(l.Dir, l.CacheSize).Dir, organisation)
}

// checksumCache returns the cache of the providers' verified checksums. No sandbox mounts it, so runs cannot change it.
func (l *Local) checksumCache() providerhost.Cache {
	return providerhost.Cache(filepath.Join(l.Dir, "checksums"))
}

// removeChangedProviders removes the packages in an organisation's cache that no longer match the digest in their name,
// because a runner trusts cached packages without hashing them. Only changed files are read again.
func (l *Local) removeChangedProviders(ctx context.Context, cache string) error {
	entries, err := os.ReadDir(cache)
	for _, entry := range entries {
		dir, want := filepath.Join(cache, entry.Name()), archive.ProviderChecksum(entry.Name())
		// Skip an entry whose name is not a digest, because that package is being unpacked or removed.
		if archive.ProviderDigest(want) != entry.Name() {
			continue
		}
		if pkg, _ := l.checksumCache().Inspect(ctx, dir); ctx.Err() != nil {
			return ctx.Err()
		} else if pkg.Hash == want && !providerhost.LacksExecuteBit(dir) {
			continue
		}
		if failure := providerhost.RemovePackage(dir); failure == nil {
			l.Log.Warn("removed a cached provider that has changed", "directory", dir)
		} else if !errors.Is(failure, fs.ErrNotExist) {
			return failure
		}
	}
	return err
}

// cacheProvider downloads and unpacks a provider package into the cache. If the package is already
// cached, it is only marked as used.
func (l *Local) cacheProvider(ctx context.Context, s Sandbox, digest, dir string) error {
	if providerhost.MarkUsed(dir) {
		return nil
	}
	packed, err := l.Source.OpenProvider(ctx, attempt.OpenProvider{Attempt: s.Attempt, Digest: digest})
	if err != nil {
		return err
	}
	defer packed.Close()
	return l.addProvider(digest, dir, func() error { return archive.UnpackProvider(packed, digest, dir) })
}

// addProvider adds a package to the cache. install must verify the package, and create dir.
func (l *Local) addProvider(digest, dir string, install func() error) error {
	l.pruneProviders() // prune before installing too, in case the disk is full
	if err := install(); err != nil {
		return err
	}
	l.checksumCache().Record(dir, archive.ProviderChecksum(digest))
	l.pruneProviders()
	return nil
}

func (l *Local) pruneProviders() {
	if _, err := ProviderCache(l.Dir, l.CacheSize).Prune(providerIdleMax); err != nil {
		l.Log.Warn("cannot prune the provider cache", "error", err)
	}
}
