package artifact

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Rotate rewraps the artifacts that do not use the current key and returns their number. Bodies are
// unchanged, so readers are unaffected (docs/reference/secrets.md#key-rotation). Once it succeeds and
// every process has the current key first, the older keys are unused. It continues past artifacts
// that cannot be opened and returns the first such error. An interrupted rotation resumes when
// called again. After each artifact, progress receives the numbers examined and rewrapped. No other
// process may Sweep meanwhile.
func (s *Store) Rotate(ctx context.Context, progress func(scanned, rewrapped int)) (int, error) {
	s.maintenanceMu.Lock()
	defer s.maintenanceMu.Unlock()
	done, scanned := 0, 0
	var first error
	for entry, err := range s.List(ctx) {
		changed := false
		if err == nil {
			changed, err = s.rotateArtifact(ctx, entry.Name)
		}
		if changed {
			done++
		}
		if err != nil && first == nil {
			first = err
		}
		scanned++
		progress(scanned, done)
	}
	return done, first
}

func (s *Store) rotateArtifact(ctx context.Context, name Name) (bool, error) {
	data, err := s.headerBytes(ctx, name)
	if problem.Code(err) == api.NotFound {
		return false, nil // the artifact was deleted after it was listed
	}
	if err != nil {
		return false, err
	}
	h, err := decodeHeader(data)
	if err != nil {
		return false, damagedError(name, "%w", err)
	}
	if h.keyID == s.keys.Current() {
		return false, nil
	}
	dataKey, err := h.unwrapKey(ctx, s.keys, name)
	if err != nil {
		return false, err
	}
	if h, err = h.wrapKey(ctx, s.keys, name, dataKey); err != nil {
		return false, err
	}
	err = s.replaceHeader(ctx, name, h, false)
	return err == nil, writeError(err)
}
