// Package hashing computes the digests in a plan's binding. Saved plans store them, so their
// formats must not change.
package hashing

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash"
	"io"
	"os"

	"github.com/assize-iac/assize/internal/runner/disk"
)

// Values returns the digest of values that can be encoded as JSON.
func Values(values ...any) string {
	h := sha256.New()
	if err := json.NewEncoder(h).Encode(values); err != nil {
		return rand.Text() // values that cannot be encoded get a random digest, which matches no other
	}
	return Format(h)
}

// Parts returns a salted digest of each non-empty value in address, which holds settings such as a backend's bucket and key.
func Parts(salt string, address map[string]string) map[string]string {
	digests := map[string]string{}
	for name, value := range address {
		if value != "" {
			digests[name] = Values(salt, name, value)
		}
	}
	return digests
}

// File returns the file's digest, as sha256sum computes it.
func File(path string) (string, error) {
	f, err := disk.OpenRegular(path)
	if err != nil {
		return "", disk.ReadError(path, err)
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", disk.ReadError(path, err)
	}
	return Format(h), nil
}

// CopyFile copies a file and returns its digest. It hashes the bytes as it writes them, so
// that the digest matches the copy even if the source changes.
func CopyFile(from, to string) (digest string, err error) {
	src, err := os.Open(from)
	if err != nil {
		return "", disk.ReadError(from, err)
	}
	defer src.Close()
	dst, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return "", disk.WriteError(to, err)
	}
	h := sha256.New()
	_, err = io.Copy(io.MultiWriter(dst, h), src)
	if err = errors.Join(err, dst.Close()); err != nil {
		return "", disk.WriteError(to, err)
	}
	return Format(h), nil
}

// Format returns a SHA-256 sum in the form that a warrant stores.
func Format(h hash.Hash) string { return "sha256:" + hex.EncodeToString(h.Sum(nil)) }
