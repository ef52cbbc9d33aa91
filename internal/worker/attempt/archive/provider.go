package archive

import (
	"archive/tar"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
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
	window           = 4 << 20 // the zstd window size, which bounds the decoder's memory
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
	sum, _ := hex.DecodeString(digest) // ignore the error: an invalid digest yields a checksum that matches no package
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
	return installProvider(dir, func(consume fileConsumer) error { return readProvider(r, digest, consume) })
}

// CopyProvider is [UnpackProvider] for a package that is not packed. It hashes the bytes that it copies, so the files
// may belong to a sandbox that is still running.
func CopyProvider(files fs.FS, digest, dir string) error {
	return installProvider(dir, func(consume fileConsumer) error { return walkProvider(files, digest, consume) })
}

// A fileConsumer reads one file of a package to its end.
type fileConsumer func(name string, content io.Reader) error

func installProvider(dir string, read func(fileConsumer) error) error {
	staging, err := os.MkdirTemp(filepath.Dir(dir), "tmp-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(staging)
	err = read(func(name string, content io.Reader) error {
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
		// Set a fixed file mode. The digest does not cover modes, so the uploader must not choose them.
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

// readProvider passes each file of a packed provider to consume, and verifies the package's digest.
func readProvider(r io.Reader, digest string, consume fileConsumer) error {
	plain, err := zstd.NewReader(r, zstd.WithDecoderMaxWindow(window))
	if err != nil {
		return err
	}
	defer plain.Close()
	v := verifier{summary: sha256.New(), consume: consume}
	err = tarwalk.Limits{Entries: providerFilesMax, Bytes: attempt.ProviderMax}.Walk(plain, func(h *tar.Header, content io.Reader) error {
		return v.addFile(h.Name, h.Typeflag == tar.TypeReg, content)
	})
	return cmp.Or(err, v.checkDigest(digest))
}

// walkProvider is [readProvider] for an unpacked provider.
func walkProvider(files fs.FS, digest string, consume fileConsumer) error {
	names, err := listProviderFiles(files)
	if err != nil {
		return err
	}
	v := verifier{summary: sha256.New(), consume: consume}
	content := &io.LimitedReader{N: attempt.ProviderMax} // a package that is cut short does not match its digest
	for _, name := range names {
		f, err := files.Open(name)
		if err != nil {
			return err
		}
		info, err := f.Stat()
		if content.R = f; err == nil {
			err = v.addFile(name, info.Mode().IsRegular(), content)
		}
		if err := cmp.Or(err, f.Close()); err != nil {
			return err
		}
	}
	return v.checkDigest(digest)
}

// listProviderFiles returns the sorted names of a package's files.
func listProviderFiles(files fs.FS) (names []string, _ error) {
	entries := 0
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if entries++; entries > providerFilesMax {
			return fmt.Errorf("the package exceeds the limit of %d entries", providerFilesMax)
		}
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	})
	slices.Sort(names)
	return names, err
}

// A verifier computes the h1 checksum (dirhash.Hash1) of a provider package while it passes the package's files on. One
// pass is enough, because the files arrive in sorted order.
type verifier struct {
	consume  fileConsumer
	summary  hash.Hash
	previous string
}

func (v *verifier) addFile(name string, regular bool, content io.Reader) error {
	if !regular || !fs.ValidPath(name) || name == "." || strings.Contains(name, "\n") || name <= v.previous {
		return errors.New("the package must contain only regular files with relative paths, in sorted order")
	}
	sum := sha256.New()
	err := v.consume(name, io.TeeReader(content, sum))
	fmt.Fprintf(v.summary, "%x  %s\n", sum.Sum(nil), name)
	v.previous = name
	return err
}

func (v *verifier) checkDigest(digest string) error {
	if hex.EncodeToString(v.summary.Sum(nil)) != digest {
		return errors.New("the package does not match its checksum")
	}
	return nil
}

// SameProvider reports whether two unpacked providers have the same files, and therefore the same digest. Comparing is
// several times faster than hashing.
func SameProvider(dir, other string) bool {
	names, err := listProviderFiles(os.DirFS(dir))
	otherNames, errOther := listProviderFiles(os.DirFS(other))
	differs := func(name string) bool { return !sameFile(filepath.Join(dir, name), filepath.Join(other, name)) }
	return err == nil && errOther == nil && slices.Equal(names, otherNames) && !slices.ContainsFunc(names, differs)
}

func sameFile(name, other string) bool {
	a, errA := os.Open(name)
	b, errB := os.Open(other)
	defer a.Close() // Close is safe even if Open has failed and the file is nil
	defer b.Close()
	if errA != nil || errB != nil {
		return false
	}
	blockA, blockB := make([]byte, 128<<10), make([]byte, 128<<10)
	for {
		n, errA := io.ReadFull(a, blockA)
		m, errB := io.ReadFull(b, blockB)
		if errA != errB || !bytes.Equal(blockA[:n], blockB[:m]) {
			return false
		}
		if errA != nil {
			return errA == io.EOF || errA == io.ErrUnexpectedEOF
		}
	}
}
