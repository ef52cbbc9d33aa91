package control

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"path"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/tarwalk"
)

// Limits on an archive's contents.
const (
	entriesMax  = 20_000
	unpackedMax = 512 << 20
)

// checkArchive runs check on a stored archive.
func (c *Control) checkArchive(ctx context.Context, name artifact.Name, check func(io.Reader) error) error {
	r, err := c.artifacts.Open(ctx, name)
	if err != nil {
		return err
	}
	defer r.Close()
	return check(r)
}

// readArchive validates a whole tar.gz: all files and link targets must be below the root, with no
// other entry types and within the size limits.
func readArchive(r io.Reader) error { return walkArchive(r, checkEntry) }

// readModuleArchive is readArchive for a module. It refuses the archive of a module's parent directory,
// which would install as an empty module. Submodules alone are valid.
func readModuleArchive(r io.Reader) error {
	var atRoot bool
	directories := map[string]bool{}
	err := walkArchive(r, func(h *tar.Header, content io.Reader) error {
		top, _, nested := strings.Cut(path.Clean(h.Name), "/")
		switch {
		case h.Typeflag == tar.TypeDir || strings.HasPrefix(top, "."):
		case nested:
			directories[top] = true
		default:
			atRoot = true
		}
		return checkEntry(h, content)
	})
	if err == nil && !atRoot && len(directories) <= 1 && !directories["modules"] {
		return problem.New(api.Invalid, "invalid module archive: it has no files at its root").
			WithHint("run tar czf ../module.tar.gz . in the module's directory")
	}
	return err
}

func walkArchive(r io.Reader, visit func(*tar.Header, io.Reader) error) error {
	err := tarwalk.Limits{Entries: entriesMax, Bytes: unpackedMax}.WalkGzip(r, visit)
	if _, ok := errors.AsType[tarwalk.Error](err); ok {
		return badArchive(err.Error())
	}
	return err
}

func checkEntry(h *tar.Header, _ io.Reader) error {
	switch h.Typeflag {
	case tar.TypeReg, tar.TypeDir:
	case tar.TypeSymlink:
		if path.IsAbs(h.Linkname) || !filepath.IsLocal(path.Join(path.Dir(h.Name), h.Linkname)) {
			return badArchive("a symbolic link points outside the archive")
		}
	default:
		return badArchive("entries must be files, directories or symbolic links")
	}
	if path.IsAbs(h.Name) || !filepath.IsLocal(h.Name) {
		return badArchive("a path points outside the archive")
	}
	return nil
}

// badArchive returns the error for an invalid archive. The error never quotes an entry's name, which may have any
// length and content.
func badArchive(why string) *problem.Error {
	return problem.New(api.Invalid, "invalid archive: %s", why).
		WithHint("send a tar.gz of a directory, with at most %d files and %d MiB unpacked", entriesMax, unpackedMax>>20)
}
