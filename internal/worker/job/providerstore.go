package job

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// This file gives the server the providers that a plan uses, so that the later phases get the same packages.

// largeProvider is the size, in bytes, from which hashing or uploading a package delays a plan noticeably.
const largeProvider = 100 << 20

func isLarge(dir string) bool { return dir != "" && providerhost.PackageSize(dir) >= largeProvider }

// storeProviders makes sure that the server gets every provider that init installed. The
// transfers of large packages go on while the tool plans; see [planPhase.transfers].
func (ph *planPhase) storeProviders() ([]provider, error) {
	providers, err := ph.lockedProviders(ph.dir)
	for i, p := range providers {
		var dir string
		if providers[i].Digest, dir, err = ph.identifyInstalled(p); err == nil {
			err = ph.storeProvider(providers[i], dir)
		}
		if err != nil {
			return nil, p.nameError(err)
		}
	}
	return providers, err
}

// nameError adds the provider's name to an error, which may be nil.
func (p provider) nameError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("provider %s %s: %w", p.Source, p.Version, err)
}

// identifyInstalled returns the digest and the directory, without links, of a package that init has installed.
func (ph *planPhase) identifyInstalled(p provider) (digest, dir string, err error) {
	if dir, err = filepath.EvalSymlinks(filepath.Join(ph.stack.Work.ToolDir(), p.packageDir())); err != nil {
		return "", "", err
	}
	// Init has just verified the package against the lock file. If that file allows only one digest, it must be the
	// package's digest, and no hashing is needed.
	if len(p.allowed) == 1 {
		digest = p.allowed[0]
	} else if digest = ph.verified[dir]; digest == "" {
		if digest, err = archive.HashProvider(dir); err != nil {
			return "", "", err
		}
	}
	ph.recordDigest(dir, digest)
	return digest, dir, nil
}

func (ph *planPhase) storeProvider(p provider, dir string) error {
	if _, err := ph.module.Readlink(p.packageDir()); err != nil && (ph.boot.ProviderCache != "" || ph.downloadsFromServer()) && !slices.Contains(ph.pinned, p.Digest) {
		fmt.Fprintf(ph.log, "Note: every plan downloads %s. To use the server's cache, run: %s providers lock -platform=%s\n", p.Source, ph.Tool.Name, platform)
	}
	if err := ph.server.doWithRetry(request{route: attempt.ProviderUseRoute, name: p.Digest}); !hasStatus(err, http.StatusNotFound) {
		return err
	}
	large := isLarge(dir)
	// Announce that the provider is being stored, unless it is a large package that is already cached, which the server
	// is about to store.
	if !large || ph.cachedPackage(p.Digest) == "" {
		fmt.Fprintf(ph.log, "Storing provider %s %s for later runs...\n", p.Source, p.Version)
	}
	if !large {
		return ph.uploadProvider(p.Digest, dir)
	}
	ph.transfers.Go(func() error {
		if ph.handOverProvider(p, dir) {
			return nil
		}
		return p.nameError(ph.uploadProvider(p.Digest, dir))
	})
	return nil
}

// handOverProvider reports whether the server has taken the package from this machine's disk.
func (j *job) handOverProvider(p provider, dir string) bool {
	// Without a provider cache, the sandbox is not on a server's or an agent's machine, so the package cannot be taken
	// from its disk.
	if j.boot.ProviderCache == "" {
		return false
	}
	var place attempt.ProviderPlace
	if below, err := filepath.Rel(j.work, dir); err == nil && filepath.IsLocal(below) {
		place.Work = filepath.ToSlash(below)
	} else if j.mirroredPackage(p) != "" {
		place.Mirror = p.cachePath()
	}
	body, _ := json.Marshal(place) // strings always encode
	return j.server.doWithRetry(request{route: attempt.ProviderHandOverRoute, name: p.Digest, contentType: "application/json", body: newSection(body)}) == nil
}

func (j *job) uploadProvider(digest, dir string) error {
	packed, err := unnamedFile(j.work)
	if err != nil {
		return err
	}
	defer packed.Close()
	if err := archive.PackProvider(packed, dir); err != nil {
		return err
	}
	size, err := packed.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	return j.server.doWithRetry(request{route: attempt.ProviderUploadRoute, name: digest, body: io.NewSectionReader(packed, 0, size)})
}
