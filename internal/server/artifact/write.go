package artifact

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/gcerrors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A draft is a body that no header references yet.
type draft struct {
	kind, owner string
	header      header // the header, still without its wrapped key
	dataKey     []byte
	digest      string
	size        int64
	written     time.Time // when the draft was written, by the store's clock
}

// writeDraft encrypts r as a body with its own key. A small body is kept in the draft, a large one in an
// object.
func (s *Store) writeDraft(ctx context.Context, kind, owner string, r io.Reader) (draft, error) {
	d := draft{kind: kind, owner: owner, header: header{body: bodyID(randomBytes(len(bodyID{})))}, dataKey: randomBytes(dataKeySize)}
	digest := sha256.New()
	r = io.TeeReader(r, digest)
	begin, err := io.ReadAll(io.LimitReader(r, s.small+1))
	switch {
	case err != nil:
		return draft{}, writeError(err)
	case int64(len(begin)) <= s.small:
		err = d.encryptInline(begin)
	default:
		err = s.writeBody(ctx, &d, io.MultiReader(bytes.NewReader(begin), r))
	}
	if err != nil {
		return draft{}, err
	}
	d.header.size, d.digest = d.size, digestOf(digest)
	return d, nil
}

// encryptInline encrypts a small body for storage in the header.
func (d *draft) encryptInline(data []byte) error {
	c, err := newCipher(d.dataKey, smallSegment)
	if err != nil {
		return err
	}
	var body bytes.Buffer
	if d.size, err = encryptStream(c, &body, bodyKey(d.kind, d.owner, d.header.body), bytes.NewReader(data)); err != nil {
		return writeError(err)
	}
	d.header.inside, d.written = body.Bytes(), time.Now()
	return nil
}

// writeBody stores the content of r as an object. It cleans up on failure, even if r panics.
func (s *Store) writeBody(ctx context.Context, d *draft, r io.Reader) error {
	key := bodyKey(d.kind, d.owner, d.header.body)
	c, err := newCipher(d.dataKey, segmentSize)
	if err != nil {
		return err
	}
	// The object's key is random, so the write need not be conditional. S3 could answer a conditional write with a 409
	// that requires the whole upload again, and a stream cannot be replayed.
	w, err := s.createObject(ctx, key, false)
	if err != nil {
		return writeError(err)
	}
	written := false
	defer func() {
		if !written {
			w.abort()
			s.dropDraft(ctx, *d)
		}
	}()
	if d.size, err = encryptStream(c, w, key, r); err != nil {
		return writeError(err)
	}
	if err := w.Close(); err != nil {
		return writeError(err)
	}
	if d.written, err = s.measureBody(ctx, key, d.size); err != nil {
		return err
	}
	written = true
	return nil
}

// measureBody checks the stored body's size and returns its modification time.
func (s *Store) measureBody(ctx context.Context, key string, size int64) (time.Time, error) {
	attrs, err := s.bucket.Attributes(ctx, key)
	if err != nil {
		return time.Time{}, writeError(err)
	}
	if want := bodySize(size, segmentSize); attrs.Size != want {
		return time.Time{}, problem.New(api.Unavailable, "cannot store the artifact: the store received %d of %d bytes", attrs.Size, want)
	}
	return attrs.ModTime, nil
}

// commitDraft publishes a draft under name by writing its header atomically. If the outcome of that write is unknown,
// the body is kept: an orphaned body is harmless, but a header without a body is a damaged artifact.
func (s *Store) commitDraft(ctx context.Context, name Name, d draft) error {
	if s.dir != "" && s.hasFreshFile(ctx, name, d) {
		s.dropDraft(ctx, d)
		return nil
	}

	h, err := d.header.wrapKey(ctx, s.keys, name, d.dataKey)
	if err != nil {
		s.dropDraft(ctx, d)
		return err
	}
	err = s.replaceHeader(ctx, name, h, true)
	if gcerrors.Code(err) == gcerrors.FailedPrecondition {
		return s.joinExisting(ctx, name, d, h)
	}
	return writeError(err)
}

// mayKeep reports whether an existing artifact, written at since, is recent enough to be safe from the next sweeps.
func (d draft) mayKeep(since time.Time) bool { return d.written.Sub(since) < Grace/4 }

// hasFreshFile reports whether the file tree already has a copy of the artifact that [Store.joinExisting] would keep.
// The runs of a stack store the same dependencies repeatedly, and this check costs far less than a synced write.
func (s *Store) hasFreshFile(ctx context.Context, name Name, d draft) bool {
	_, since, err := s.statHeader(ctx, name)
	return err == nil && d.mayKeep(since)
}

