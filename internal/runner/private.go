package runner

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/filelock"
	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/problem"
)

// dirName is the subdirectory of a stack that holds plans. They contain secrets in clear text, so
// it is private to its owner and ignored by git (docs/concepts/warrant.md#files).
const dirName = ".assize"

const temporaryPrefix = "tmp-"

// tempFilePrefix is the prefix of a temporary file awaiting its rename, possibly in a directory that
// Assize does not own.
const tempFilePrefix = ".assize-tmp-"

// A privateDir is one process's temporary directory. It is locked while in use, which distinguishes it
// from the leftovers of a killed process.
type privateDir struct {
	path string
	lock *os.File
}

func (s *Stack) newPrivate() (*privateDir, error) {
	home, err := s.prepareHome()
	if err != nil {
		return nil, err
	}
	sweepLeftovers(home)
	path, err := os.MkdirTemp(home, temporaryPrefix)
	if err != nil {
		return nil, writeError(home, err)
	}
	return holdPrivate(path), nil
}

// holdPrivate locks a directory, so that [sweepLeftovers] leaves it alone. Where a file system has no
// locks, nothing is swept.
func holdPrivate(path string) *privateDir {
	p := &privateDir{path: path}
	p.lock, _ = filelock.Acquire(path)
	return p
}

// close removes the directory. Saved files are elsewhere by then.
func (p *privateDir) close() {
	if p.lock != nil {
		p.lock.Close()
	}
	// If this fails, the next run removes the leftovers.
	_ = os.RemoveAll(p.path)
}

// homeDir returns the directory for this stack's own files. Instances share only their configuration
// directory.
func (s *Stack) homeDir() string {
	home := s.PrivateDir()
	if name := s.settings.Instance; name != "" {
		home = filepath.Join(home, instancesName, name)
	}
	return home
}

// PrivateDir returns the private directory that the stack's instances share.
func (s *Stack) PrivateDir() string {
	if s.privateDir != "" {
		return s.privateDir
	}
	return PrivateDir(s.Dir())
}

func (s *Stack) makePrivateDir() (string, error) {
	if s.privateDir != "" {
		return s.privateDir, nil
	}
	s.makeUnitDir()
	return Private(s.Dir())
}

// instancesName is the directory that holds each instance's home, named after the instance.
const instancesName = "instances"

// prepareHome creates the stack's home directory with owner-only access.
func (s *Stack) prepareHome() (string, error) {
	home, err := s.makePrivateDir()
	if err != nil || s.settings.Instance == "" {
		return home, err
	}
	for _, dir := range []string{filepath.Dir(s.homeDir()), s.homeDir()} {
		if err := makePrivate(dir); err != nil {
			return "", err
		}
	}
	return s.homeDir(), nil
}

// Private creates and returns the private directory of dir, which is a stack's directory or the
// root.
func Private(dir string) (string, error) {
	home := PrivateDir(dir)
	if err := makePrivate(home); err != nil {
		return "", err
	}
	return home, keepFromGit(filepath.Join(home, ".gitignore"))
}

func makePrivate(home string) error {
	if err := os.Mkdir(home, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return writeError(home, err)
	}
	if err := refuseLink(home); err != nil {
		return err
	}
	if err := os.Chmod(home, 0o700); err != nil {
		return writeError(home, err)
	}
	return nil
}

// refuseLinks rejects a symlink at every directory down to the stack's home.
func (s *Stack) refuseLinks() error {
	for _, dir := range []string{s.PrivateDir(), filepath.Dir(s.homeDir()), s.homeDir()} {
		if dir == s.Dir() {
			continue // it may well be a link
		}
		if err := refuseLink(dir); err != nil {
			return err
		}
	}
	return nil
}

// refuseLink rejects a directory that is a link. A checkout could use one to expose plans to other
// users or to delete unrelated files.
func refuseLink(home string) error {
	info, err := os.Lstat(home)
	if err == nil && !info.IsDir() {
		return problem.New(api.Conflict, "%s must be a directory, not a file or symbolic link", home).WithHint("remove it")
	}
	return nil
}

