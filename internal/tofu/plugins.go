package tofu

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// This file shares providers between stacks. The tools' plugin cache is documented as unsafe for
// concurrent inits: they write to it in place, over providers that another stack may be running.
//
// So the tool never sees the shared cache. Each init gets a private directory with links to the cached
// providers in its lock file. Providers that the tool adds are moved into the cache once complete, by a single
// rename that never overwrites (docs/reference/configuration.md#provider-cache).

// cacheVariable is the tools' environment variable for the plugin cache.
const cacheVariable = "TF_PLUGIN_CACHE_DIR"

const initCachePrefix = ".assize-shelf-"

// PluginCache returns the directory of providers that stacks share. That is the directory in
// TF_PLUGIN_CACHE_DIR or the tool's CLI configuration, or else a default for the user. PluginCache returns ""
// if no directory is usable, or if only the tool can interpret the user's setting.
func (t Tool) PluginCache() string {
	if dir := t.Getenv(cacheVariable); dir != "" {
		return absoluteDir(dir)
	}
	for _, file := range t.ConfigFiles() {
		text, err := os.ReadFile(file)
		if err != nil || !strings.Contains(string(text), "plugin_cache_dir") {
			continue
		}
		if m := cacheSetting().FindSubmatch(text); m != nil {
			return absoluteDir(os.Expand(string(m[1]), t.Getenv))
		}
		return ""
	}
	return CacheDir("plugins")
}

// DownloadCache returns Assize's own provider cache, whose directory need not exist yet. Only this cache is
// pruned, never a cache that the user has configured.
func DownloadCache() providerhost.PackageCache {
	cache := providerhost.PackageCache{Pattern: "*/*/*/*/*_*", Size: providerhost.PackageCacheSize}
	if caches, err := os.UserCacheDir(); err == nil {
		cache.Dir = filepath.Join(caches, "assize", "plugins")
	}
	return cache
}

// holdPackages keeps the locked providers from being pruned, until release is called.
func (s Session) holdPackages() (release func()) {
	var held []func()
	for _, p := range s.lockedPackages() {
		installed := filepath.Join(s.providersDir(), p)
		if !isLink(installed) {
			installed = cmp.Or(providerhost.LinkTarget(installed), installed)
		}
		held = append(held, providerhost.Hold(installed))
		if s.plugins == "" || s.plugins != DownloadCache().Dir {
			continue
		}
		dir := filepath.Join(s.plugins, p)
		// Skip cache entries that are symbolic links, because they point to a provider mirror's packages.
		if info, err := os.Lstat(dir); err == nil && info.IsDir() {
			providerhost.MarkUsed(dir)
			if user, err := filepath.Abs(s.providersDir()); err == nil {
				DownloadCache().AddUser(user)
			}
		}
	}
	return func() {
		for _, release := range held {
			release()
		}
	}
}

// linkFiles replaces the stack's links into Assize's own provider cache with directories of links, so that a
// later terraform init without Assize can install over them. Links into the user's cache or a mirror stay,
// because Terraform itself creates the same links.
func (s Session) linkFiles() {
	if s.tool.Name != "terraform" || s.plugins != DownloadCache().Dir {
		return
	}
	for _, installed := range packagesIn(s.providersDir()) {
		if leadsInto(installed, s.plugins) {
			_ = providerhost.LinkFiles(installed) // if this fails, the original link still works for Assize
		}
	}
}

var cacheSetting = lazy.Regexp(`(?m)^\s*plugin_cache_dir\s*=\s*"([^"\\]+)"`)

// ConfigFiles returns the paths at which the tools look for their own configuration.
func (t Tool) ConfigFiles() []string {
	for _, variable := range []string{"TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG"} {
		if file := t.Getenv(variable); file != "" {
			return []string{file}
		}
	}
	if dir := t.Getenv("APPDATA"); runtime.GOOS == "windows" && dir != "" {
		return []string{filepath.Join(dir, "tofu.rc"), filepath.Join(dir, "terraform.rc")}
	}
	home := t.Getenv("HOME")
	if home == "" {
		return nil
	}
	config := t.Getenv("XDG_CONFIG_HOME")
	if config == "" {
		config = filepath.Join(home, ".config")
	}
	return []string{filepath.Join(home, ".tofurc"), filepath.Join(config, "opentofu", "tofurc"), filepath.Join(home, ".terraformrc")}
}

