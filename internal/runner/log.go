package runner

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/problem"
)

// logName is the name of the audit log of applies, in a stack's home directory (docs/operations/audit.md#local-stack-log).
const logName = "log"

// Log appends an entry to the stack's log and syncs it to disk. It sets the current time and
// continues the log's hash chain.
func (s *Stack) Log(e identity.Entry) error {
	home, err := s.Work.PrepareHome()
	if err != nil {
		return err
	}
	path := filepath.Join(home, logName)
	f, err := filelock.Create(path, syscall.O_NONBLOCK)
	if err != nil {
		return disk.WriteError(path, err)
	}
	defer f.Close() // closing releases the lock
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return disk.WriteError(path, errors.Join(err, disk.ErrIrregular))
	}
	// A failure to lock the log is ignored, because the state lock still serialises the applies of one stack.
	_ = filelock.Lock(f, filelock.Exclusive)
	last, size, err := lastEntry(f)
	if err != nil {
		return err
	}
	e.At = time.Now()
	line, err := identity.Chain(last, e).Encode()
	if err != nil {
		return problem.New(api.Internal, "cannot encode the log entry: %w", err)
	}
	if _, err = f.WriteAt(append(line, '\n'), size); err == nil {
		err = errors.Join(f.Truncate(size+int64(len(line))+1), f.Sync())
	}
	if err != nil {
		return disk.WriteError(path, err)
	}
	return nil
}

// lastEntry returns a log's last complete entry and its end offset. Anything after it is a killed
// process's partial write and is ignored.
func lastEntry(f *os.File) (identity.Entry, int64, error) {
	data, err := io.ReadAll(f)
	if err != nil {
		return identity.Entry{}, 0, disk.ReadError(f.Name(), err)
	}
	end := bytes.LastIndexByte(data, '\n')
	if end < 0 {
		return identity.Entry{}, 0, nil
	}
	begin := bytes.LastIndexByte(data[:end], '\n') + 1
	last, err := identity.DecodeEntry(data[begin:end])
	if err != nil {
		return identity.Entry{}, 0, problem.New(api.Conflict, "the log %s does not end with an entry: %w", f.Name(), err).
			WithHint("the log was edited: move it aside for inspection, and try again")
	}
	return last, int64(end) + 1, nil
}

// Entries verifies the stack's whole log and returns its entries.
func (s *Stack) Entries() ([]identity.Entry, error) {
	path := filepath.Join(s.Work.Home(), logName)
	data, err := disk.ReadRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var all []identity.Entry
	for line := range bytes.Lines(data) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break
		}
		e, err := identity.DecodeEntry(bytes.TrimSuffix(line, []byte("\n")))
		if err != nil {
			return nil, logChangedError(path, err)
		}
		all = append(all, e)
	}
	if err := identity.Verify(slices.Values(all)); err != nil && len(all) > 0 {
		return nil, logChangedError(path, err)
	}
	return all, nil
}

func logChangedError(path string, err error) error {
	return problem.New(api.Conflict, "the log %s was changed: %w", path, err).WithHint("keep it for inspection; assize audit verify %s shows the details", path)
}
