package artifact

import (
	"context"
	"errors"
	"io"
	"regexp"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Verified is the result of Verify.
type Verified struct {
	Artifacts    int   // number of intact artifacts
	Bytes        int64 // their total plaintext size
	Damaged      int
	Unread       int // not checked: the key is missing or the store is unavailable
	Unrecognised int // objects that are not artifacts
	Unreferenced int // unreferenced bodies: still being written, or awaiting Sweep
}

// Whole reports whether every artifact was read completely and is intact.
func (v Verified) Whole() bool { return v.Damaged == 0 && v.Unread == 0 && v.Unrecognised == 0 }

// bodies matches the key of a body.
var bodies = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^body/[a-z][a-z0-9_]{0,31}/[A-Za-z0-9_-]{1,64}/[0-9a-f]{32}$`)
})

// Verify reads every artifact to its end and calls found with the error for each damaged artifact. It cannot detect a
// missing artifact, because it does not know the references (docs/operations/artifacts.md#verification). If Verify
// itself returns an error, the check is incomplete.
func (s *Store) Verify(ctx context.Context, found func(error)) (Verified, error) {
	var v Verified
	orphans := map[string]bool{}
	for o, err := range s.walkFinished(ctx, "") {
		if err != nil {
			return v, err
		}
		name, ok := nameOf(o.key)
		switch {
		case ok && strings.HasPrefix(o.key, headerPrefix):
			s.verifyArtifact(ctx, name, &v, orphans, found)
		case bodies().MatchString(o.key):
			orphans[o.key] = true
		case o.key != claimKey:
			v.Unrecognised++
			found(problem.New(api.Internal, "unrecognised object %q in the artifact store", o.key))
		}
	}
	v.Unreferenced = len(orphans)
	return v, ctx.Err()
}

// verifyArtifact verifies one artifact and counts the result in v. The store lists bodies before headers, so the
// artifact's body is already in orphans, the set of bodies that no header has named yet.
func (s *Store) verifyArtifact(ctx context.Context, name Name, v *Verified, orphans map[string]bool, found func(error)) {
	size, err := s.readAll(ctx, name, orphans)
	switch {
	case err == nil:
		v.Artifacts++
		v.Bytes += size
		return
	case problem.Code(err) == api.NotFound || s.isDeleted(ctx, name):
		return // the artifact was deleted after it was listed
	case errors.Is(err, ErrDamaged):
		v.Damaged++
	default:
		v.Unread++
	}
	found(err)
}

func (s *Store) readAll(ctx context.Context, name Name, orphans map[string]bool) (int64, error) {
	if err := s.claimBody(ctx, name, orphans); err != nil {
		return 0, err
	}
	r, err := s.Open(ctx, name)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	return io.Copy(io.Discard, r)
}

func (s *Store) isDeleted(ctx context.Context, name Name) bool {
	_, err := s.headerBytes(ctx, name)
	return problem.Code(err) == api.NotFound
}
