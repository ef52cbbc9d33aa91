package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// Each organisation has an advisory lock. Stack updates take it in shared mode, and other updates take it exclusively.
// That orders the two kinds of update, although they use different isolation levels
// (docs/operations/database.md#transactions). The key "" stands for the server itself.

// errOrganisationBusy aborts a transaction that would fail anyway once the holder of the organisation's lock commits.
// The retry waits for the lock before it takes its snapshot.
var errOrganisationBusy = errors.New("the organisation is locked by another transaction")

// chainOf returns the audit chain and lock key for an organisation ID sent by a client.
func chainOf(organisation string) string {
	if identity.IsID(identity.OrganisationID, organisation) {
		return organisation
	}
	return ""
}

const sqlShareOrganisation = `
	SELECT pg_advisory_xact_lock_shared(hashtextextended('assize audit ' || @chain, 0))`

// sqlLockStackRow takes the organisation's advisory lock in shared mode and then locks the stack's row: the lateral
// call runs first. It returns the same columns as sqlStack.
const sqlLockStackRow = `
	SELECT s.id, s.organisation, s.project, s.name, s.settings, s.created_at, s.updated_at
	FROM stacks s, pg_advisory_xact_lock_shared(hashtextextended('assize audit ' || s.organisation, 0))
	WHERE s.id = @stack FOR NO KEY UPDATE OF s`

// lockStackRow queues the locks of a stack update ahead of its first read.
func (u *Update) lockStackRow(stack string) {
	u.lockedStack = stack
	u.tx.queueStatement(sqlLockStackRow, pgx.NamedArgs{"stack": stack})
}

// Locking the audit head fails with a serialization error if any audited change, such as a
// stack update, has committed since the snapshot.
const sqlTryOrganisation = `
	SELECT free, EXISTS (SELECT FROM audit_heads WHERE chain = @chain AND free FOR UPDATE)
	FROM pg_try_advisory_xact_lock(hashtextextended('assize audit ' || @chain, 0)) AS free`

// lockOrganisation takes the exclusive lock in a serializable update, without waiting.
func (u *Update) lockOrganisation(ctx context.Context, organisation string) error {
	chain := chainOf(organisation)
	if u.tx.options.IsoLevel != pgx.Serializable || u.locked[chain] {
		return nil
	}
	u.locked[chain] = false
	var free, exists bool
	var b pgx.Batch
	b.Queue(sqlTryOrganisation, pgx.NamedArgs{"chain": chain}).QueryRow(func(row pgx.Row) error { return row.Scan(&free, &exists) })
	switch err := u.tx.sendBatch(ctx, &b); {
	case err != nil:
		return err
	case !free:
		return errOrganisationBusy
	case !exists && chain != "":
		return u.lockOrganisation(ctx, "")
	}
	u.locked[chain] = true
	return nil
}

const sqlAwaitOrganisations = `
	SELECT pg_advisory_lock(hashtextextended('assize audit ' || chain, 0)) FROM unnest(@chains::text[]) AS chain`

const sqlRestart = `
	COMMIT AND CHAIN`

const sqlAdoptOrganisations = `
	SELECT pg_advisory_xact_lock(hashtextextended('assize audit ' || chain, 0)) FROM unnest(@chains::text[]) AS chain`

const sqlUnlockSession = `
	SELECT pg_advisory_unlock_all()`

// awaitOrganisations begins the transaction with these sorted locks already held. A statement
// takes its snapshot before it waits, so the wait happens in a preceding transaction, with
// session locks that the chained transaction takes over. The session is never idle in
// between, so a transaction pooler cannot reassign it.
func (u *Update) awaitOrganisations(ctx context.Context, chains []string) error {
	if len(chains) == 0 {
		return nil
	}
	u.tx.queueStatement(sqlAwaitOrganisations, pgx.NamedArgs{"chains": chains})
	u.tx.queueStatement(sqlRestart, nil)
	u.tx.queueStatement(sqlAdoptOrganisations, pgx.NamedArgs{"chains": chains})
	u.tx.queueStatement(sqlUnlockSession, nil)
	err := u.tx.flush(ctx)
	if err != nil {
		_ = u.tx.conn.Conn().Close(ctx) // releases any session lock
	}
	return err
}
