// Package disk reads and writes the files of a checkout safely, although a link, pipe or device may
// stand in the place of a file. It also recognises the files that Git, the tools and Assize write.
package disk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ErrIrregular is the error for a directory, pipe or device in the place of a file.
var ErrIrregular = errors.New("not a regular file")

// OpenRegular opens a regular file for reading. It rejects a pipe or device without opening it, because such content
// differs between readers and may never end. If the file is replaced by a pipe after that check, the open does not block.
func OpenRegular(path string) (*os.File, error) {
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() {
		err = ErrIrregular
	}
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if info, err = f.Stat(); err == nil && !info.Mode().IsRegular() {
		err = ErrIrregular
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// ReadRegular reads a file, and refuses a pipe or device.
func ReadRegular(path string) ([]byte, error) {
	f, err := OpenRegular(path)
	if err != nil {
		return nil, ReadError(path, err)
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	if err != nil {
		return nil, ReadError(path, err)
	}
	return data, nil
}

// ReadError explains a failed read of the file that the user knows as name.
func ReadError(name string, err error) error {
	var pe *fs.PathError
	if errors.As(err, &pe) {
		err = pe.Err // the error's own path is not the name that the user knows
	}
	return problem.New(api.Unavailable, "%s cannot be read: %w", name, err)
}
