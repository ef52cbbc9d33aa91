package postgres

import (
	"cmp"
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A writeContext holds the data that a state write or lock change is checked against.
type writeContext struct {
	stack       Stack
	lock        *Lock // or the reservation, if the stack is not locked
	reservation *Lock
	current     *StateVersion
	pending     time.Time // creation time of the version that awaits its upload, if any
}

// readWriteContext reads a stack with its lock and state versions, and the principal's grants, in one round trip.
func (u *Update) readWriteContext(ctx context.Context, who identity.Principal, stack string) (writeContext, error) {
	return u.readWriteContextWith(ctx, who, stack, func(b *pgx.Batch, d *writeContext) { d.queuePendingVersion(b, stack) })
}

// readWriteContextWith is readWriteContext with the caller's queries in place of the one for the pending version.
func (u *Update) readWriteContextWith(ctx context.Context, who identity.Principal, stack string, more func(*pgx.Batch, *writeContext)) (d writeContext, err error) {
	var b pgx.Batch
	if last := u.tx.lastUnsent(); last != nil && last.SQL == sqlLockStackRow && stack == u.lockedStack {
		last.Query(intoStack(&d.stack)) // reuse the queued row lock, whose result is the latest version of the stack's row
	} else {
		queueStackScope(&b, stack, &d.stack)
	}
	b.Queue(sqlLocks, pgx.NamedArgs{"stacks": []string{stack}}).Query(func(rows pgx.Rows) error {
		return scanLocks(rows, func(l *Lock) {
			if l.isReservation() {
				d.reservation = l
			} else {
				d.lock = l
			}
		})
	})
	queueCurrentVersion(&b, stack, &d.stack)
	more(&b, &d)
	u.queueGrants(&b, who)
	if err := u.tx.sendBatch(ctx, &b); err != nil || d.stack.ID == "" {
		return d, cmp.Or(err, pgx.ErrNoRows)
	}
	d.lock = cmp.Or(d.lock, d.reservation)
	d.stack.Lock, d.current = d.lock, d.stack.State
	return d, nil
}

const sqlPendingSince = `
	SELECT created_at FROM state_versions WHERE stack = @stack AND status = 'pending'`

func (d *writeContext) queuePendingVersion(b *pgx.Batch, stack string) {
	b.Queue(sqlPendingSince, pgx.NamedArgs{"stack": stack}).Query(intoOptional(&d.pending))
}

// intoOptional scans a query's only row, if it has one.
func intoOptional(columns ...any) func(pgx.Rows) error {
	return func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, columns, func() error { return nil })
		return err
	}
}
