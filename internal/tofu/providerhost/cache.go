package providerhost

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/support/atomicfile"
)

const (
	// CacheAge is how long an unused entry is kept.
	CacheAge = 30 * 24 * time.Hour
	// cacheSize bounds the cache, in bytes. An AWS schema has about 7 MB.
	cacheSize = 256 << 20
)

// A Cache is a directory of provider schemas and package checksums. Each entry starts with a digest of its key
// and content, so a damaged or misplaced entry counts as absent.
type Cache string

func cacheKey(kind string, parts ...string) string {
	return fmt.Sprintf("%s-v1-%x", kind, sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}

func entryDigest(key string, content []byte) []byte {
	h := sha256.New()
	h.Write([]byte(key))
	h.Write(content)
	return h.Sum(nil)
}

func (c Cache) entryPath(key string) string { return filepath.Join(string(c), key) }

// readEntry returns an entry, or nil.
func (c Cache) readEntry(key string) []byte {
	data, err := os.ReadFile(c.entryPath(key))
	if c == "" || err != nil || len(data) < sha256.Size || !bytes.Equal(data[:sha256.Size], entryDigest(key, data[sha256.Size:])) {
		return nil
	}
	_ = os.Chtimes(c.entryPath(key), time.Time{}, time.Now()) // the modification time records the entry's last use
	return data[sha256.Size:]
}

// writeEntry stores an entry and prunes the cache. It ignores errors, because a missing entry only means that
// the work is done again.
func (c Cache) writeEntry(key string, content []byte) {
	if c == "" {
		return
	}
	_ = atomicfile.Write(c.entryPath(key), 0o600, append(entryDigest(key, content), content...))
	_, _ = c.Prune(CacheAge)
}

// ForgetSchemas removes from the cache the schemas that a host's report lists as served.
func (c Cache) ForgetSchemas(r Report) {
	for _, key := range r.Schemas {
		_ = os.Remove(c.entryPath(key))
	}
}

// Pruned counts the entries that pruning a cache removed and kept.
type Pruned struct {
	Removed      int   `json:"removed"`
	RemovedBytes int64 `json:"removed_bytes"`
	Kept         int   `json:"kept"`
	KeptBytes    int64 `json:"kept_bytes"`
}

// Prune removes the entries that were not used within age, and the least recently used entries beyond the size
// limit. It is safe to call while provider hosts are running.
func (c Cache) Prune(age time.Duration) (p Pruned, err error) {
	entries, err := os.ReadDir(string(c))
	var files []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, f := range files {
		if age > 0 && time.Since(f.ModTime()) < age && p.KeptBytes+f.Size() <= cacheSize {
			p.Kept, p.KeptBytes = p.Kept+1, p.KeptBytes+f.Size()
		} else if failure := os.Remove(c.entryPath(f.Name())); failure == nil {
			p.Removed, p.RemovedBytes = p.Removed+1, p.RemovedBytes+f.Size()
		} else if !errors.Is(failure, fs.ErrNotExist) {
			err = failure
		}
	}
	return p, err
}
