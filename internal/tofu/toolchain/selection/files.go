package selection

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"syscall"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/textfile"
)

const fileMax = 1 << 20

var errTooLarge = fmt.Errorf("it exceeds the limit of %d MiB", fileMax>>20)

// Files gives access to the files of a checkout or an uploaded configuration. Symbolic links are followed.
type Files interface {
	// Names lists a directory in order. It is empty if the directory cannot be read.
	Names(dir string) []string
	Read(name string) ([]byte, error)
}

// FS returns the [Files] of a file system.
func FS(files fs.FS) Files { return fileSystem{files} }

type fileSystem struct{ fs.FS }

func (f fileSystem) Names(dir string) (names []string) {
	entries, _ := fs.ReadDir(f.FS, dir)
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names
}

func (f fileSystem) Read(name string) ([]byte, error) {
	switch info, err := fs.Stat(f.FS, name); {
	// Treat anything but a regular file as missing, because opening a named pipe would block.
	case errors.Is(err, syscall.ENOTDIR), err == nil && !info.Mode().IsRegular():
		return nil, fs.ErrNotExist
	case err != nil:
		return nil, err
	}
	file, err := f.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, fileMax+1))
}

// A reader reads the files of one stack.
type reader struct {
	files  Files // may be nil
	dir    string
	listed map[string][]string
	parsed map[string]*configFile
}

func newReader(files Files, dir string) *reader {
	return &reader{files: files, dir: path.Clean(dir), listed: map[string][]string{}, parsed: map[string]*configFile{}}
}

func (r *reader) fileNames(dir string) []string {
	if _, ok := r.listed[dir]; !ok && r.files != nil {
		r.listed[dir] = r.files.Names(dir)
	}
	return r.listed[dir]
}

// readText returns a file as UTF-8, or "" if it does not exist.
func (r *reader) readText(name string) (string, error) {
	if r.files == nil {
		return "", nil
	}
	data, err := r.files.Read(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case len(data) > fileMax:
		err = errTooLarge
	case err == nil:
		data, err = textfile.ToUTF8(data)
	}
	if err != nil {
		return "", problem.New(api.Invalid, "cannot read %s: %w", displayName(name), err).WithHint("correct or remove the file")
	}
	return string(data), nil
}

// displayName returns a file name for use in a message. It quotes and shortens a name that is long or
// unprintable, so that the name stays on one line.
func displayName(name string) string {
	if len(name) > 200 || strings.ContainsFunc(name, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return fmt.Sprintf("%.200q", name)
	}
	return name
}
