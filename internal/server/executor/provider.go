package executor

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/attempt/archive"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// providerIdleMax is how long an unused package stays in the cache.
const providerIdleMax = 14 * 24 * time.Hour

// unpacking is keyed by directory.
var unpacking singleflight.Group

// mountProviders fills the organisation's cache, and returns the host paths from which
// an attempt reads providers (docs/execution.md#providers).
func (e *Executor) mountProviders(ctx context.Context, a postgres.Attempt, b *attempt.Bootstrap) ([]string, error) {
	b.ProviderCache = filepath.Join(e.Dir, "providers", a.Organisation)
	packages, err := e.Store.AttemptProviders(ctx, a)
	if err := cmp.Or(err, os.MkdirAll(b.ProviderCache, 0o700), os.Chmod(b.ProviderCache, 0o755)); err != nil {
		return nil, err
	}
	for _, p := range packages {
		dir := filepath.Join(b.ProviderCache, p.Digest)
		if _, err, _ := unpacking.Do(dir, func() (any, error) { return nil, e.cacheProvider(ctx, a, p.Digest, dir) }); err != nil {
			e.Log.Warn("cannot cache a provider; the run downloads its own copy", "run", a.Run, "digest", p.Digest, "error", err)
		}
	}
	if a.Phase != run.PhasePlan || !filepath.IsAbs(b.ProviderMirror) {
		return []string{b.ProviderCache}, nil
	}
	paths := []string{b.ProviderCache, b.ProviderMirror}
	err = filepath.WalkDir(b.ProviderMirror+"/", func(path string, entry fs.DirEntry, err error) error { // the slash follows a link
		if err == nil && entry.Type() == fs.ModeSymlink {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read the provider mirror: %w", err).WithHint("check the server's --provider-mirror")
	}
	return paths, nil
}

// cacheProvider marks a package as used, or unpacks it.
func (e *Executor) cacheProvider(ctx context.Context, a postgres.Attempt, digest, dir string) error {
	if os.Chtimes(dir, time.Time{}, time.Now()) == nil {
		return nil
	}
	evictProviders(filepath.Join(e.Dir, "providers"))
	packed, err := e.Control.OpenProvider(ctx, a, digest)
	if err != nil {
		return err
	}
	defer packed.Close()
	return archive.UnpackProvider(packed, digest, dir)
}

// evictProviders removes idle packages. Renaming first hides a partly removed one.
func evictProviders(cache string) {
	names, _ := fs.Glob(os.DirFS(cache), "*/*")
	for _, name := range names {
		dir := filepath.Join(cache, name)
		if info, err := os.Stat(dir); err == nil && time.Since(info.ModTime()) > providerIdleMax && os.Rename(dir, dir+"~") == nil {
			_ = os.RemoveAll(dir + "~")
		}
	}
}
