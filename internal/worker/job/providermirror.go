package job

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// This file keeps a plan from hashing the large packages of the operator's mirror again and again (docs/concepts/execution.md#providers).

// hasLocalMirror reports whether all providers come from a directory that the run cannot change.
func (j *job) hasLocalMirror() bool { return j.host == nil && filepath.IsAbs(j.boot.ProviderMirror) }

// mirroredPackage returns the directory in which the mirror would have a provider unpacked, or "" without a local mirror.
func (j *job) mirroredPackage(p provider) string {
	if !j.hasLocalMirror() {
		return ""
	}
	return filepath.Join(j.boot.ProviderMirror, p.cachePath())
}

// identifyMirrored returns the digest of a package in the mirror. It hashes the package only if no cached package has the same files.
func (j *job) identifyMirrored(dir string) (digest string, err error) {
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return "", err
	}
	size := providerhost.PackageSize(dir)
	entries, _ := os.ReadDir(j.boot.ProviderCache) // ignore the error, because a runner may have no provider cache
	for _, entry := range entries {
		digest, cached := entry.Name(), filepath.Join(j.boot.ProviderCache, entry.Name())
		isComplete := archive.ProviderDigest(archive.ProviderChecksum(digest)) == digest
		if isComplete && providerhost.PackageSize(cached) == size && archive.SameProvider(cached, dir) {
			return digest, nil
		}
	}
	return archive.HashProvider(dir)
}

// withPlaceholders runs an init. For a stack without a lock file, it gives the tool a tiny placeholder for each large
// package of the mirror. The tool selects the versions as usual, but hashes only the placeholders. The real packages then
// replace the placeholders.
func (ph *planPhase) withPlaceholders(init func() error) error {
	_, err := ph.module.Lstat(lockFile)
	if !errors.Is(err, fs.ErrNotExist) || !ph.hasLocalMirror() || ph.stack.IsUnit() || ph.stack.Specified() {
		return init()
	}
	placeholders, config := ph.privatePath("placeholders"), ph.privatePath("placeholders.tfrc")
	count, err := writePlaceholders(ph.boot.ProviderMirror, placeholders)
	if err != nil || count == 0 {
		return init() // Run an ordinary init. If the provider mirror is unreadable, init reports that.
	}
	if err := os.WriteFile(config, []byte(ph.cliConfig(placeholders)), 0o600); err != nil {
		return err
	}

	usual := ph.getenv("TF_CLI_CONFIG_FILE")
	ph.stack.Env.Export("TF_CLI_CONFIG_FILE=" + config)
	err = init()
	ph.stack.Env.Export("TF_CLI_CONFIG_FILE=" + usual)
	if err != nil {
		return err
	}
	return ph.replacePlaceholders(placeholders)
}

// writePlaceholders creates a provider mirror in dir, with an empty stand-in for each large unpacked provider package
// that the tools would find in mirror.
func writePlaceholders(mirror, dir string) (count int, err error) {
	const depth = 4 // a package's path in the mirror is HOST/NAMESPACE/TYPE/VERSION/PLATFORM
	err = fs.WalkDir(os.DirFS(mirror), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || strings.Count(name, "/") < depth {
			return err
		}
		if path.Base(name) == platform && isLarge(filepath.Join(mirror, name)) {
			count++
			executable := filepath.Join(dir, name, "terraform-provider-"+strings.ToLower(strings.Split(name, "/")[2]))
			if err := cmp.Or(os.MkdirAll(filepath.Dir(executable), 0o755), os.WriteFile(executable, nil, 0o755)); err != nil {
				return err
			}
		}
		if entry.IsDir() {
			return fs.SkipDir
		}
		return nil
	})
	return count, err
}

// replacePlaceholders replaces each stand-in provider package that init has installed with a link to the mirror's real
// package. It also writes the real package's checksum into the lock file, as init would have done.
func (ph *planPhase) replacePlaceholders(placeholders string) error {
	providers, err := ph.lockedProviders(ph.dir)
	if err != nil {
		return err
	}
	for _, p := range providers {
		// Ignore the error, because storeProviders later reports a provider package that is missing.
		installed, _ := filepath.EvalSymlinks(filepath.Join(ph.stack.Work.ToolDir(), p.packageDir()))
		name, isPlaceholder := strings.CutPrefix(installed, placeholders+string(filepath.Separator))
		if !isPlaceholder {
			continue
		}
		if err := ph.installMirrored(p, filepath.Join(ph.boot.ProviderMirror, name)); err != nil {
			return p.nameError(err)
		}
	}
	return nil
}

func (ph *planPhase) installMirrored(p provider, dir string) (err error) {
	if p.Digest, err = ph.identifyMirrored(dir); err != nil {
		return err
	}
	lock, err := readFile(ph.module, lockFile)
	if err != nil {
		return err
	}
	lock = tfconfig.SetChecksums(lock, p.Source, []string{archive.ProviderChecksum(p.Digest)})
	if err := ph.module.WriteFile(lockFile, lock, 0o644); err != nil {
		return err
	}
	return ph.linkProvider(p, dir)
}
