package artifact

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"gocloud.dev/blob"
	"gocloud.dev/blob/fileblob"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// OpenTree opens an existing file tree.
func OpenTree(dir string, keys Keys) (*Store, error) {
	info, err := os.Stat(dir)
	if err == nil && !info.IsDir() {
		err = errors.New("not a directory")
	}
	if err != nil {
		return nil, problem.New(api.NotFound, "no artifacts found in %s: %w", dir, err)
	}
	return openTree(dir, keys)
}

// CreateTree opens a file tree, creating it if necessary.
func CreateTree(dir string, keys Keys) (*Store, error) {
	// The directories for headers and for bodies are both created now, so that a copy of the tree always has both.
	for _, part := range []string{headerPrefix, bodyPrefix} {
		if err := os.MkdirAll(filepath.Join(dir, part), 0o700); err != nil {
			return nil, problem.New(api.Unavailable, "cannot store artifacts in %s: %w", dir, err)
		}
	}
	return openTree(dir, keys)
}

func openTree(dir string, keys Keys) (*Store, error) {
	// Symbolic links in dir are resolved, because a directory walk does not follow them and would find the store empty.
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, problem.New(api.Unavailable, "cannot access the artifact store: %w", err)
	}
	bucket, err := fileblob.OpenBucket(dir, &fileblob.Options{
		// Temporary files are written beside their target, because a rename is atomic only within one file system.
		NoTempDir:   true,
		Metadata:    fileblob.MetadataDontWrite,
		DirFileMode: 0o700,
	})
	if err != nil {
		return nil, problem.New(api.Unavailable, "cannot store artifacts in %s: %w", dir, err)
	}
	s := New(bucket, keys)
	s.dir, s.dirs.root = dir, dir
	if s.root, err = os.Stat(dir); err != nil {
		return nil, problem.New(api.Unavailable, "cannot access the artifact store: %w", err)
	}
	return s, nil
}

// checkMounted refuses to write if the tree is no longer the one that was opened. Data written to an
// unmounted mount point would be lost.
func (s *Store) checkMounted() error {
	if s.dir == "" {
		return nil
	}
	now, err := os.Stat(s.dir)
	if err == nil && os.SameFile(s.root, now) {
		return nil
	}
	return problem.New(api.Unavailable, "the artifact directory was removed or replaced while in use").
		WithHint("check that its disk is mounted, then restart the server")
}

// durable is a writer whose bytes are on disk once it is closed. S3 guarantees that by itself. A file tree needs a
// sync, because a crash could otherwise leave a file without its content, or lose the file.
type durable struct {
	*blob.Writer
	cancel context.CancelFunc // makes Close discard the write
	file   *os.File           // the file being written; nil if the store is an S3 bucket
	dirs   *directories
}

// Close commits the object, or returns an error.
func (d *durable) Close() error {
	defer d.cancel()
	if d.file == nil {
		return d.Writer.Close()
	}
	if err := d.file.Sync(); err != nil {
		d.abort()
		return err
	}
	if err := d.Writer.Close(); err != nil {
		return err
	}
	return d.dirs.syncDirectory(filepath.Dir(d.file.Name()))
}

// abort discards the write. After Close it does nothing.
func (d *durable) abort() {
	d.cancel()
	d.Writer.Close()
}

// depth is the most directories above an object, including the root: tree/header/KIND/OWNER. A write may have created
// any of them.
const depth = 4

// A directories records the directories whose path from the tree's root is already synced to disk. Directories are
// never removed, so they need not be synced again for each object, which would be half the cost of a small write.
type directories struct {
	root   string // of the tree
	mu     sync.Mutex
	synced map[string]bool
}

// syncedMax limits the recorded directories. The record is cleared when it is full.
const syncedMax = 10_000

// syncDirectory flushes a directory's changes, and its ancestors' entries, to disk.
func (d *directories) syncDirectory(dir string) error {
	var safe []string
	for range depth {
		f, err := os.Open(dir)
		if err != nil {
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
		if d.isSynced(dir) {
			break
		}
		safe = append(safe, dir)
		if dir == d.root {
			break
		}
		dir = filepath.Dir(dir)
	}
	d.markSynced(safe)
	return nil
}

func (d *directories) isSynced(dir string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.synced[dir]
}

func (d *directories) markSynced(dirs []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.synced == nil || len(d.synced) > syncedMax {
		d.synced = map[string]bool{}
	}
	for _, dir := range dirs {
		d.synced[dir] = true
	}
}