// keepFromGit rewrites the file unless it has the expected content, since a truncated or checked-in
// one could let git track plans. The write is atomic and replaces a link rather than following it.
func keepFromGit(path string) error {
	info, err := os.Lstat(path)
	if err == nil && info.Mode().IsRegular() {
		if data, err := os.ReadFile(path); err == nil && string(data) == ignoreText {
			return nil
		}
	}
	return writePrivateFile(strings.NewReader(ignoreText), path)
}

// ignoreText ignores everything but hooks, because a stack may be at the repository root.
const ignoreText = "*\n!/hooks/\n!/hooks/*\n"

// claimedName matches the temporary name that [Saved.Claim] gives a warrant.
var claimedName = lazy.Regexp(`\.warrant\.json\.[A-Z2-7]{26}$`)

// sweepLeftovers removes the leftovers of killed processes from Assize's own directory.
func sweepLeftovers(home string) {
	sweepNamed(home, func(name string) bool {
		return strings.HasPrefix(name, temporaryPrefix) || strings.HasPrefix(name, tempFilePrefix) || claimedName().MatchString(name)
	})
}

// sweepBeside does the same in the --out directory. That belongs to the user, so only names unique
// to Assize are removed.
func sweepBeside(warrant string) {
	base := filepath.Base(warrant)
	sweepNamed(filepath.Dir(warrant), func(name string) bool {
		return strings.HasPrefix(name, tempFilePrefix) || (strings.HasPrefix(name, base+".") && claimedName().MatchString(name))
	})
}

// sweepNamed skips locked entries, whose process is still running.
func sweepNamed(dir string, ours func(name string) bool) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return
	}
	for _, e := range entries {
		if !ours(e.Name()) || (!e.IsDir() && !e.Type().IsRegular()) {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if f, err := filelock.Acquire(path); err == nil {
			_ = os.RemoveAll(path)
			f.Close()
		}
	}
}

func writeError(path string, err error) error {
	var pe *fs.PathError
	if errors.As(err, &pe) {
		err = pe.Err
	}
	var le *os.LinkError
	if errors.As(err, &le) {
		err = le.Err // omit its names too; one is temporary
	}
	return problem.New(api.Unavailable, "%s cannot be written: %w", path, err)
}

// LockPrivate locks a file in the private directory of dir until the result is closed.
// The error is [api.Locked] while another process holds it.
func LockPrivate(dir, name string) (*os.File, error) {
	home, err := Private(dir)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(home, name)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDONLY, 0o600)
	if err != nil {
		return nil, writeError(path, err)
	}
	f.Close()
	if f, err = filelock.Acquire(path); err != nil {
		return nil, problem.New(api.Locked, "%s is locked: %w", path, err)
	}
	sweepLeftovers(home) // a root that is not a stack is swept nowhere else
	return f, nil
}

// PrivateLocked reports whether a process holds the lock of [LockPrivate].
func PrivateLocked(dir, name string) bool {
	f, err := os.Open(filepath.Join(PrivateDir(dir), name))
	if err != nil {
		return false
	}
	defer f.Close()
	return filelock.TryLock(f, filelock.Shared) != nil
}

// ReadPrivate reads a file in the private directory of dir.
func ReadPrivate(dir, name string) ([]byte, error) {
	if err := refuseLink(PrivateDir(dir)); err != nil {
		return nil, err
	}
	return readRegular(filepath.Join(PrivateDir(dir), name))
}

// readRegular reads a file, and refuses a pipe or device.
func readRegular(path string) ([]byte, error) {
	f, err := openRegular(path)
	if err != nil {
		return nil, readError(path, err)
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	if err != nil {
		return nil, readError(path, err)
	}
	return data, nil
}

// WriteFile atomically replaces a file, with access for its owner only.
func WriteFile(path string, data []byte) error { return writePrivateFile(bytes.NewReader(data), path) }