// absoluteDir returns dir if it is an absolute path to a directory, and otherwise "".
func absoluteDir(dir string) string {
	info, err := os.Stat(dir)
	if err != nil || !info.IsDir() || !filepath.IsAbs(dir) {
		return ""
	}
	return dir
}

// An initCache is the private plugin cache of one init, with links into the shared provider cache.
type initCache struct {
	cache, path string
	providers   string   // the stack's providers directory, whose links the tool points into this cache
	bounded     bool     // the shared cache is Assize's own, which has a size limit
	stack       string   // the stack's directory
	private     []string // packages that must not be shared, or that differ from the shared cache's copy
	lock        *os.File
	unlock      func() // releases the shared cache's lock, which is held while providers are downloaded

	// source returns the result of [Session.downloadSource]. It is nil if this init neither records the checksums of
	// its downloads nor reuses those of earlier downloads.
	source    func() string
	lockFile  []byte // the stack's lock file before init; nil if there is none
	completed bool   // Assize has added checksums to the lock file
}

// newInitCache creates the private cache for one init. It returns nil if there is no writable cache,
// and an error only on interruption.
func (s Session) newInitCache(ctx context.Context, args []string) (*initCache, error) {
	if s.plugins == "" {
		return nil, nil
	}
	// Resolve symbolic links in the plugin cache's path, as OpenTofu and Terraform do.
	cache, err := filepath.EvalSymlinks(s.plugins)
	if err != nil {
		return nil, nil
	}
	f := &initCache{cache: cache, providers: filepath.Join(s.DataDir(), "providers"), stack: s.dir, bounded: s.plugins == DownloadCache().Dir, unlock: func() {}}
	defer s.holdPackages()()
	f.lockFile, _ = os.ReadFile(filepath.Join(s.dir, tfconfig.LockFileName))
	if s.mayRepeatDownloads(args) {
		f.source = sync.OnceValue(func() string { return s.downloadSource(ctx) })
	}

	packages := s.lockedPackages()
	// Wait for any other init that may be downloading the same provider packages. A stack without a lock file does not
	// wait, because its packages are not known yet.
	if !f.hasPackages(packages) {
		stop := s.stopwatch.Start(diagnostic.Download)
		unlock, err := Lock(ctx, filepath.Join(f.cache, ".assize-lock"))
		stop()
		switch {
		case errors.Is(err, ErrInterrupted):
			return nil, err
		case err != nil:
			return nil, nil
		case f.hasPackages(packages):
			unlock()
		default:
			f.unlock = unlock
		}
	}
	f.sweepAbandoned()
	_ = s.completeLocks(ctx, f) // Ignore the error, because the tool itself reports a lock file that cannot be written.
	if err := f.linkPackages(s.usablePackages(ctx, cache)); err != nil {
		f.close()
		return nil, nil
	}
	return f, nil
}

func (f *initCache) hasPackages(packages []string) bool {
	return !slices.ContainsFunc(packages, func(p string) bool { return !pathExists(filepath.Join(f.cache, p)) })
}

// createDirectory creates and locks the private cache's directory. It retries if another process takes the new
// directory for an abandoned one before it is locked.
func (f *initCache) createDirectory() (err error) {
	for {
		if f.path, err = os.MkdirTemp(f.cache, initCachePrefix); err != nil {
			return err
		}
		f.lock, err = filelock.Acquire(f.path)
		if !errors.Is(err, filelock.ErrLocked) && pathExists(f.path) {
			return err
		}
		if err == nil {
			f.lock.Close()
		}
	}
}

// linkPackage links to a package, or copies the package if it cannot create a link, as the tools do. On
// Windows, links need a privilege.
func linkPackage(from, to string) error {
	if os.Symlink(from, to) == nil {
		return nil
	}
	return os.CopyFS(to, os.DirFS(from))
}

// linkPackages creates the private cache, with links to the given packages of the shared cache.
func (f *initCache) linkPackages(packages []string) error {
	if err := f.createDirectory(); err != nil {
		return err
	}
	for _, p := range packages {
		from, to := filepath.Join(f.cache, p), filepath.Join(f.path, p)
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), linkPackage(from, to)); err != nil {
			return err
		}
	}
	return nil
}

