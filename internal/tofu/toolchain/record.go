package toolchain

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/retry"
)

// A record is a file that names the stored binary of a downloaded release, so that the release is not downloaded again.
type record struct {
	Pin
	Signed bool `json:"signed,omitempty"`
}

const recordSuffix = "_" + platform + ".json"

func (s *Store) recordPath(name, release string) string {
	return filepath.Join(s.opts.Dir, name+"_"+release+recordSuffix)
}

// readRecord returns the pin of a downloaded release. If signatures are required, it ignores a release that
// was downloaded without one.
func (s *Store) readRecord(name, release string) (Pin, bool) {
	var r record
	data, err := os.ReadFile(s.recordPath(name, release))
	ok := err == nil && json.Unmarshal(data, &r) == nil && r.isValid() && (r.Signed || !s.needsSignature())
	return r.Pin, ok
}

func (s *Store) writeRecord(r record) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return os.WriteFile(s.recordPath(r.Name, r.Version), data, 0o644)
}

func (s *Store) recordedVersions(name string) (versions []string) {
	entries, _ := os.ReadDir(s.opts.Dir)
	for _, e := range entries {
		release := strings.TrimSuffix(strings.TrimPrefix(e.Name(), name+"_"), recordSuffix)
		if _, ok := s.readRecord(name, release); ok {
			versions = append(versions, release)
		}
	}
	return versions
}

// lockRelease makes other goroutines and processes wait for one download of a release.
func (s *Store) lockRelease(ctx context.Context, name, release string) (*os.File, error) {
	if err := os.MkdirAll(s.opts.Dir, 0o755); err != nil {
		return nil, err
	}
	f, err := filelock.Create(s.recordPath(name, release)+".lock", 0)
	if err != nil {
		return nil, err
	}
	// Wait only while another holder has the lock. Any other error leaves the file unlocked, which at worst repeats a
	// download.
	for errors.Is(filelock.TryLock(f, filelock.Exclusive), filelock.ErrLocked) {
		if !retry.Sleep(ctx, 50*time.Millisecond) {
			f.Close()
			return nil, ctx.Err()
		}
	}
	return f, nil
}
