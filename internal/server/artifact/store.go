package artifact

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"

	"gocloud.dev/blob"
	"gocloud.dev/gcerrors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Store keeps artifacts in a bucket. It is safe for concurrent use, also by several processes,
// which all see each other's writes.
type Store struct {
	bucket *blob.Bucket
	keys   Keys
	dir    string      // the directory of a file tree; empty for a bucket
	root   os.FileInfo // describes dir as it was when the store was opened
	dirs   *directories
	small  int64 // the size up to which a body is in its header, in bytes

	// maintenanceMu serialises Rotate and Sweep within this process only.
	maintenanceMu *sync.Mutex
}

// New returns a store in a dedicated bucket or prefix. The bucket must be strongly consistent and
// support conditional creates, as S3 does (If-None-Match).
func New(bucket *blob.Bucket, keys Keys) *Store {
	return &Store{bucket: bucket, keys: keys, maintenanceMu: &sync.Mutex{}, dirs: &directories{}, small: Small}
}

func (s *Store) Close() error { return s.bucket.Close() }

// Put stores the content of r under name and returns its size in bytes. It returns an invalid error
// if the content does not match the name's digest. No error leaves a partial artifact
// (docs/operations/artifacts.md#writes). Putting an existing artifact still requires its full
// content.
func (s *Store) Put(ctx context.Context, name Name, r io.Reader) (int64, error) {
	if err := name.validate(); err != nil {
		return 0, err
	}
	d, err := s.writeDraft(ctx, name.Kind, name.Owner, r)
	if err != nil {
		return 0, err
	}
	if d.digest != name.Digest {
		s.dropDraft(ctx, d)
		return 0, problem.New(api.Invalid, "digest mismatch for %s: received %s", name, d.digest).
			WithHint("the upload was truncated or altered in transit; send it again")
	}
	return d.size, s.commitDraft(ctx, name, d)
}

// Add stores the content of r and returns its name and size in bytes. If the digest is known, Put
// is safer: Add treats a premature io.EOF as a shorter artifact.
func (s *Store) Add(ctx context.Context, kind, owner string, r io.Reader) (Name, int64, error) {
	if err := checkOwner(kind, owner); err != nil {
		return Name{}, 0, err
	}
	d, err := s.writeDraft(ctx, kind, owner, r)
	if err != nil {
		return Name{}, 0, err
	}
	name := Name{Kind: kind, Owner: owner, Digest: d.digest}
	if err := s.commitDraft(ctx, name, d); err != nil {
		return Name{}, 0, err
	}
	return name, d.size, nil
}

// Open opens an artifact for reading. The error is not_found if it does not exist, wraps ErrDamaged
// if it cannot be decrypted, and is unavailable if neither can be determined.
func (s *Store) Open(ctx context.Context, name Name) (*Reader, error) {
	if err := name.validate(); err != nil {
		return nil, err
	}
	r, err := s.openArtifact(ctx, name)
	if errors.Is(err, errNoBody) {
		// The artifact's header may have been replaced, and its old body swept, during the first attempt.
		r, err = s.openArtifact(ctx, name)
	}
	return r, err
}

