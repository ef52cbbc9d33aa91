package tooltest

import (
	"os"
	"path/filepath"
	"testing"
)

// sharedCaches are the directories of Assize's cache that tests can share, because their content depends only on a program's
// bytes. Filling them takes longer than a small plan, because the whole program is hashed.
var sharedCaches = []string{"digests", "versions"}

// Caches creates cache directories that share the digests and versions of programs, and nothing else.
type Caches struct{ root string }

// NewCaches returns caches that are removed when a test and its subtests end.
func NewCaches(t testing.TB) Caches { return Caches{root: t.TempDir()} }

// Add creates a cache directory, and returns its path for use as XDG_CACHE_HOME.
func (c Caches) Add() (string, error) {
	dir, err := os.MkdirTemp(c.root, "cache")
	if err != nil {
		return "", err
	}
	if err := os.Mkdir(filepath.Join(dir, "assize"), 0o700); err != nil {
		return "", err
	}
	for _, name := range sharedCaches {
		shared := filepath.Join(c.root, name)
		if err := os.MkdirAll(shared, 0o700); err != nil {
			return "", err
		}
		if err := os.Symlink(shared, filepath.Join(dir, "assize", name)); err != nil {
			return "", err
		}
	}
	return dir, nil
}