// joinExisting completes a write of an existing artifact. Among concurrent writers of the same bytes, the
// first wins (docs/operations/artifacts.md#writes). An artifact that cannot be opened, or is old
// enough to be swept, is replaced.
//
// A replacement header always names a newly written body. Writing the old header again could bring
// back an artifact whose body is being removed.
func (s *Store) joinExisting(ctx context.Context, name Name, d draft, h header) error {
	existing, since, err := s.statHeader(ctx, name)
	switch {
	case err != nil:
		return err
	case existing.body == h.body:
		return nil // This write stored the header itself: S3's first response was lost, and the request was retried.
	case d.mayKeep(since):
		s.dropDraft(ctx, d)
		return nil
	}
	return writeError(s.replaceHeader(ctx, name, h, false))
}

// statHeader returns an artifact's header and modification time. The time is zero if the artifact is missing, or
// if its header or body size shows damage.
func (s *Store) statHeader(ctx context.Context, name Name) (h header, since time.Time, err error) {
	h, _, err = s.readHeader(ctx, name)
	if err == nil {
		err = s.checkBodySize(ctx, name, h)
	}
	if err == nil {
		since, err = s.modifiedTime(ctx, name)
	}
	if errors.Is(err, ErrDamaged) || problem.Code(err) == api.NotFound {
		return h, time.Time{}, nil
	}
	return h, since, err
}

// modifiedTime returns when the header of an artifact was written.
func (s *Store) modifiedTime(ctx context.Context, name Name) (time.Time, error) {
	attrs, err := s.bucket.Attributes(ctx, name.headerKey())
	if gcerrors.Code(err) == gcerrors.NotFound {
		return time.Time{}, notFoundError(name)
	}
	if err != nil {
		return time.Time{}, withCause(problem.New(api.Unavailable, "cannot read the metadata of artifact %s", name), err)
	}
	return attrs.ModTime, nil
}

func (s *Store) checkBodySize(ctx context.Context, name Name, h header) error {
	if h.inside != nil {
		return nil // decoding the header has already checked the size of an inline body
	}
	attrs, err := s.bucket.Attributes(ctx, bodyKey(name.Kind, name.Owner, h.body))
	if err != nil {
		return bodyReadError(name, err)
	}
	if want := bodySize(h.size, segmentSize); attrs.Size != want {
		return damagedError(name, "its body has %d bytes instead of %d", attrs.Size, want)
	}
	return nil
}

// replaceHeader writes the header of an artifact in one step. It returns the error of the gocloud library unchanged.
func (s *Store) replaceHeader(ctx context.Context, name Name, h header, onlyNew bool) error {
	return s.writeObject(ctx, name.headerKey(), h.encode(), onlyNew)
}

func (s *Store) writeObject(ctx context.Context, key string, data []byte, onlyNew bool) error {
	w, err := s.createObject(ctx, key, onlyNew)
	if err != nil {
		return err
	}
	if _, err := w.Write(data); err != nil {
		w.abort()
		return err
	}
	return w.Close()
}

// partSize is S3's minimum part size. S3 accepts 10,000 parts, which makes 50 GB.
const partSize = 5 << 20

// createObject returns a writer for a new object, which becomes visible on Close.
func (s *Store) createObject(ctx context.Context, key string, onlyNew bool) (*durable, error) {
	if err := s.checkMounted(); err != nil {
		return nil, err
	}
	d := &durable{dirs: s.dirs}
	ctx, d.cancel = context.WithCancel(ctx)
	w, err := s.bucket.NewWriter(ctx, key, &blob.WriterOptions{
		ContentType:    "application/octet-stream", // disables content sniffing
		IfNotExist:     onlyNew,
		BufferSize:     partSize, // S3's upload buffer; the default size takes four times the memory
		MaxConcurrency: 2,
		BeforeWrite: func(as func(any) bool) error {
			as(&d.file)
			return nil
		},
	})
	if err != nil {
		d.cancel()
		return nil, err
	}
	d.Writer = w
	return d, nil
}

// dropDraft removes an abandoned draft's body, even after cancellation. Sweep removes it if this fails.
func (s *Store) dropDraft(ctx context.Context, d draft) {
	if d.header.inside != nil {
		return
	}
	s.removeObject(context.WithoutCancel(ctx), bodyKey(d.kind, d.owner, d.header.body))
}
