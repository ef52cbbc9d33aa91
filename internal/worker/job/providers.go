package job

import (
	"cmp"
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// A provider is a provider package, as listed in the lock file or in the results of init that the plan phase has
// stored.
type provider struct {
	Source  string   `json:"source"`
	Version string   `json:"version"`
	Digest  string   `json:"digest"` // the digest of this platform's package
	allowed []string // the lock file's digests, one per platform
}

var providerPattern = lazy.Regexp(`^([\pL\d][\pL\w.:+-]*/){4}[0-9a-f]{64}$`)

func (p provider) isValid() bool {
	return providerPattern().MatchString(p.Source + "/" + p.Version + "/" + p.Digest)
}

// packageDir returns the directory in which the tool expects the provider's package, relative to the working directory.
func (p provider) packageDir() string {
	return path.Join(dataDir, "providers", p.cachePath())
}

// cachePath returns the directory of the provider's package in a mirror, or in any other directory of providers.
func (p provider) cachePath() string { return path.Join(p.Source, p.Version, platform) }

// lockedProviders returns the providers in the lock file in dir. It leaves reporting invalid entries to the tool.
func (ph *planPhase) lockedProviders(dir string) (providers []provider, err error) {
	data, err := readFile(ph.tree, path.Join(".", dir, lockFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	lock, parseErr := tfconfig.ParseLock(data)
	if err := cmp.Or(err, parseErr); err != nil {
		return nil, fmt.Errorf("invalid lock file: %w", err)
	}
	for _, locked := range lock.Providers {
		if locked.Version == "" {
			continue
		}
		p := provider{Source: locked.Address, Version: locked.Version}
		for _, hash := range locked.Hashes {
			if digest := archive.ProviderDigest(hash); digest != "" {
				p.allowed = append(p.allowed, digest)
			}
		}
		providers = append(providers, p)
	}
	return providers, nil
}

// cachedPackage returns the directory of a package in the shared cache, or "".
func (j *job) cachedPackage(digest string) string {
	dir := filepath.Join(j.boot.ProviderCache, digest)
	if _, err := os.Stat(dir); err != nil || j.boot.ProviderCache == "" {
		return ""
	}
	return dir
}

// fetchProvider returns the directory of a stored package, which it downloads if the
// cache lacks it.
func (j *job) fetchProvider(digest string) (string, error) {
	if dir := j.cachedPackage(digest); dir != "" {
		return dir, nil
	}
	dir := filepath.Join(j.work, digest)
	unpack := func(r io.Reader) error { return archive.UnpackProvider(r, digest, dir) }
	return dir, j.server.doWithRetry(request{route: attempt.ProviderDownloadRoute, name: digest, receive: unpack})
}

// obtainProvider is [job.fetchProvider], but does not download a package that the workspace has already linked.
func (w *workspace) obtainProvider(digest string) (string, error) {
	dir := filepath.Join(w.work, digest)
	resolved, err := filepath.EvalSymlinks(dir)
	if err == nil && w.verified[resolved] == digest && w.cachedPackage(digest) == "" {
		return dir, nil
	}
	return w.fetchProvider(digest)
}

// linkProvider links a provider package from [workspace.obtainProvider] into the working directory. It records the
// package's digest, so that the package need not be hashed again.
func (w *workspace) linkProvider(p provider, target string) error {
	resolved, err := filepath.EvalSymlinks(target)
	if err != nil {
		return err
	}
	w.recordDigest(resolved, p.Digest)
	if err := w.module.MkdirAll(path.Dir(p.packageDir()), 0o755); err != nil {
		return err
	}
	if err := w.module.RemoveAll(p.packageDir()); err != nil {
		return err
	}
	return w.module.Symlink(target, p.packageDir())
}

func (w *workspace) recordDigest(dir, digest string) {
	w.verified[dir] = digest
	w.hostCache().Record(dir, archive.ProviderChecksum(digest))
}

// withProviders runs init for a plan, in such a way that init need not fetch the providers that are already on this
// machine or stored on the server.
func (ph *planPhase) withProviders(init func() error) error {
	if err := ph.linkStoredProviders(); err != nil {
		return err
	}
	if err := ph.withPlaceholders(init); err != nil {
		return err
	}
	// Record the digests of the installed providers now, or the provider host would hash each package again.
	providers, _ := ph.lockedProviders(ph.dir) // ignore the error here, because storeProviders reports an unreadable lock file
	for _, p := range providers {
		_, _, _ = ph.identifyInstalled(p)
	}
	return nil
}

// linkStoredProviders links the stored provider packages whose checksums are in the lock file, so that init need not
// download them. Packages are never selected by name or version, so no run can plant a package for another run.
func (ph *planPhase) linkStoredProviders() error {
	dir := ph.Directory
	if ph.stack.IsUnit() {
		dir = ph.dir
	}
	if err := ph.sortLockedProviders(dir); err != nil {
		return err
	}
	providers, err := ph.lockedProviders(dir)
	for _, p := range providers {
		ph.pinned = append(ph.pinned, p.allowed...)
		if !ph.keepsLock[p.Source] { // only init can tell whether a new checksum is that of the registry's package
			continue
		}
		var dir string
		if p.Digest, dir = ph.findLocked(p); dir != "" {
			linkErr := ph.linkProvider(p, dir)
			err = cmp.Or(err, linkErr)
		}
	}
	return err
}

// findLocked returns a verified package that has one of the provider's locked checksums. dir is "" if init must install the provider.
func (ph *planPhase) findLocked(p provider) (digest, dir string) {
	for _, p.Digest = range p.allowed {
		if dir := ph.findStored(p); dir != "" && isNative(dir) {
			return p.Digest, dir
		}
	}
	// If the operator's mirror has the provider and it is large, get its digest here. Otherwise init would hash the
	// package twice, and the provider host a third time.
	if dir = ph.mirroredPackage(p); p.isValid() && isLarge(dir) {
		if digest, err := ph.identifyMirrored(dir); err == nil && slices.Contains(p.allowed, digest) {
			return digest, dir
		}
	}
	return "", ""
}

// findStored returns the directory of a package that the cache or the server has, or "".
func (ph *planPhase) findStored(p provider) string {
	if !p.isValid() {
		return ""
	}
	if !ph.downloadsFromServer() {
		return ph.cachedPackage(p.Digest)
	}
	if ph.server.doWithRetry(request{route: attempt.ProviderUseRoute, name: p.Digest}) != nil {
		return ""
	}
	dir, err := ph.obtainProvider(p.Digest)
	if err != nil {
		ph.printWarnings(fmt.Sprintf("cannot get provider %s from the server, so init installs it: %v", p.Source, err))
		return ""
	}
	return dir
}

// downloadsFromServer reports whether the plan should download the provider packages that the server stores, which it
// does if it has neither a provider cache nor a local mirror. A plan in a CI job never does, because the job has its
// own CLI configuration, and is closer to the registries.
func (ph *planPhase) downloadsFromServer() bool {
	return ph.boot.ProviderCache == "" && ph.host == nil && !filepath.IsAbs(ph.boot.ProviderMirror)
}

// isNative reports whether an unpacked provider is built for this platform. A lock file does not say
// which platform each checksum belongs to.
func isNative(dir string) bool {
	names, _ := fs.Glob(os.DirFS(dir), "terraform-provider-*")
	return slices.ContainsFunc(names, func(name string) bool {
		info, err := buildinfo.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return isNativeELF(filepath.Join(dir, name))
		}
		return slices.Contains(info.Settings, debug.BuildSetting{Key: "GOOS", Value: runtime.GOOS}) &&
			slices.Contains(info.Settings, debug.BuildSetting{Key: "GOARCH", Value: runtime.GOARCH})
	})
}

// isNativeELF reports whether a file is a Linux executable for this machine's architecture. It is for providers that
// have no Go build information.
func isNativeELF(file string) bool {
	f, err := elf.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	machine, known := map[string]elf.Machine{"linux_amd64": elf.EM_X86_64, "linux_arm64": elf.EM_AARCH64}[platform]
	return known && f.Machine == machine && (f.OSABI == elf.ELFOSABI_NONE || f.OSABI == elf.ELFOSABI_LINUX)
}

// installProviders links a plan's provider packages into the working directory, and downloads any that are missing.
func (w *workspace) installProviders(providers []provider) error {
	for _, p := range providers {
		dir, err := w.obtainProvider(p.Digest)
		if err == nil {
			err = w.linkProvider(p, dir)
		}
		if err != nil {
			return fmt.Errorf("cannot install provider %s %s: %w", p.Source, p.Version, err)
		}
	}
	return nil
}
