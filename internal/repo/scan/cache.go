package scan

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/support/atomicfile"
)

// Limits of the scan cache.
const (
	cacheSizeMax  = 256 << 20 // the maximum size in bytes of the cache for one scanned root
	cacheFilesMax = 32        // the number of cache files that are kept, one for each scanned root
)

// A Cache stores parsed directories between scans, keyed by a digest of path and content. A scan
// still reads every file, so no change is missed; the cache only saves parsing
// (docs/concepts/scan.md#cache). A nil Cache stores nothing.
type Cache struct {
	name string // the path of the cache file
	kept map[string][]byte

	mu    sync.Mutex
	used  map[string][]byte
	fresh bool // used has entries that are not saved yet
}

// OpenCache loads the cache for root, an absolute path. It returns nil if caching is unavailable,
// and an empty cache if the file is damaged or from another version.
func OpenCache(root string) *Cache {
	dir, err := os.UserCacheDir()
	if err != nil || version() == "" {
		return nil
	}
	if rel, err := filepath.Rel(root, dir); err == nil && filepath.IsLocal(rel) {
		return nil // never write into a checkout
	}
	sum := sha256.Sum256([]byte(root))
	c := &Cache{name: filepath.Join(dir, "assize", fmt.Sprintf("scan-%x", sum[:12])), used: map[string][]byte{}}
	c.kept = readCache(c.name)
	return c
}

// readCache reads a cache file: a header line with the writer and the digest of the rest, then one
// line per entry. A missing, unreadable or damaged file counts as an empty cache.
func readCache(name string) map[string][]byte {
	info, err := os.Lstat(name)
	if err != nil || !info.Mode().IsRegular() || runtime.GOOS != "windows" && info.Mode().Perm()&0o022 != 0 || info.Size() > cacheSizeMax {
		return nil
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil
	}
	head, rest, _ := bytes.Cut(data, []byte("\n"))
	if string(head) != cacheHeader(rest) {
		return nil
	}
	kept := make(map[string][]byte, bytes.Count(rest, []byte("\n")))
	for line := range bytes.Lines(rest) {
		key, entry, _ := bytes.Cut(bytes.TrimSuffix(line, []byte("\n")), []byte(" "))
		kept[string(key)] = entry
	}
	return kept
}

func cacheHeader(rest []byte) string { return fmt.Sprintf("%s %x", version(), sha256.Sum256(rest)) }

// version identifies this build, or is "" if that is impossible. The executable's
// size and time distinguish builds of uncommitted code, whose build information is equal.
var version = sync.OnceValue(func() string {
	name, err := os.Executable()
	if err != nil {
		return ""
	}
	info, err := os.Stat(name)
	build, ok := debug.ReadBuildInfo()
	if err != nil || !ok {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendln(nil, build, info.Size(), info.ModTime().UnixNano()))
	return "assize scan " + hex.EncodeToString(sum[:16])
})

// cacheKey returns the cache key of a directory as read by tool.
func cacheKey(dir, tool string, files []file) string {
	h := sha256.New()
	fmt.Fprintf(h, "%q %q\n", dir, tool)
	for _, f := range files {
		fmt.Fprintf(h, "%q ", path.Base(f.name))
		h.Write(f.sum[:])
	}
	return hex.EncodeToString(h.Sum(nil))
}

// get returns the entry for a key.
func (c *Cache) get(key string) (f fact, ok bool) {
	if c == nil || c.kept[key] == nil {
		return fact{}, false
	}
	text := c.kept[key]
	if json.Unmarshal(text, &f) != nil {
		return fact{}, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.used[key] = text
	return f, true
}

func (c *Cache) put(key string, f fact) {
	if c == nil {
		return
	}
	text, err := json.Marshal(f)
	if err != nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.used[key], c.fresh = text, true
}

// Save stores only the entries used since the cache was opened. If it fails, the next scan parses
// again.
func (c *Cache) Save() error {
	if c == nil || !c.fresh {
		return nil
	}
	var rest bytes.Buffer
	for _, key := range slices.Sorted(maps.Keys(c.used)) {
		fmt.Fprintf(&rest, "%s %s\n", key, c.used[key])
	}
	dir := filepath.Dir(c.name)
	// Create only these two directories, not their parents: a user without a home directory gets no cache.
	_ = os.Mkdir(filepath.Dir(dir), 0o700)
	_ = os.Mkdir(dir, 0o700)
	err := atomicfile.WriteFunc(c.name, 0o600, func(w io.Writer) error {
		if _, err := io.WriteString(w, cacheHeader(rest.Bytes())+"\n"); err != nil {
			return err
		}
		_, err := rest.WriteTo(w)
		return err
	})
	if err == nil {
		sweepCaches(dir)
	}
	return err
}

// sweepCaches removes the caches of the roots that were scanned longest ago.
func sweepCaches(dir string) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return
	}
	var infos []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && (strings.HasPrefix(e.Name(), "scan-") || strings.HasPrefix(e.Name(), atomicfile.TempPrefix)) {
			infos = append(infos, info)
		}
	}
	slices.SortFunc(infos, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, old := range infos[min(len(infos), cacheFilesMax):] {
		if strings.HasPrefix(old.Name(), ".") && time.Since(old.ModTime()) < time.Hour {
			continue // another process is writing it
		}
		_ = os.Remove(filepath.Join(dir, old.Name()))
	}
}
