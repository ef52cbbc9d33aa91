package git

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// cacheTime is how long a mirror keeps a submodule or an LFS file that no commit has used.
const cacheTime = 7 * 24 * time.Hour

// A store is a bare repository that exports files as a clone writes them. Git's built-in
// conversions apply, such as eol. No filter can run, because none is configured.
type store struct{ Checkout }

// openStore creates a store in dir, or takes over that of an earlier process.
func openStore(ctx context.Context, dir string, env ...string) (store, error) {
	s := store{Checkout{dir: dir, env: append(append(isolatedEnv(), "GIT_DIR="+dir), env...)}}
	if err := removeMatches(dir, "*.lock", "refs/*/*.lock"); err != nil {
		return s, err
	}
	if err := os.MkdirAll(filepath.Join(dir, "info"), 0o700); err != nil {
		return s, err
	}
	if _, err := s.runGit(ctx, "init", "--bare", "--quiet", "--template="); err != nil {
		return s, err
	}
	if err := os.WriteFile(filepath.Join(dir, "info", "attributes"), []byte("* -export-ignore -export-subst\n"), 0o600); err != nil {
		return s, err
	}
	return s, touchFile(dir)
}

// streamCommand runs a command on a commit and passes its output to read. An error of read stops it.
func (s store) streamCommand(ctx context.Context, commit string, args []string, read func(io.Reader) error) error {
	if !isCommit(commit) {
		return problem.New(api.Invalid, "invalid commit ID %.70q", commit)
	}
	cmd := s.gitCommand(ctx, append(args, commit)...)
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := read(pipe); err != nil {
		_, _ = cmd.Process.Kill(), cmd.Wait()
		return err
	}
	_, err = io.Copy(io.Discard, pipe) // the padding of a tar file
	if err := cmp.Or(err, cmd.Wait()); err != nil {
		return problem.New(api.Unavailable, "cannot read commit %s; the forge may not have published it yet: %w", shortCommit(commit), err)
	}
	return nil
}

// cacheDir returns the directory for the "modules" or "lfs" objects of one URL. URLs share
// nothing, so a commit cannot name an object of a repository that it may not read.
func (m *Mirror) cacheDir(kind, url string) string {
	return filepath.Join(m.dir, kind, fmt.Sprintf("%x", sha256.Sum256([]byte(url))))
}

// pruneCaches deletes unused submodules and LFS files, at most once an hour.
func (m *Mirror) pruneCaches() (err error) {
	if time.Since(m.pruned) < time.Hour {
		return nil
	}
	m.pruned = time.Now()
	for _, pattern := range []string{"modules/*", "lfs/*/*"} {
		names, _ := fs.Glob(os.DirFS(m.dir), pattern) // the pattern is valid
		for _, name := range names {
			name = filepath.Join(m.dir, name)
			if info, _ := os.Stat(name); info != nil && time.Since(info.ModTime()) > cacheTime {
				err = errors.Join(err, os.RemoveAll(name))
			}
		}
	}
	return err
}

func touchFile(name string) error { return os.Chtimes(name, time.Time{}, time.Now()) }

func removeMatches(dir string, patterns ...string) (err error) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // the pattern is valid
		for _, name := range names {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	return err
}
