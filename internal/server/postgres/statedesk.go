package postgres

import (
	"cmp"
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A desk holds the data that a state write or lock change is checked against.
type desk struct {
	stack       Stack
	lock        *Lock // or the reservation, if the stack is not locked
	reservation *Lock
	current     *StateVersion
	pending     time.Time // creation time of the version that awaits its upload, if any
}

// desk reads a whole desk and the principal's grants in one round trip.
func (u *Update) desk(ctx context.Context, who identity.Principal, stack string) (desk, error) {
	return u.readDesk(ctx, who, stack, func(b *pgx.Batch, d *desk) { d.askPending(b, stack) })
}

// readDesk is desk with the caller's queries in place of the one for the pending version.
func (u *Update) readDesk(ctx context.Context, who identity.Principal, stack string, more func(*pgx.Batch, *desk)) (d desk, err error) {
	var b pgx.Batch
	if last := u.tx.lastUnsent(); last != nil && last.SQL == sqlLockStackRow && stack == u.lockedStack {
		last.Query(intoStack(&d.stack)) // a row lock returns the latest version of the row
	} else {
		askPlace(&b, stack, &d.stack)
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
	askCurrent(&b, stack, &d.stack)
	more(&b, &d)
	u.askGrants(&b, who)
	if err := u.tx.ask(ctx, &b); err != nil || d.stack.ID == "" {
		return d, cmp.Or(err, pgx.ErrNoRows)
	}
	d.lock = cmp.Or(d.lock, d.reservation)
	d.stack.Lock, d.current = d.lock, d.stack.State
	return d, nil
}

const sqlPendingSince = `
	SELECT created_at FROM state_versions WHERE stack = @stack AND status = 'pending'`

func (d *desk) askPending(b *pgx.Batch, stack string) {
	b.Queue(sqlPendingSince, pgx.NamedArgs{"stack": stack}).Query(intoOptional(&d.pending))
}

// intoOptional scans a query's only row, if it has one.
func intoOptional(columns ...any) func(pgx.Rows) error {
	return func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, columns, func() error { return nil })
		return err
	}
}
