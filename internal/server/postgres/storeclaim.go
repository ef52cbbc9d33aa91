package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
)

// A StoreClaim is a point in the history of one database. Its JSON form is stored in the artifact store
// (docs/operations/artifacts.md#the-claim).
type StoreClaim struct {
	Database   string `json:"database"`   // an ID that changes with each restore
	Generation int64  `json:"generation"` // higher than that of the database that this one was restored from
	Renewals   int64  `json:"renewals"`
}

// A Claimant is the database's side of the claim on the artifact store.
type Claimant struct {
	StoreClaim
	Replaces     []byte         // the store's claim as last seen during the pause after a restore
	Paused       bool           // the pause after a restore is in force
	SinceResumed *time.Duration // nil if no such pause has ever ended
}

const sqlClaimant = `
	SELECT id, generation, renewals, replaces, restore_paused(), (SELECT now() - resumed_at FROM launch_controls) FROM store_claim`

// Claimant returns the database's side of the claim on the artifact store.
func (s *Store) Claimant(ctx context.Context) (c Claimant, err error) {
	err = s.Lookup(ctx, func(v *View) error {
		return v.tx.QueryRow(ctx, sqlClaimant).Scan(&c.Database, &c.Generation, &c.Renewals, &c.Replaces, &c.Paused, &c.SinceResumed)
	})
	return c, err
}

const sqlRenewClaim = `
	UPDATE store_claim SET renewals = renewals + 1 RETURNING id, generation, renewals`

// RenewClaim commits and returns the database's next claim.
func (s *Store) RenewClaim(ctx context.Context) (c StoreClaim, err error) {
	_, err = s.updateWithRetry(ctx, pgx.ReadCommitted, nil, func(u *Update) error {
		return u.tx.QueryRow(ctx, sqlRenewClaim).Scan(&c.Database, &c.Generation, &c.Renewals)
	})
	return c, translateError(err)
}

const sqlReplaceClaim = `
	UPDATE store_claim SET id = DEFAULT, generation = greatest(generation, @generation) + 1, replaces = @claim`

// SucceedClaim gives a restored database an identity of its own, with which it may replace the store's claim once it is
// resumed. generation is that claim's. It starts the pause after a restore, unless that is in force.
func (s *Store) SucceedClaim(ctx context.Context, claim []byte, generation int64) error {
	_, err := s.updateWithRetry(ctx, pgx.ReadCommitted, nil, func(u *Update) error {
		if _, err := u.tx.Exec(ctx, sqlReplaceClaim, pgx.NamedArgs{"claim": claim, "generation": generation}); err != nil {
			return err
		}
		if paused, err := u.isRestorePaused(ctx); err != nil || paused {
			return err
		}
		return pauseRestored(ctx, u.tx, "", nil)
	})
	return translateError(err)
}
