package archive

import (
	"archive/tar"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/mod/sumdb/dirhash"

	"github.com/assize-iac/assize/internal/support/tarwalk"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

const (
	providerFilesMax = 10_000
	window           = 4 << 20 // bounds the decoder's memory
)

// ProviderDigest converts a lock file's h1 checksum to hexadecimal. It returns "" for
// any other checksum.
func ProviderDigest(checksum string) string {
	encoded, ok := strings.CutPrefix(checksum, "h1:")
	sum, err := base64.StdEncoding.DecodeString(encoded)
	if !ok || err != nil || len(sum) != sha256.Size {
		return ""
	}
	return hex.EncodeToString(sum)
}

// ProviderChecksum is the inverse of [ProviderDigest].
func ProviderChecksum(digest string) string {
	sum, _ := hex.DecodeString(digest) // the checksum of an invalid digest matches nothing
	return "h1:" + base64.StdEncoding.EncodeToString(sum)
}

// HashProvider returns the digest of an unpacked provider.
func HashProvider(dir string) (string, error) {
	checksum, err := dirhash.HashDir(dir, "", dirhash.Hash1)
	return ProviderDigest(checksum), err
}

// PackProvider writes a provider's files as a sorted tar.zst, following links.
func PackProvider(w io.Writer, dir string) error {
	names, err := dirhash.DirFiles(dir, "")
	if err != nil {
		return err
	}
	compressed, err := zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(window))
	if err != nil {
		return err
	}
	defer compressed.Close()
	out, files := tar.NewWriter(compressed), os.DirFS(dir)
	slices.Sort(names)
	for _, name := range names {
		info, err := fs.Stat(files, name)
		if err != nil {
			return err
		}
		if err := writeEntry(out, files, name, info); err != nil {
			return err
		}
	}
	return cmp.Or(out.Close(), compressed.Close())
}

// VerifyProvider checks that a packed provider has the digest.
func VerifyProvider(r io.Reader, digest string) error {
	return readProvider(r, digest, func(_ string, content io.Reader) error {
		_, err := io.Copy(io.Discard, content)
		return err
	})
}

// UnpackProvider unpacks a provider package into the new directory dir. The directory appears atomically, and only if the
// package has the expected digest.
func UnpackProvider(r io.Reader, digest, dir string) error {
	staging, err := os.MkdirTemp(filepath.Dir(dir), "tmp-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(staging)
	err = readProvider(r, digest, func(name string, content io.Reader) error {
		name = filepath.Join(staging, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return err
		}
		for parent := filepath.Dir(name); parent != staging; parent = filepath.Dir(parent) {
			if err := os.Chmod(parent, 0o755); err != nil { // ignore the umask, because runs can have another user ID
				return err
			}
		}
		f, err := os.Create(name)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		// The digest does not cover modes, so the uploader must not choose them.
		if err == nil {
			err = f.Chmod(0o555)
		}
		if err == nil {
			err = f.Sync()
		}
		return cmp.Or(err, f.Close())
	})
	if err != nil {
		return err
	}
	if err = os.Chmod(staging, 0o755); err != nil {
		return err
	}
	if err := os.Rename(staging, dir); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil // another process has unpacked the same package first
}

// readProvider passes each file of a packed provider to consume, and verifies the package's digest. The files are in
// sorted order, so dirhash.Hash1 can be computed in the same pass.
func readProvider(r io.Reader, digest string, consume func(name string, content io.Reader) error) error {
	plain, err := zstd.NewReader(r, zstd.WithDecoderMaxWindow(window))
	if err != nil {
		return err
	}
	defer plain.Close()
	summary, previous := sha256.New(), ""
	err = tarwalk.Limits{Entries: providerFilesMax, Bytes: attempt.ProviderMax}.Walk(plain, func(h *tar.Header, content io.Reader) error {
		if h.Typeflag != tar.TypeReg || !fs.ValidPath(h.Name) || h.Name == "." || strings.Contains(h.Name, "\n") || h.Name <= previous {
			return errors.New("the package must contain only regular files with relative paths, in sorted order")
		}
		sum := sha256.New()
		err := consume(h.Name, io.TeeReader(content, sum))
		fmt.Fprintf(summary, "%x  %s\n", sum.Sum(nil), h.Name)
		previous = h.Name
		return err
	})
	if err == nil && hex.EncodeToString(summary.Sum(nil)) != digest {
		return errors.New("the package does not match its checksum")
	}
	return err
}
