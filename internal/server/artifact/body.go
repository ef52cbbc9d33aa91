package artifact

import (
	"crypto/sha256"
	"errors"
	"hash"
	"io"

	"github.com/tink-crypto/tink-go/v2/streamingaead/subtle"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A body uses Tink's AES256_GCM_HKDF_1MB: 1 MB segments, each authenticated with its position and
// whether it is the last. A body inside a header uses AES256_GCM_HKDF_4KB, with 4 KiB segments,
// because Tink allocates whole segments.
const (
	dataKeySize  = 32
	segmentSize  = 1 << 20
	smallSegment = 4 << 10
	segmentTag   = subtle.AESGCMHKDFTagSizeInBytes
	bodyOverhead = 1 + dataKeySize + subtle.AESGCMHKDFNoncePrefixSizeInBytes
)

func newCipher(dataKey []byte, segment int) (*subtle.AESGCMHKDF, error) {
	c, err := subtle.NewAESGCMHKDF(dataKey, "SHA256", dataKeySize, segment, 0)
	if err != nil {
		return nil, problem.New(api.Internal, "invalid artifact data key: %w", err)
	}
	return c, nil
}

// bodySize returns the encrypted size for size plaintext bytes, so that a body of another size can
// be rejected unread.
func bodySize(size int64, segment int64) int64 {
	each := segment - segmentTag
	segments := max(1, (size+bodyOverhead+each-1)/each)
	return bodyOverhead + size + segments*segmentTag
}

// encryptStream encrypts r to w, bound to the object's key.
func encryptStream(c *subtle.AESGCMHKDF, w io.Writer, key string, r io.Reader) (int64, error) {
	e, err := c.NewEncryptingWriter(w, []byte(key))
	if err != nil {
		return 0, err
	}
	n, err := io.Copy(e, r)
	if err != nil {
		return n, err
	}
	return n, e.Close()
}

// A Reader reads one artifact. Every byte it returns is authentic; completeness and the digest are
// verified only when it returns io.EOF (docs/operations/artifacts.md#verification).
type Reader struct {
	name   Name
	size   int64
	read   int64
	digest hash.Hash
	plain  io.Reader
	source *source
	err    error // the first error, returned by all later reads
}

func newReader(n Name, h header, dataKey []byte, body io.ReadCloser) (*Reader, error) {
	segment := segmentSize
	if h.inside != nil {
		segment = smallSegment
	}
	c, err := newCipher(dataKey, segment)
	if err != nil {
		return nil, err
	}
	r := &Reader{name: n, size: h.size, digest: sha256.New(), source: &source{body: body}}
	if r.plain, err = c.NewDecryptingReader(r.source, []byte(bodyKey(n.Kind, n.Owner, h.body))); err != nil {
		return nil, r.readError(err)
	}
	return r, nil
}

// Size returns the plaintext size in bytes.
func (r *Reader) Size() int64 { return r.size }

func (r *Reader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.plain.Read(p)
	r.read += int64(n)
	r.digest.Write(p[:n])
	switch {
	case err == io.EOF:
		r.err = r.verifyEnd()
	case err != nil:
		r.err = r.readError(err)
	}
	return n, r.err
}

// verifyEnd runs the whole-artifact checks and returns io.EOF if they pass.
func (r *Reader) verifyEnd() error {
	if r.read != r.size {
		return damagedError(r.name, "read %d bytes, but the header specifies %d", r.read, r.size)
	}
	if got := digestOf(r.digest); got != r.name.Digest {
		return damagedError(r.name, "content has the unexpected digest %s", got)
	}
	return io.EOF
}

// readError distinguishes an unavailable store from data that fails to decrypt.
func (r *Reader) readError(err error) error {
	if r.source.err != nil {
		return withCause(problem.New(api.Unavailable, "artifact %s could not be read", r.name), r.source.err)
	}
	return damagedError(r.name, "cannot decrypt the body: %w", err)
}

func (r *Reader) Close() error { return r.source.body.Close() }

// A source wraps the reader of a stored body and records its error, so that a failed read can be told from data that
// does not decrypt.
type source struct {
	body io.ReadCloser
	err  error
}

func (s *source) Read(p []byte) (int, error) {
	n, err := s.body.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}
