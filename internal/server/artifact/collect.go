package artifact

import (
	"context"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Collect deletes an unreferenced artifact unless it is younger than [Grace], and
// reports whether it is gone. The caller must exclude new references as for Sweep.
func (s *Store) Collect(ctx context.Context, now time.Time, name Name) (bool, error) {
	if err := name.validate(); err != nil {
		return false, err
	}
	switch since, err := s.modifiedTime(ctx, name); {
	case problem.Code(err) == api.NotFound:
		return true, nil
	case err != nil || now.Sub(since) <= Grace:
		return false, err
	}
	err := s.Delete(ctx, name)
	return err == nil, err
}
