package tofu

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// The tools download a cached provider again unless the lock file has the provider's h1 checksum. This file
// avoids that download. It adds to the lock file the checksums from an earlier download, which the same tool
// verified against the same locked checksums (docs/concepts/provider-host.md#verification).

// downloadSource returns the tool's name, version and CLI configuration. Together with the lock file, they
// decide which checksums a download adds to that file.
func (s Session) downloadSource(ctx context.Context) string {
	quiet := s.WithoutDiagnostics()
	quiet.stopwatch = nil
	// Ignore the error: if OpenTofu or Terraform cannot print its version, init will report the problem.
	version, _ := quiet.Version(ctx)
	return fmt.Sprintln(s.tool.Name, version, s.tool.configText())
}

func (t Tool) configText() (text string) {
	for _, file := range t.allConfigFiles() {
		data, _ := os.ReadFile(file)
		text += string(data)
	}
	return text
}

// mayRepeatDownloads reports whether an init would download providers in the usual way and write their
// checksums to the lock file. Only such an init may reuse the outcome of an earlier download.
func (s Session) mayRepeatDownloads(args []string) bool {
	return !slices.Contains(args, "-lockfile=readonly") && !s.usesPluginDir(args) && !s.tool.trustsCache()
}

// recallChecksums returns the checksums that a new download of a cached package would write to the lock file,
// or nil if they are unknown.
func (f *initCache) recallChecksums(ctx context.Context, lock providerhost.Lock) []string {
	cached := filepath.Join(f.cache, lock.Path())
	if f.source == nil || isLink(cached) || !pathExists(cached) {
		return nil
	}
	checksums := HostCache().RecallDownload(f.source(), lock)
	if len(checksums) == 0 || !slices.Contains(checksums, checksumOf(ctx, cached)) {
		return nil
	}
	return checksums
}

// recordDownloads stores the locked checksums of each package that init has downloaded into its private cache,
// for later inits to reuse.
func (f *initCache) recordDownloads(locks []providerhost.Lock) {
	for _, after := range locks {
		if dir := filepath.Join(f.path, after.Path()); f.source == nil || isLink(dir) || !pathExists(dir) {
			continue
		}
		before := providerhost.Lock{Address: after.Address, Version: after.Version}
		for _, lock := range providerhost.ParseLocks(f.lockFile) {
			if lock.Path() == after.Path() {
				before = lock
			}
		}
		HostCache().RecordDownload(f.source(), before, after.Hashes)
	}
}

// completeLocks adds the checksums of cached packages to a lock file that lacks them, such as a file written
// on another platform.
func (s Session) completeLocks(ctx context.Context, f *initCache) error {
	text := f.lockFile
	for _, lock := range providerhost.ParseLocks(text) {
		if slices.Contains(lock.Hashes, checksumOf(ctx, filepath.Join(f.cache, lock.Path()))) {
			continue
		}
		if checksums := f.recallChecksums(ctx, lock); checksums != nil {
			text, f.completed = tfconfig.SetChecksums(text, lock.Address, checksums), true
		}
	}
	if !f.completed {
		return nil
	}
	return s.writeLockFile(text)
}

func (s Session) writeLockFile(text []byte) error {
	return atomicfile.Write(filepath.Join(s.dir, tfconfig.LockFileName), 0o644, text)
}

// initWithCache runs init. If the stack has no lock file, the tool may choose among the cached packages that were also
// downloaded without a lock file. initWithCache then adds the checksums that only a real download would have written.
func (s Session) initWithCache(ctx context.Context, c call, f *initCache) error {
	offered := s.offerDownloads(ctx, f)
	if len(offered) == 0 {
		_, err := s.run(ctx, c)
		if err != nil && f != nil && f.completed {
			// Restore the lock file to which Assize has added checksums. Without Assize, a failed init would have left the
			// file unchanged.
			_ = s.writeLockFile(f.lockFile)
		}
		return err
	}

	var out, errs buffer
	_, err := s.executeCall(ctx, call{args: c.args, out: &out, err: &errs, env: []string{"TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE=1"}})
	written, _ := os.ReadFile(filepath.Join(s.dir, tfconfig.LockFileName))
	text := written
	for _, lock := range providerhost.ParseLocks(written) {
		if checksums := offered[lock.Path()]; checksums != nil && isLink(filepath.Join(f.path, lock.Path())) {
			text = tfconfig.SetChecksums(text, lock.Address, checksums)
		}
	}
	if !bytes.Equal(text, written) {
		if err = cmp.Or(err, s.writeLockFile(text)); err == nil {
			_, err = s.run(ctx, c) // run init again, because the first run's output warns of the missing checksums
			return err
		}
	}
	_, _ = out.held.WriteTo(c.out)
	_, _ = errs.held.WriteTo(c.err)
	return err
}

// offerDownloads prepares an init without a lock file. It links the cached packages that were downloaded
// without a lock file into the init's private cache, and returns their checksums by package path.
func (s Session) offerDownloads(ctx context.Context, f *initCache) map[string][]string {
	if f == nil || f.lockFile != nil || s.hasLocalMirror() {
		return nil
	}
	offered := map[string][]string{}
	for _, dir := range packagesIn(f.cache) {
		address, _ := filepath.Rel(f.cache, filepath.Dir(filepath.Dir(dir)))
		lock := providerhost.Lock{Address: filepath.ToSlash(address), Version: filepath.Base(filepath.Dir(dir))}
		link := filepath.Join(f.path, lock.Path())
		if checksums := f.recallChecksums(ctx, lock); checksums != nil && os.MkdirAll(filepath.Dir(link), 0o700) == nil && os.Symlink(filepath.Join(f.cache, lock.Path()), link) == nil {
			offered[lock.Path()] = checksums
		}
	}
	return offered
}

// hasLocalMirror reports whether providers may come from a local directory. A version in such a directory can
// be rebuilt, and without a lock file nothing would tell the builds apart.
func (s Session) hasLocalMirror() bool {
	home := s.tool.Getenv("HOME")
	data := cmp.Or(s.tool.Getenv("XDG_DATA_HOME"), filepath.Join(home, ".local/share"))
	return strings.Contains(s.tool.configText(), "filesystem_mirror") || slices.ContainsFunc([]string{
		filepath.Join(s.dir, "terraform.d"), filepath.Join(home, ".terraform.d"), filepath.Join(data, "terraform"), filepath.Join(data, "opentofu"),
		"/usr/local/share/terraform", "/usr/share/terraform",
		filepath.Join(home, "Library/Application Support/io.terraform"), "/Library/Application Support/io.terraform",
	}, func(dir string) bool { return pathExists(filepath.Join(dir, "plugins")) })
}
