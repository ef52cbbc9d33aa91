// Package tarwalk reads untrusted tar archives within limits. Callers check the names
// and types of entries.
package tarwalk

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
)

// Limits bound an archive's entries and their total size.
type Limits struct {
	Entries int
	Bytes   int64
}

// headerAllowance is the number of bytes that an archive may spend on each entry's headers and padding, on average.
const headerAllowance = 8 << 10

// An Error reports a fault of the archive or of its reader, as opposed to an error that a [Visitor] returns.
type Error struct{ error }

func (e Error) Unwrap() error { return e.error }

// A Visitor is called for every entry except global headers.
type Visitor func(h *tar.Header, content io.Reader) error

// WalkGzip is [Limits.Walk] for a tar.gz.
func (l Limits) WalkGzip(r io.Reader, visit Visitor) error {
	plain, err := gzip.NewReader(r)
	if err != nil {
		return Error{fmt.Errorf("it is not compressed with gzip: %w", err)}
	}
	return l.Walk(plain, visit)
}

// Walk visits the entries of a tar archive. It reads r to its end, because a decompressor verifies its checksum only there.
func (l Limits) Walk(r io.Reader, visit Visitor) error {
	stream := &io.LimitedReader{R: r, N: l.Bytes + int64(l.Entries+1)*headerAllowance}
	entries, left := tar.NewReader(stream), l.Bytes
	for n := 0; ; n++ {
		h, err := entries.Next()
		if err == io.EOF {
			if _, err = io.Copy(io.Discard, stream); err == nil && stream.N > 0 {
				return nil
			}
		}
		switch {
		case stream.N == 0 || err == nil && (n == l.Entries || h.Size > left): // a sparse file can exceed its stored size
			return Error{fmt.Errorf("it exceeds the limit of %d entries or %d MiB unpacked", l.Entries, l.Bytes>>20)}
		case err != nil:
			return Error{fmt.Errorf("it is truncated or damaged: %w", err)}
		case h.Typeflag == tar.TypeXGlobalHeader:
			continue
		}
		left -= max(h.Size, 0)
		if err := visit(h, entries); err != nil {
			return err
		}
	}
}
