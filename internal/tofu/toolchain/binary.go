package toolchain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// maxBinary limits both a release archive and the binary in it.
const maxBinary = 512 << 20

func (s *Store) binaryPath(pin Pin) string {
	return filepath.Join(s.opts.Dir, strings.TrimPrefix(pin.Digest, "sha256:"), programName(pin.Name))
}

func programName(tool string) string {
	if runtime.GOOS == "windows" {
		return tool + ".exe"
	}
	return tool
}

// isInstalled reports whether the store holds an intact copy of pin.
func (s *Store) isInstalled(pin Pin) bool {
	s.markUsed(pin)
	path := s.binaryPath(pin)
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || !canRun(path) {
		return false
	}
	if _, ok := s.cachedPin(path, info); ok {
		return true
	}
	if digest, err := copyDigest(io.Discard, f, maxBinary); err != nil || digest != pin.Digest {
		return false
	}
	s.files.Store(path, knownFile{info, pin})
	return true
}

// canRun is false for a program without its execute bit, which some copies of a cache lose.
func canRun(path string) bool {
	_, err := exec.LookPath(path)
	return err == nil
}

func copyDigest(dst io.Writer, src io.Reader, limit int64) (string, error) {
	hash := sha256.New()
	// Copy with a 2 MiB buffer: large writes let Linux cache the file in large blocks of pages (folios), from which a
	// program starts faster.
	n, err := io.CopyBuffer(io.MultiWriter(dst, hash), io.LimitReader(src, limit+1), make([]byte, 2<<20))
	if n > limit {
		err = fmt.Errorf("file exceeds the limit of %d MiB", limit>>20)
	}
	return fmt.Sprintf("sha256:%x", hash.Sum(nil)), err
}

// createTemp creates a temporary file in the store. It also removes old temporary files, which killed processes have left.
func (s *Store) createTemp() (*os.File, error) {
	dir := filepath.Join(s.opts.Dir, "tmp")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > 2*downloadTimeout {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
	return os.CreateTemp(dir, "")
}

// addBinary stores a binary under its digest and returns a pin without a version. It needs
// no fsync: every process verifies a copy before its first use.
func (s *Store) addBinary(name string, src io.Reader) (Pin, error) {
	tmp, err := s.createTemp()
	if err != nil {
		return Pin{}, err
	}
	defer os.Remove(tmp.Name())
	digest, err := copyDigest(tmp, src, maxBinary)
	if err == nil {
		err = tmp.Chmod(0o555)
	}
	if err == nil {
		err = filelock.Lock(tmp, filelock.Exclusive)
	}
	err = cmp.Or(err, tmp.Close())
	if err != nil {
		return Pin{}, err
	}
	info, err := awaitWriters(tmp.Name())
	if err != nil {
		return Pin{}, err
	}
	pin := Pin{Name: name, Digest: digest}
	// Do not replace an intact copy of the binary, because that could detach it from a sandbox that is mounting it.
	if s.isInstalled(pin) {
		return pin, nil
	}
	path := s.binaryPath(pin)
	if err = os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return Pin{}, err
	}
	// On Windows, first remove any damaged copy of the binary, because it is read-only and a rename cannot replace it.
	if runtime.GOOS == "windows" {
		_ = os.Remove(path)
	}
	if err = filelock.Rename(tmp.Name(), path); err != nil {
		return Pin{}, err
	}
	s.files.Store(path, knownFile{info, pin})
	_, _ = Cache(s.opts.Dir).Prune(providerhost.CacheAge) // if pruning fails, the next installation tries again
	return pin, nil
}

// awaitWriters waits until no process has a new binary open for writing, which would make exec fail with ETXTBSY.
// A concurrently forked child may have inherited the file, and with it the exclusive lock. The file is closed on
// return, because Windows does not rename an open file.
func awaitWriters(path string) (os.FileInfo, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	_ = filelock.Lock(f, filelock.Shared)
	return f.Stat()
}

// fromPath pins and installs the first executable of that name on PATH.
func (s *Store) fromPath(ctx context.Context, name string) (Pin, error) {
	unlock, err := s.lockTool(ctx, name)
	if err != nil {
		return Pin{}, err
	}
	defer unlock()
	for _, dir := range filepath.SplitList(s.opts.Path) {
		path := filepath.Join(dir, name)
		info, err := os.Stat(path)
		if err != nil || !filepath.IsAbs(dir) || !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
			continue
		}
		if pin, ok := s.cachedPin(path, info); ok && s.isInstalled(pin) {
			return pin, nil
		}
		pin, err := s.addFile(ctx, name, path)
		if err != nil {
			return Pin{}, fmt.Errorf("cannot use %s: %w", path, err)
		}
		s.files.Store(path, knownFile{info, pin})
		return pin, nil
	}
	return Pin{}, errNotFound
}

func (s *Store) addFile(ctx context.Context, name, path string) (Pin, error) {
	f, err := os.Open(path)
	if err != nil {
		return Pin{}, err
	}
	defer f.Close()
	pin, err := s.addBinary(name, f)
	if err != nil {
		return Pin{}, err
	}
	// Ask the cached copy of the binary for its version, not the original. That ties the version to the copy's digest,
	// and most version managers' shims fail when they are run this way.
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "./"+name, "version", "-json")
	cmd.Dir, cmd.WaitDelay = filepath.Dir(s.binaryPath(pin)), time.Second
	cmd.Env = []string{"CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE=" + os.DevNull, "HOME=/nonexistent"}
	out, err := cmd.Output()
	var reported struct {
		Version string `json:"terraform_version"` // OpenTofu uses the same key
	}
	if err == nil {
		err = json.Unmarshal(out, &reported)
	}
	if err == nil && !selection.IsExact(reported.Version) {
		err = fmt.Errorf("invalid version %q", reported.Version)
	}
	if err != nil {
		return Pin{}, fmt.Errorf("`%s version -json` failed: %w; the executor's PATH needs the binary itself, not a version manager's shim", name, err)
	}
	pin.Version = reported.Version
	return pin, nil
}