// Has reports whether an artifact exists. It returns an error if it exists but does not open.
func (s *Store) Has(ctx context.Context, name Name) (bool, error) {
	r, err := s.Open(ctx, name)
	if problem.Code(err) == api.NotFound {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, r.Close()
}

func (s *Store) openArtifact(ctx context.Context, name Name) (*Reader, error) {
	h, dataKey, err := s.readHeader(ctx, name)
	if err != nil {
		return nil, err
	}
	body, err := s.openBody(ctx, name, h)
	if err != nil {
		return nil, err
	}
	r, err := newReader(name, h, dataKey, body)
	if err != nil {
		body.Close()
		return nil, err
	}
	return r, nil
}

// openBody opens a body that has the expected length.
func (s *Store) openBody(ctx context.Context, name Name, h header) (io.ReadCloser, error) {
	if h.inside != nil {
		return io.NopCloser(bytes.NewReader(h.inside)), nil
	}
	body, err := s.bucket.NewReader(ctx, bodyKey(name.Kind, name.Owner, h.body), nil)
	if err != nil {
		return nil, bodyReadError(name, err)
	}
	if got, want := body.Size(), bodySize(h.size, segmentSize); got != want {
		body.Close()
		return nil, damagedError(name, "its body has %d bytes instead of %d", got, want)
	}
	return body, nil
}

// Delete removes an artifact. The caller must ensure that it is unreferenced
// (docs/operations/artifacts.md#garbage-collection). It needs no key. A missing artifact is not an
// error.
func (s *Store) Delete(ctx context.Context, name Name) error {
	if err := name.validate(); err != nil {
		return err
	}
	data, err := s.headerBytes(ctx, name)
	if problem.Code(err) == api.NotFound {
		return nil
	}
	if err != nil {
		return err
	}
	// Remove the header first: an orphaned body is harmless, but a header without a body is damage.
	if err := s.removeObject(ctx, name.headerKey()); err != nil {
		return err
	}
	if h, err := decodeHeader(data); err == nil && h.inside == nil {
		return s.removeObject(ctx, bodyKey(name.Kind, name.Owner, h.body))
	}
	return nil // Sweep finds the body that no header names
}

// readHeader reads the header of an artifact, and returns it with the unwrapped data key.
func (s *Store) readHeader(ctx context.Context, name Name) (header, []byte, error) {
	data, err := s.headerBytes(ctx, name)
	if err != nil {
		return header{}, nil, err
	}
	h, err := decodeHeader(data)
	if err != nil {
		return header{}, nil, damagedError(name, "%w", err)
	}
	dataKey, err := h.unwrapKey(ctx, s.keys, name)
	return h, dataKey, err
}

func (s *Store) headerBytes(ctx context.Context, name Name) ([]byte, error) {
	r, err := s.bucket.NewReader(ctx, name.headerKey(), nil)
	if gcerrors.Code(err) == gcerrors.NotFound {
		return nil, notFoundError(name)
	}
	if err != nil {
		return nil, withCause(problem.New(api.Unavailable, "artifact %s could not be read", name), err)
	}
	defer r.Close()
	data, err := io.ReadAll(io.LimitReader(r, int64(headerMax+2*Small)))
	if err != nil {
		return nil, withCause(problem.New(api.Unavailable, "artifact %s could not be read", name), err)
	}
	return data, nil
}

func (s *Store) removeObject(ctx context.Context, key string) error {
	err := s.bucket.Delete(ctx, key)
	if gcerrors.Code(err) == gcerrors.NotFound {
		return nil
	}
	if err == nil && s.dir != "" {
		err = s.dirs.syncDirectory(filepath.Dir(filepath.Join(s.dir, filepath.FromSlash(key))))
	}
	if err != nil {
		return withCause(problem.New(api.Unavailable, "the artifact could not be removed"), err)
	}
	return nil
}

var errNoBody = errors.New("its body is missing")

func bodyReadError(name Name, err error) error {
	if gcerrors.Code(err) == gcerrors.NotFound {
		return damagedError(name, "%w", errNoBody)
	}
	return withCause(problem.New(api.Unavailable, "artifact %s could not be read", name), err)
}

// withCause attaches cause to p. Only operators see the cause, because it names directories or hosts.
func withCause(p *problem.Error, cause error) error {
	p.Cause = cause
	return p
}

// writeError reports a failed write as an unavailable store. An error that already has a problem code, such as
// too_large from the content's reader, is returned unchanged.
func writeError(err error) error {
	var known *problem.Error
	if err == nil || errors.As(err, &known) {
		return err
	}
	return withCause(problem.New(api.Unavailable, "cannot store the artifact"), err)
}
