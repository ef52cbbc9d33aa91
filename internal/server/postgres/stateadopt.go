package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/state"
)

// MayRecoverState checks permission to import a state, before the upload is read.
func (v *View) MayRecoverState(ctx context.Context, who identity.Principal, stack string) error {
	s, err := v.readStack(ctx, stack)
	if err != nil {
		return err
	}
	return v.permitCall(ctx, stackCall(who, "state:import", identity.StateRecover, s))
}

const sqlInsertStateImport = `
	INSERT INTO state_imports (stack, version) VALUES (@stack, @version)`

// AdoptState makes a state from another backend the current version. It takes and releases its own
// lock, which excludes other writers. source records the origin. If the state is already current,
// that version is returned.
func (u *Update) AdoptState(ctx context.Context, who identity.Principal, stack, source string, w state.Write, k Kept) (StateVersion, error) {
	d, err := u.readWriteContext(ctx, who, stack)
	if err != nil {
		return StateVersion{}, err
	}
	c := stackCall(who, "state:import", identity.StateRecover, d.stack)
	c.detail["source"] = sanitizeText(source)
	decision, reason := state.CheckWrite(d.head(), w, false)
	if decision == state.Replay {
		c.detail["replay"], c.detail["version"] = "true", d.current.ID
		return *d.current, u.guardChange(ctx, c, func() error { return nil })
	}
	if decision == state.Refuse {
		return StateVersion{}, u.guardChange(ctx, c, func() error { return reason.Refusal(d.head(), w) })
	}
	if _, err := u.LockStack(ctx, who, stack, LockRequest{Reason: "state import"}); err != nil {
		return StateVersion{}, err
	}
	v := StateVersion{Stack: stack, Serial: w.Serial, Lineage: w.Lineage, MD5: w.MD5, Kept: k}
	if v, err = u.guardRecovery(ctx, c, "", v, w.Check); err != nil {
		return StateVersion{}, err
	}
	u.tx.queueStatement(sqlInsertStateImport, pgx.NamedArgs{"stack": stack, "version": v.ID})
	return v, u.UnlockStack(ctx, who, stack, "")
}

const sqlStatesBefore = `
	SELECT * FROM state_history WHERE stack = @stack AND (created_at, id) < (@at, @id) ORDER BY created_at DESC, id DESC LIMIT @limit`

// StatesBefore returns up to limit versions of a stack created before a time, newest first.
// Versions created at that time are included if their ID sorts earlier.
func (v *View) StatesBefore(ctx context.Context, who identity.Principal, stack string, at time.Time, id string, limit int) ([]StateVersion, error) {
	s, err := v.readStack(ctx, stack)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, stackCall(who, "stack:read", identity.StackRead, s)); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlStatesBefore, pgx.NamedArgs{"stack": stack, "at": at, "id": id, "limit": limit})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (StateVersion, error) { return scanState(row) })
}
