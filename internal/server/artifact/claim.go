package artifact

import (
	"context"
	"io"

	"gocloud.dev/gcerrors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// claimKey names the object that says which database last used the store (docs/operations/artifacts.md#the-claim). It
// is no artifact: it is overwritten, holds no secret, and stays out of backups.
const claimKey = "claim"

// claimMax is the number of bytes of a claim that are read.
const claimMax = 1 << 10

// ReadClaim returns the store's claim, which is empty if no database has claimed the store.
func (s *Store) ReadClaim(ctx context.Context) (claim []byte, _ error) {
	r, err := s.bucket.NewReader(ctx, claimKey, nil)
	if gcerrors.Code(err) == gcerrors.NotFound {
		return nil, nil
	}
	if err == nil {
		defer r.Close()
		claim, err = io.ReadAll(io.LimitReader(r, claimMax))
	}
	if err != nil {
		return nil, withCause(problem.New(api.Unavailable, "cannot read the artifact store's claim"), err)
	}
	return claim, nil
}

// WriteClaim replaces the store's claim in one step.
func (s *Store) WriteClaim(ctx context.Context, claim []byte) error {
	return writeError(s.writeObject(ctx, claimKey, claim, false))
}
