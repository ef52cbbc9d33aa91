package control

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/assize-iac/assize/internal/server/postgres"
)

const (
	// ClaimInterval is how often each replica calls [Control.ClaimStore].
	ClaimInterval = time.Minute
	// claimTime limits one renewal of the claim.
	claimTime = 30 * time.Second
	// collectAfterResume is how long a restored database deletes no artifact. If the original is still in use, it takes
	// its claim back in that time.
	collectAfterResume = 24 * time.Hour
)

// A claimStep is what a database does about the claim that it finds in the artifact store.
type claimStep int

const (
	renewClaim   claimStep = iota // write the database's next claim
	succeedClaim                  // the store is ahead: pause, and replace its claim only after the resume
	awaitResume
)

// chooseClaimStep compares the store's claim with the database, which must have been read after it. held is the
// database ID in the last claim that this process wrote. It also returns the generation of the store's claim.
func chooseClaimStep(stored []byte, db postgres.Claimant, held string) (claimStep, int64) {
	var claim postgres.StoreClaim
	if json.Unmarshal(stored, &claim) != nil {
		claim = postgres.StoreClaim{} // a damaged claim may hide anything, and so counts as another database's
	}
	replaceable := len(stored) == 0 || bytes.Equal(stored, db.Replaces)
	own := claim.Database == db.Database && claim.Renewals <= db.Renewals
	// A restored copy has claimed the store while this database was in use, as in a restore drill.
	takenByCopy := held == db.Database && claim.Generation > db.Generation

	switch {
	case db.Paused && replaceable:
		return awaitResume, claim.Generation
	case !db.Paused && (replaceable || own || takenByCopy):
		return renewClaim, claim.Generation
	}
	return succeedClaim, claim.Generation
}

// ClaimStore renews the database's claim on the artifact store, and reports whether the database holds it. If the store
// is ahead of the database, it starts the pause after a restore instead (docs/operations/artifacts.md#the-claim).
// held is true beside an error if only the renewal failed, as on a full disk.
func (c *Control) ClaimStore(ctx context.Context) (held bool, _ error) {
	select {
	case result := <-c.startClaim(ctx):
		return result.Val.(bool), result.Err
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// startClaim runs [Control.ClaimStore] in the background. Concurrent callers share one renewal.
func (c *Control) startClaim(ctx context.Context) <-chan singleflight.Result {
	return c.claims.DoChan("", func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTime)
		defer cancel()
		return c.updateClaim(ctx)
	})
}

// updateClaim reads the store first and writes it last. Thus neither a crash nor another replica can make the store seem
// ahead of its own database.
func (c *Control) updateClaim(ctx context.Context) (held bool, _ error) {
	stored, err := c.artifacts.ReadClaim(ctx)
	if err != nil {
		return false, err
	}
	db, err := c.store.Claimant(ctx)
	if err != nil {
		return false, err
	}
	switch step, generation := chooseClaimStep(stored, db, c.claimedAs); step {
	case awaitResume:
		return false, nil
	case succeedClaim:
		return false, c.store.SucceedClaim(ctx, stored, generation)
	}
	return true, c.writeNextClaim(ctx)
}

func (c *Control) writeNextClaim(ctx context.Context) error {
	next, err := c.store.RenewClaim(ctx)
	if err != nil {
		return err
	}
	text, err := json.Marshal(next)
	if err != nil {
		return err
	}
	if err := c.artifacts.WriteClaim(ctx, text); err != nil {
		return err
	}
	c.claimedAs = next.Database
	return nil
}

// collectGarbage runs fn, which deletes artifacts, under the maintenance lease. It does nothing unless the artifact store
// belongs to this database alone, because another database's references are unknown.
func (c *Control) collectGarbage(ctx context.Context, fn func(context.Context, *postgres.Maintenance) error) error {
	if held, err := c.ClaimStore(ctx); !held {
		return err
	}
	db, err := c.store.Claimant(ctx)
	if err != nil || db.SinceResumed != nil && *db.SinceResumed < collectAfterResume {
		return err
	}
	return c.store.Maintain(ctx, fn)
}
