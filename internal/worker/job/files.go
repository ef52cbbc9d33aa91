package job

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"syscall"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// downloadFile returns one of the run's files, verified against the manifest.
func (j *job) downloadFile(name run.File) (data []byte, err error) {
	err = j.server.doWithRetry(request{route: attempt.DownloadRoute, name: string(name), receive: func(r io.Reader) (err error) {
		data, err = io.ReadAll(io.LimitReader(r, attempt.FileMax+1))
		return err
	}})
	if err != nil {
		return nil, fmt.Errorf("cannot download the run's %s file: %w", name, err)
	}
	if fmt.Sprintf("sha256:%x", sha256.Sum256(data)) != j.Files[name] {
		return nil, fmt.Errorf("the run's %s file does not match its digest; run `assize artifact verify` on the server", name)
	}
	return data, nil
}

func (j *job) uploadFile(name run.File, data []byte) error {
	if len(data) > attempt.FileMax {
		return fmt.Errorf("the run's %s file exceeds the limit of 100 MB; split the stack", name)
	}
	if err := j.server.doWithRetry(request{route: attempt.UploadRoute, name: string(name), body: newSection(data)}); err != nil {
		return fmt.Errorf("cannot upload the run's %s file: %w", name, err)
	}
	return nil
}

func (j *job) extractArchive(name run.File, into *os.Root, keep func(string) bool) error {
	data, err := j.downloadFile(name)
	if err != nil {
		return err
	}
	if err := archive.Unpack(bytes.NewReader(data), into, keep); err != nil {
		return fmt.Errorf("cannot extract the run's %s archive: %w", name, err)
	}
	return nil
}

func (j *job) uploadArchive(name run.File, from *os.Root, names []string) error {
	var packed fileBuffer
	if err := archive.Pack(&packed, from.FS(), names); err != nil {
		return err
	}
	return j.uploadFile(name, packed)
}

// A fileBuffer holds at most attempt.FileMax bytes.
type fileBuffer []byte

func (b *fileBuffer) Write(p []byte) (int, error) {
	if len(*b)+len(p) > attempt.FileMax {
		return 0, fmt.Errorf("the size exceeds the limit of %d MB", attempt.FileMax/1_000_000)
	}
	*b = append(*b, p...)
	return len(p), nil
}

// readFile reads a regular file of limited size below root. It is safe even if user code has replaced
// the file with a symbolic link or a pipe.
func readFile(root *os.Root, name string) ([]byte, error) {
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	var data fileBuffer
	if _, err := io.Copy(&data, f); err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", name, err)
	}
	return data, nil
}

// unnamedFile creates a temporary file that other processes cannot open.
func unnamedFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "spool-")
	if err != nil {
		return nil, err
	}
	return f, os.Remove(f.Name())
}
