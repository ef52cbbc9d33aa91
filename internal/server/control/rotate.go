package control

import (
	"context"
	"errors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Rotated counts the secrets and artifacts that a key rotation has rewrapped with the current key.
type Rotated struct {
	Secrets   int // the secrets stored in the database
	Artifacts int
}

// Rotate rewraps the database secrets and artifacts that do not use the current key. Once it
// returns no error, and every process has that key first, the older keys are unused
// (docs/reference/secrets.md#key-rotation). An interrupted rotation resumes when called again. It
// excludes sweeps and other rotations in all processes: an artifact that is removed while its
// header is written would come back without a body. It is for the operator and checks no
// permissions.
func (c *Control) Rotate(ctx context.Context, progress func(scanned, rewrapped int)) (Rotated, error) {
	var done Rotated
	err := c.store.Maintain(ctx, func(ctx context.Context, _ *postgres.Maintenance) error {
		var errSecrets, errArtifacts error
		done.Secrets, errSecrets = c.RotateSecrets(ctx)
		done.Artifacts, errArtifacts = c.artifacts.Rotate(ctx, progress)
		return errors.Join(errSecrets, errArtifacts)
	})
	if errors.Is(err, postgres.ErrSweeping) {
		return done, problem.New(api.Conflict, "another process is rotating keys, sweeping artifacts or taking a backup").WithHint("try again when it has finished")
	}
	return done, err
}

// RotateSecrets rewraps the data keys of database secrets that do not use the current key, and
// returns their number and the first error (docs/reference/secrets.md#key-rotation). It is for the
// operator.
func (c *Control) RotateSecrets(ctx context.Context) (int, error) {
	return c.store.RotateSecrets(ctx, func(id, field string, text []byte) ([]byte, bool, error) {
		return sealed.Rotate(ctx, c.keys, sealed.Location{ID: id, Field: field}, text)
	})
}
