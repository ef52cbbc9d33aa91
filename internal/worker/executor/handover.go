package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// This file lets a server take a provider from a sandbox on its own machine. An upload would
// pack, encrypt, verify and unpack the package before the run's next phase could use it.

// TakeProvider copies a package from a running attempt into its organisation's cache, if the package has
// the digest. It fails if the attempt's sandbox is on another machine, even if the package is cached.
func (l *Local) TakeProvider(attemptID, organisation, digest string, from attempt.ProviderPlace) error {
	work, err := l.Sandboxes.OpenWorkDir(attemptID)
	if err != nil {
		return err
	}
	defer work.Close()
	dir := filepath.Join(l.organisationCache(organisation), digest)
	_, err, _ = unpacking.Do(dir, func() (any, error) {
		if providerhost.MarkUsed(dir) {
			return nil, nil
		}
		files, err := l.openPlace(work, from)
		if err != nil {
			return nil, err
		}
		return nil, l.addProvider(digest, dir, func() error { return archive.CopyProvider(files, digest, dir) })
	})
	return err
}

func (l *Local) openPlace(work *os.Root, place attempt.ProviderPlace) (fs.FS, error) {
	switch {
	case place.Work != "":
		return fs.Sub(sandboxFiles{work}, place.Work)
	case place.Mirror != "" && filepath.IsAbs(l.Mirror):
		return fs.Sub(os.DirFS(l.Mirror), place.Mirror)
	}
	return nil, errors.New("the package is neither in the sandbox nor in the mirror")
}

// sandboxFiles are files that a run's code controls. No link leads out of them, and opening a FIFO does not wait for a writer.
type sandboxFiles struct{ root *os.Root }

func (s sandboxFiles) Open(name string) (fs.File, error) {
	return s.root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// PackProvider packs a cached package for the server's store. The error is [fs.ErrNotExist] if the cache lacks the package.
func (l *Local) PackProvider(ctx context.Context, w io.Writer, organisation, digest string) error {
	dir := filepath.Join(l.organisationCache(organisation), digest)
	defer providerhost.Hold(dir)()
	if err := archive.PackProvider(w, dir); err != nil {
		return err
	}
	// Verify that the cached provider is intact. This is cheap, because Inspect rereads the package only if a file has
	// changed since its last verification.
	if pkg, err := l.checksumCache().Inspect(ctx, dir); pkg.Hash != archive.ProviderChecksum(digest) {
		return cmp.Or(err, fmt.Errorf("the cached provider in %s has changed", dir))
	}
	return nil
}
