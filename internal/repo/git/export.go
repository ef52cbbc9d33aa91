package git

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Archive returns a complete snapshot as a tar.gz. Skipped paths are absent, so that the
// tool cannot take one for an empty module, or a pointer for content.
func (s *Snapshot) Archive(ctx context.Context) ([]byte, error) { return s.ArchiveWith(ctx, nil) }

// ArchiveWith is [Snapshot.Archive] with one directory replaced, unless overlay is nil.
func (s *Snapshot) ArchiveWith(ctx context.Context, overlay *Overlay) ([]byte, error) {
	if len(s.Missing) > 0 {
		return nil, s.Missing[0]
	}
	var buffer archiveBuffer
	compressed, err := gzip.NewWriterLevel(&buffer, gzip.BestSpeed)
	if err != nil {
		return nil, err
	}
	out := tar.NewWriter(compressed)
	err = exportParts(ctx, s.parts, func(h *tar.Header, content io.Reader) error {
		if overlay.hidesEntry(h) {
			return nil
		}
		if err := out.WriteHeader(h); err != nil {
			return err
		}
		_, err := io.Copy(out, content)
		return err
	})
	if err == nil {
		err = overlay.writeEntries(out)
	}
	if err := cmp.Or(err, out.Close(), compressed.Close()); err != nil {
		return nil, err
	}
	return buffer.data.Bytes(), nil
}

type archiveBuffer struct{ data bytes.Buffer }

func (b *archiveBuffer) Write(p []byte) (int, error) {
	if b.data.Len()+len(p) > archiveMax {
		return 0, commitTooLarge()
	}
	return b.data.Write(p)
}

// exportParts calls write for each file, link and directory of the parts.
func exportParts(ctx context.Context, parts []*part, write func(*tar.Header, io.Reader) error) error {
	var total int64 // conversions can make files larger than their blobs
	limited := func(h *tar.Header, content io.Reader) error {
		total += h.Size
		if total > treeBytesMax {
			return commitTooLarge()
		}
		return write(h, content)
	}
	for _, p := range parts {
		// Set the umask, because git archive's default gives files mode 664, and the archive_file data source includes
		// file modes in its hash.
		err := p.store.streamCommand(ctx, p.commit, []string{"-c", "tar.umask=0022", "archive", "--format=tar"}, func(r io.Reader) error {
			return p.exportEntries(tar.NewReader(r), limited)
		})
		if err != nil && problem.Code(err) != api.TooLarge { // the Git objects are already fetched, so a retry cannot help
			return problem.New(api.Invalid, "cannot check out commit %s of %s: %w", shortCommit(p.commit), p.url, err).WithHint("check that git clone --recurse-submodules works")
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (p *part) exportEntries(entries *tar.Reader, write func(*tar.Header, io.Reader) error) error {
	for {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		name := path.Clean(h.Name)
		if h.Typeflag == tar.TypeXGlobalHeader || p.skipped[name] {
			continue
		}
		h = &tar.Header{Typeflag: h.Typeflag, Name: path.Join(p.dir, name), Linkname: h.Linkname, Size: h.Size, Mode: h.Mode, ModTime: h.ModTime}
		if cached := p.lfs[name]; cached != "" {
			err = exportFile(cached, h, write)
		} else {
			err = write(h, entries)
		}
		if err != nil {
			return err
		}
	}
}

// exportFile writes an entry with the content of a file.
func exportFile(file string, h *tar.Header, write func(*tar.Header, io.Reader) error) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	h.Size = info.Size()
	return write(h, f)
}

// populateWorkTree adds the submodules and LFS files to a work tree of the superproject.
func (s *Snapshot) populateWorkTree(ctx context.Context, root *os.Root) error {
	create := func(h *tar.Header, content io.Reader) error {
		switch h.Typeflag {
		case tar.TypeDir:
			return root.MkdirAll(h.Name, 0o755)
		case tar.TypeSymlink:
			return root.Symlink(h.Linkname, h.Name)
		}
		f, err := root.OpenFile(h.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fs.FileMode(h.Mode).Perm())
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		return cmp.Or(err, f.Close())
	}
	for name, cached := range s.parts[0].lfs {
		if err := root.Remove(name); err != nil {
			return err
		}
		if err := exportFile(cached, &tar.Header{Name: name, Mode: 0o644}, create); err != nil {
			return err
		}
	}
	for _, p := range s.parts[1:] {
		if err := root.MkdirAll(p.dir, 0o755); err != nil {
			return err
		}
	}
	return exportParts(ctx, s.parts[1:], create)
}

// breakEscapingLinks turns the links that leave a work tree into loops, so that reading
// through them fails.
func (s *Snapshot) breakEscapingLinks(root *os.Root) (err error) {
	for _, p := range s.parts {
		for name, e := range p.files {
			if e.mode != modeLink {
				continue
			}
			link := path.Join(p.dir, name)
			if _, escapes := root.Stat(link); escapes != nil && !errors.Is(escapes, fs.ErrNotExist) {
				removeErr := root.Remove(link)
				symlinkErr := root.Symlink(path.Base(link), link)
				err = cmp.Or(err, removeErr, symlinkErr)
			}
		}
	}
	return err
}
