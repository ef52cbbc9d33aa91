// Package planfile reads plans from files and streams, and refuses one above the size
// limit without holding it in memory (docs/reference/plans.md#size-limit).
package planfile

import (
	"bytes"
	"io"
	"io/fs"
	"os"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	// SizeMax is the size limit of a plan, saved or as JSON, in bytes.
	SizeMax = 1 << 30
	// memoryMax is how much of a stream is held in memory before its size is known.
	memoryMax = 64 << 20
)

// CheckSize refuses a size above the limit. name identifies the plan in the error.
func CheckSize(name string, size int64) error {
	if size > SizeMax {
		return TooLarge(name)
	}
	return nil
}

// TooLarge returns the error for a plan above the limit.
func TooLarge(name string) error {
	return problem.New(api.TooLarge, "%s is larger than %d GiB, the size limit for plans", name, SizeMax>>30).
		WithHint("check that it is a plan; if it is, split the stack")
}

// Read returns the content of r. An error of code [api.TooLarge] names the plan; others
// are those of r or of the temporary file.
func Read(name string, r io.Reader) ([]byte, error) { return readLimited(name, r, SizeMax, memoryMax) }

func readLimited(name string, r io.Reader, limit, inMemory int64) ([]byte, error) {
	var head bytes.Buffer
	if f, ok := r.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			if info.Size() > limit {
				return nil, TooLarge(name)
			}
			inMemory = max(inMemory, info.Size())
			head.Grow(int(info.Size()) + bytes.MinRead)
		}
	}
	if n, err := head.ReadFrom(io.LimitReader(r, inMemory+1)); err != nil || n <= inMemory {
		return head.Bytes(), err
	}
	return spoolStream(name, io.MultiReader(&head, r), limit)
}

// spoolStream measures a long stream in a private temporary file before it reads it.
func spoolStream(name string, r io.Reader, limit int64) ([]byte, error) {
	f, err := os.CreateTemp("", "assize-plan-")
	if err != nil {
		return nil, err
	}
	// Plans hold secrets, so unlink the temporary file at once where the system allows that. Then the file does not
	// remain even if the process is killed.
	if os.Remove(f.Name()) != nil {
		defer os.Remove(f.Name())
	}
	defer f.Close()
	size, err := io.Copy(f, io.LimitReader(r, limit+1))
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, TooLarge(name)
	}
	data := make([]byte, size)
	_, err = f.ReadAt(data, 0)
	return data, err
}
