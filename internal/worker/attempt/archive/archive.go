// Package archive packs and unpacks the directories that a server and its runners exchange.
package archive

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/assize-iac/assize/internal/support/tarwalk"
)

const (
	entriesMax  = 200_000
	unpackedMax = 2 << 30
)

var errTooLarge = errors.New("the limit is 200,000 files and 2 GiB unpacked")

// Pack writes the named files, directories and links as a tar.gz. It records no times
// or owners, so equal files give equal bytes.
func Pack(w io.Writer, files fs.FS, names []string) error {
	compressed := gzip.NewWriter(w)
	out, size := tar.NewWriter(compressed), int64(0)
	for _, name := range names {
		info, err := fs.Lstat(files, name)
		if err != nil {
			return err
		}
		size += info.Size()
		if size > unpackedMax || len(names) > entriesMax {
			return errTooLarge
		}
		if err := writeEntry(out, files, name, info); err != nil {
			return err
		}
	}
	return cmp.Or(out.Close(), compressed.Close())
}

// writeEntry adds a file, a directory or a symbolic link to a tar archive. It skips sockets, pipes and devices.
func writeEntry(out *tar.Writer, files fs.FS, name string, info fs.FileInfo) (err error) {
	h := &tar.Header{Name: name, Mode: int64(info.Mode().Perm())}
	switch info.Mode().Type() {
	case fs.ModeDir:
		h.Typeflag = tar.TypeDir
		return out.WriteHeader(h)
	case fs.ModeSymlink:
		h.Typeflag = tar.TypeSymlink
		h.Linkname, err = fs.ReadLink(files, name)
		if err != nil {
			return err
		}
		return out.WriteHeader(h)
	case 0:
		f, err := files.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		h.Size = info.Size()
		if err = out.WriteHeader(h); err == nil {
			_, err = io.Copy(out, f)
		}
		return err
	}
	return nil
}

// Unpack extracts the entries of a tar.gz that keep accepts; nil accepts all. It never
// writes through a link, so an entry's name is its real location.
func Unpack(r io.Reader, root *os.Root, keep func(name string) bool) error {
	tree := extraction{root, map[string]bool{".": true}}
	return tarwalk.Limits{Entries: entriesMax, Bytes: unpackedMax}.WalkGzip(r, func(h *tar.Header, content io.Reader) error {
		name := path.Clean(h.Name)
		if keep != nil && !keep(name) {
			return nil
		}
		if err := tree.addEntry(name, h, content); err != nil {
			return fmt.Errorf("entry %.200q: %w", name, err)
		}
		return nil
	})
}

type extraction struct {
	root *os.Root
	dirs map[string]bool // the paths that are known to be real directories, not links
}

func (e extraction) addEntry(name string, h *tar.Header, content io.Reader) error {
	switch {
	case !filepath.IsLocal(name) || len(name) > 4096:
		return errors.New("the path is too long or leaves the archive")
	case h.Typeflag == tar.TypeDir:
		return e.mkdir(name)
	case h.Typeflag != tar.TypeReg && h.Typeflag != tar.TypeSymlink:
		return errors.New("must be a file, directory or symbolic link")
	case e.dirs[name]:
		return errors.New("a directory has the same name")
	}
	if err := e.mkdir(path.Dir(name)); err != nil {
		return err
	}
	_ = e.root.Remove(name) // if the old entry cannot be removed, creating the new one fails
	if h.Typeflag == tar.TypeSymlink {
		return e.root.Symlink(h.Linkname, name)
	}
	mode := fs.FileMode(h.Mode).Perm() | 0o400
	f, err := e.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	if err == nil {
		err = f.Chmod(mode)
	}
	err = cmp.Or(err, f.Close())
	if err != nil || h.ModTime.Unix() <= 0 {
		return err
	}
	return e.root.Chtimes(name, h.ModTime, h.ModTime)
}

func (e extraction) mkdir(name string) error {
	if e.dirs[name] {
		return nil
	}
	if err := e.mkdir(path.Dir(name)); err != nil {
		return err
	}
	if err := e.root.Mkdir(name, 0o755); err != nil {
		if info, _ := e.root.Lstat(name); info == nil || !info.IsDir() {
			return err
		}
	}
	e.dirs[name] = true
	return nil
}