// storePackages moves the packages that a successful init downloaded into the shared cache. It locks the
// cache, because removing a dangling link could otherwise remove the link that another init has just added.
func (f *initCache) storePackages(ctx context.Context, locks []providerhost.Lock) error {
	unlock, err := Lock(ctx, f.cache)
	if err != nil {
		return fmt.Errorf("cannot add providers to the cache: %w", err)
	}
	defer unlock()
	f.recordDownloads(locks)
	added := false
	for _, path := range packagesIn(f.path) {
		rel, err := filepath.Rel(f.path, path)
		if err != nil {
			continue
		}
		to := filepath.Join(f.cache, rel)
		if pathExists(to) && samePackage(ctx, path, to) {
			continue
		}
		if !f.makeRoom(ctx, path, to) || os.Rename(path, to) != nil {
			f.private = append(f.private, rel)
			continue
		}
		added = true
		if i := slices.IndexFunc(locks, func(lock providerhost.Lock) bool { return lock.Path() == rel }); i >= 0 && f.bounded {
			providerhost.RecordBuild(to, locks[i].Hashes)
		}
	}
	if f.bounded && added {
		_, _ = DownloadCache().Prune(providerhost.CacheAge) // if pruning fails, the next download tries again
	}
	return nil
}

// makeRoom reports whether a provider package in init's private cache can be moved into the shared cache, and clears
// the destination path. In Assize's own cache, a download replaces a damaged entry of the same build. A different build
// never replaces an entry, because other stacks link to the entry.
func (f *initCache) makeRoom(ctx context.Context, path, to string) bool {
	switch {
	// Do not move a provider that is vendored in the stack into the shared cache, because it would disappear with this
	// checkout.
	case leadsInto(path, f.stack):
		return false
	case !pathExists(to):
		_ = os.Remove(to) // remove any dangling link into a mirror that has moved
		return os.MkdirAll(filepath.Dir(to), 0o700) == nil
	}
	if !f.bounded || isLink(path) || providerhost.IsHeld(to) {
		return false
	}
	isSameBuild := providerhost.IsBuild(to, checksumOf(ctx, path)) && !providerhost.IsBuild(to, checksumOf(ctx, to))
	return isSameBuild && providerhost.RemovePackage(to) == nil
}

// close points the stack's provider links at the shared cache, and then removes the private cache.
func (f *initCache) close() {
	for _, link := range packagesIn(f.providers) {
		target, err := os.Readlink(link)
		rel, below := strings.CutPrefix(target, f.path+string(filepath.Separator))
		if err != nil || !below {
			continue
		}
		_ = os.Remove(link)
		if slices.Contains(f.private, rel) {
			_ = movePackage(target, link) // on failure, the tool reports the missing provider
		} else if to := filepath.Join(f.cache, rel); pathExists(to) {
			_ = os.Symlink(to, link)
		}
	}
	if f.path != "" {
		_ = os.RemoveAll(f.path)
	}
	if f.lock != nil {
		_ = f.lock.Close()
	}
	f.unlock()
}

// sweepAbandoned removes the private caches of processes that were killed.
func (f *initCache) sweepAbandoned() {
	left, _ := filepath.Glob(filepath.Join(f.cache, initCachePrefix+"*"))
	for _, path := range left {
		if dir, err := filelock.Acquire(path); err == nil {
			_ = os.RemoveAll(path)
			_ = dir.Close()
		}
	}
}

// packagesIn lists the directories of packages: HOST/NAMESPACE/TYPE/VERSION/PLATFORM.
func packagesIn(dir string) []string {
	paths, _ := filepath.Glob(filepath.Join(dir, "*", "*", "*", "*", "*_*"))
	return slices.DeleteFunc(paths, func(path string) bool {
		info, err := os.Lstat(path)
		return err != nil || info.Mode().IsRegular() // skip the lock files that OpenTofu keeps beside packages
	})
}

// lockedPackages returns the cache paths of the packages in the lock file.
func (s Session) lockedPackages() (packages []string) {
	for _, lock := range s.providerLocks() {
		packages = append(packages, lock.Path())
	}
	return packages
}

// checkDataDir refuses a wrapper of the tool that has installed the providers in another data directory.
// Assize would not see the backend, workspace and modules that the tool uses.
func (s Session) checkDataDir(f *initCache) error {
	if s.tool.isOriginal() || pathExists(f.providers) || len(packagesIn(f.path)) == 0 || len(s.providerLocks()) == 0 {
		return nil
	}
	return problem.New(api.Invalid, "the wrapper of %s does not use the data directory %s", s.tool.Name, s.DataDir()).
		WithHint("set %s to the wrapper's value, in the environment or under env in assize.yaml", stack.DataDirVariable)
}
