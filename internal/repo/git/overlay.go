package git

import (
	"archive/tar"
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Limits of an [Overlay].
const (
	overlayEntriesMax = 1000
	overlayBytesMax   = 16 << 20
)

// An Overlay is a directory that replaces the one with the same path in an archive.
type Overlay struct {
	Dir     string
	Entries []OverlayEntry // parents first; empty if the directory does not exist
}

// An OverlayEntry is a file or a directory.
type OverlayEntry struct {
	Name       string
	IsDir      bool
	Executable bool
	Data       []byte
}

// ReadOverlay reads a directory of a work tree. A link to a file is read as that file, because
// its target would not be replaced.
func ReadOverlay(tree, dir string) (*Overlay, error) {
	root, err := os.OpenRoot(tree)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	o, size := &Overlay{Dir: dir}, int64(0)
	if _, err := root.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return o, nil
	}
	err = fs.WalkDir(root.FS(), dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := root.Stat(name)
		if err != nil {
			return err
		}
		size += info.Size()
		if size > overlayBytesMax || len(o.Entries) == overlayEntriesMax {
			return errors.New("it exceeds 1,000 files or 16 MiB")
		}
		e := OverlayEntry{Name: name, IsDir: entry.IsDir(), Executable: info.Mode()&0o100 != 0}
		if !e.IsDir {
			e.Data, err = root.ReadFile(name)
		}
		o.Entries = append(o.Entries, e)
		return err
	})
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read %s: %v", dir, err).WithHint("keep only scripts and links to files of the repository in it")
	}
	return o, nil
}

// hidesEntry reports whether an entry is in the directory, or is one of its parents, which might
// be a link. Some file systems ignore letter case.
func (o *Overlay) hidesEntry(h *tar.Header) bool {
	if o == nil {
		return false
	}
	name, dir := strings.ToLower(h.Name)+"/", strings.ToLower(o.Dir)+"/"
	return strings.HasPrefix(name, dir) || strings.HasPrefix(dir, name) && h.Typeflag != tar.TypeDir
}

func (o *Overlay) writeEntries(out *tar.Writer) error {
	if o == nil {
		return nil
	}
	for _, e := range o.Entries {
		h := &tar.Header{Typeflag: tar.TypeReg, Name: e.Name, Mode: 0o644, Size: int64(len(e.Data))}
		if e.IsDir {
			h.Typeflag = tar.TypeDir
		}
		if e.Executable {
			h.Mode = 0o755
		}
		if err := out.WriteHeader(h); err != nil {
			return err
		}
		if _, err := out.Write(e.Data); err != nil {
			return err
		}
	}
	return nil
}
