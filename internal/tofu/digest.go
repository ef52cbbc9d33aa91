package tofu

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// storedDigestSize is the file size from which a program's digest is cached on disk. Hashing a smaller file is
// cheaper than a cache entry.
const storedDigestSize = 1 << 20

// Digests caches program digests for commands that need them for many stacks, since a tool is about
// 100 MB. A modified or replaced program has a new identity or timestamp and is read again.
type Digests struct {
	Persistent bool   // also share the digests with later commands, through the user's cache directory
	Stamp      string // a result of [Tool.Stamp] from a trusted process, which saves hashing that program; may be empty

	mu    sync.Mutex
	known map[version]string
}

// A version identifies one version of a file's content by the file's metadata.
type version struct {
	device, inode uint64
	size          int64
	changed       int64 // the time of the last change to the file's content or attributes, which users cannot set
}

func (d *Digests) digestOf(f *os.File) (string, error) {
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	v, ok := versionOf(info)
	if d == nil || !ok {
		return digestOf(f)
	}
	if digest, ok := strings.CutSuffix(d.Stamp, " "+FileVersion(info)); ok {
		return digest, nil
	}
	d.mu.Lock() // hold the lock while hashing, so that stacks that start together read the program only once
	defer d.mu.Unlock()
	if known := d.known[v]; known != "" {
		return known, nil
	}
	var cache providerhost.Cache
	if d.Persistent && info.Size() >= storedDigestSize {
		cache = providerhost.Cache(CacheDir("digests"))
	}
	digest, err := cache.FileDigest(info, func() (string, error) { return digestOf(f) })
	if err == nil {
		if d.known == nil {
			d.known = map[version]string{}
		}
		d.known[v] = digest
	}
	return digest, err
}

// Stamp returns the program's digest together with metadata that changes whenever the program's file does, or "" if the
// file cannot be read.
func (t Tool) Stamp() string {
	// Read the metadata before hashing, so that a change to the file during the hash makes the stamp outdated.
	info, err := os.Stat(t.Path)
	if err != nil {
		return ""
	}
	digest, err := t.Digest()
	if err != nil {
		return ""
	}
	return digest + " " + FileVersion(info)
}

func digestOf(r io.Reader) (string, error) {
	h := sha256.New()
	_, err := io.Copy(h, r)
	return "sha256:" + hex.EncodeToString(h.Sum(nil)), err
}

// FileVersion returns a text that changes with a file's content, even if the modification time is restored. It
// needs the file's change time, which only Linux supplies; on other systems the text is constant.
func FileVersion(info os.FileInfo) string {
	v, _ := versionOf(info)
	return fmt.Sprint(v)
}
